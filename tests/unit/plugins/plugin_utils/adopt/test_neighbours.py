# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the containers and processes around a sequencer need before its move. The scenario toolbox runs the result."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt import plan as _adopt
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.fixed_command import RECONNECT_SCRIPT
from tests.unit.plugins.plugin_utils.adopt.compose_facts import (
    PROJECT,
    binding,
    neighbour,
    network_facts,
    parse_blocks,
    program,
)
from tests.unit.plugins.plugin_utils.adopt.test_client import facts as client_facts
from tests.unit.plugins.plugin_utils.adopt.test_plan import TARGET
from tests.unit.plugins.plugin_utils.adopt.test_plan import facts as node_facts

SEQUENCER, OTHER = (f"/srv/{name}/docker-compose.override.yml" for name in ("chain", "other"))
IDLE = "--debug.startup-sync-state-idle"


def stack(*others: dict[str, Any], ports: tuple[Any, ...] = (), taken: tuple[int, ...] = (), **changes: Any) -> Any:
    """A node and its reth, which publishes ``ports``. ``others`` are as reth sees them, and ``taken`` are theirs."""
    node = node_facts(
        "--evm.eth-url=http://reth:8545", "--evm.engine-url=http://reth:8551", compose_service="sequencer", **PROJECT
    )
    common = {"host_ports": taken, "gateway_ports": taken}
    reth = neighbour("reth", "chain-reth-1", ports=ports)
    unconnected = [{**each, "connected_ports": [], "variables": {}, "arguments": []} for each in others]
    node["network"] = network_facts((), names=["sequencer"], containers=[reth, *unconnected], **common)
    own = program("/usr/bin/ev-reth", "node", has_idle_flag=True)
    network = network_facts(
        (8545, 8551, 30303), names=["172.18.0.3", "reth"], containers=others, program=own, **common, **changes
    )
    node["client"] = client_facts(network=network)
    node["client"]["origin"]["container"]["published_ports"] = list(ports)
    return node


def refuse(facts: Any) -> str:
    with pytest.raises(HaError) as raised:
        _adopt.plan(facts, TARGET, "adopted")
    return raised.value.message


def other(**changes: Any) -> dict[str, Any]:
    return neighbour("app", **{"directory": "/srv/other", **changes})


def full_node(*arguments: str, **changes: Any) -> dict[str, Any]:
    started = program("/usr/bin/ev-reth", "node", *arguments, has_idle_flag=True, **changes)
    return other(programs=[started], arguments=arguments, connected_ports=[8545, 30303])


@pytest.mark.parametrize("seen", [{"connected_ports": [8545]}, {"arguments": ["--url=http://reth:8545/"]}])
def test_a_neighbour_keeps_the_name_if_the_port_keeps_its_number(seen: dict[str, Any]) -> None:
    assert parse_blocks(refuse(stack(other(**seen)))) == {
        SEQUENCER: {"reth": {"ports": ["172.17.0.1:8545:8545"]}},
        OTHER: {"app": {"extra_hosts": ["reth:host-gateway"]}},
    }
    changed = other(arguments=["--url=http://reth:8545/"], extra_hosts=["reth"])
    request = _adopt.plan(stack(changed, ports=(binding(8545, 8545, "172.17.0.1"),)), TARGET, "adopted").request
    assert request["forwards"]["172.17.0.1:8545"] == "127.0.0.1:8545"
    assert request["published"] == ["172.17.0.1:8545"]
    assert "--http.addr=127.0.0.1" in request["client"]["unit_text"]


@pytest.mark.parametrize("text", ["http://my-reth:8545", "http://reth:85450", "http://reth:9999", "reth"])
def test_a_similar_address_is_no_connection(text: str) -> None:
    assert _adopt.plan(stack(other(variables={"URL": text})), TARGET, "adopted").steps


def test_a_port_of_another_container_is_never_taken() -> None:
    faucet = other(variables={"RPC": "http://reth:8545/?a=$x"})
    assert parse_blocks(refuse(stack(faucet, taken=(8545,)))) == {
        SEQUENCER: {"reth": {"ports": ["127.0.0.1:8547:8545", "172.17.0.1:8547:8545"]}},
        OTHER: {"app": {"environment": {"RPC": "http://172.17.0.1:8547/?a=$$x"}}},
    }
    ports = (binding(8545, 8547, "127.0.0.1"), binding(8545, 8547, "172.17.0.1"))
    plan = _adopt.plan(stack(other(), ports=ports, taken=(8545,)), TARGET, "adopted")
    assert plan.request["forwards"] == {"172.17.0.1:8547": "127.0.0.1:8547", "172.17.0.1:8551": "127.0.0.1:8551"}
    # That name would lead to the other container.
    assert "reth:host-gateway" not in "".join(plan.compose)


@pytest.mark.parametrize(
    "seen",
    [
        {"variables": {"RPC": "http://user:s3cr3t@172.18.0.3:8545"}},
        {"variables": {"RPC": "http://172.18.0.3:8545/s3cr3t"}},
        {"arguments": ["172.18.0.3:8545"]},
        {"connected_ports": [8545], "extra_hosts": ["reth"]},
    ],
)
def test_an_address_that_cannot_be_rewritten_gets_an_instruction(seen: dict[str, Any]) -> None:
    refusal = refuse(stack(other(**seen)))
    assert "Configure container app to connect to 172.17.0.1:8545 instead of port 8545 of chain-reth-1" in refusal
    assert "s3cr3t" not in refusal and [*parse_blocks(refusal)] == [SEQUENCER]


def test_a_container_without_compose_gets_options() -> None:
    refusal = refuse(stack(other(directory="", connected_ports=[8545])))
    assert refusal.endswith("Recreate container app with these additional options: --add-host=reth:host-gateway")


def test_a_full_node_gets_its_command_line_with_the_hosts_address() -> None:
    arguments = ("--trusted-peers", "enode://ab@reth:30303", "--nodekeyhex=s3cr3t", "--identity=it's $5")
    refusal = refuse(stack(full_node(*arguments, user="1000:1000")))
    blocks = parse_blocks(refusal)
    assert blocks[SEQUENCER] == {
        "reth": {"ports": ["30303:30303"], "entrypoint": ["/usr/bin/ev-reth"], "command": ["node", IDLE]}
    }
    assert blocks[OTHER]["app"] == {
        "entrypoint": ["/usr/bin/ev-reth"],
        "command": [
            *("node", "--trusted-peers", "enode://ab@172.17.0.1:30303", "--nodekeyhex=${APP_COMMAND_SECRET_1:?}"),
            *("--identity=it's $$5", IDLE),
        ],
        "user": "1000:1000",
    }
    assert "set APP_COMMAND_SECRET_1 in its project's .env file to the value of its --nodekeyhex." in refusal
    assert "s3cr3t" not in refusal


@pytest.mark.parametrize(
    ("api", "has_curl", "reconnects"),
    [("all", True, True), ("eth,admin", True, True), ("eth", True, False), ("all", False, False)],
)
def test_a_full_node_reconnects_after_its_start_if_it_can(api: str, *, has_curl: bool, reconnects: bool) -> None:
    arguments = ("--http", "--http.port=9545", f"--http.api={api}", "--trusted-peers=enode://ab@reth:30303")
    refusal = refuse(stack(full_node(*arguments, has_curl=has_curl)))
    script = RECONNECT_SCRIPT.replace("PORT", "9545").replace("$", "$$")
    wrapper = ["sh", "-c", script] if reconnects else []
    assert parse_blocks(refusal)[OTHER]["app"]["entrypoint"] == [*wrapper, "/usr/bin/ev-reth"]
    assert "Send no transactions to app" in refusal and ("keep them to itself" in refusal) is not reconnects


def test_a_reth_without_the_idle_flag_gets_neither_it_nor_the_script_but_the_warning() -> None:
    peer = full_node("--http", "--http.api=all", "--trusted-peers=enode://ab@reth:30303", has_curl=True)
    peer["programs"][0]["has_idle_flag"] = False
    refusal = refuse(stack(peer))
    service = parse_blocks(refusal)[OTHER]["app"]
    assert service["entrypoint"] == ["/usr/bin/ev-reth"] and IDLE not in service["command"]
    assert "Send no transactions to app" in refusal and "keep them to itself" in refusal


@pytest.mark.parametrize("has_flag", [False, True])
def test_the_override_in_the_manual_passes_the_idle_flag_only_to_a_binary_that_has_it(tmp_path, has_flag) -> None:
    manual = (Path(__file__).parents[5] / "docs" / "migrate" / "full-nodes.md").read_text(encoding="utf-8")
    override = yaml.safe_load(manual.split("```yaml\n")[1].partition("```")[0])
    entrypoint = [word.replace("$$", "$") for word in override["services"]["ev-reth-fullnode"]["entrypoint"]]
    for name, script in {"ev-reth": f'echo "$@" # {IDLE * has_flag}', "curl": "", "sleep": ""}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    started = subprocess.check_output([*entrypoint, "node"], env={"PATH": f"{tmp_path}:/usr/bin:/bin"}, text=True)
    assert started.split() == ["node", "--trusted-peers=ENODES", *[IDLE] * has_flag]


def test_the_firewall_has_to_admit_the_containers_before_their_change_and_after_the_move() -> None:
    refusal = refuse(stack(other(connected_ports=[8545])))
    assert refusal.index("ufw allow in on br-+ to any proto tcp port 8545\n") < refusal.index("Merge this into")
    changed = other(arguments=["--url=http://reth:8545/"], extra_hosts=["reth"])
    steps = _adopt.plan(stack(changed, ports=(binding(8545, 8545, "172.17.0.1"),)), TARGET, "adopted").steps
    assert "172.17.0.1:8545" in next(step for step in steps if "in the host's firewall" in step)


def test_the_manual_has_the_same_script() -> None:
    manual = (Path(__file__).parents[5] / "docs" / "migrate" / "full-nodes.md").read_text(encoding="utf-8")
    override = yaml.safe_load(manual.split("```yaml\n")[1].partition("```")[0])
    script = override["services"]["ev-reth-fullnode"]["entrypoint"][2]
    assert script.replace("$$", "$").endswith(RECONNECT_SCRIPT.replace("PORT", "8545"))


def test_a_full_node_that_dials_the_host_may_also_have_a_direct_connection() -> None:
    peer = {**full_node("--trusted-peers=enode://ab@172.17.0.1:30303"), "connected_ports": [30303]}
    assert OTHER not in parse_blocks(
        _adopt.plan(stack(peer, ports=(binding(30303, 30303),)), TARGET, "adopted").compose
    )


@pytest.mark.parametrize("arguments", [(), ("--trusted-peers=enode://ab@reth:30303", "x\nprivileged: true")])
def test_a_peer_without_a_usable_command_line_gets_an_instruction(arguments: tuple[str, ...]) -> None:
    refusal = refuse(stack({**full_node(*arguments), "connected_ports": [30303]}))
    assert "Configure container app to connect to 172.17.0.1:30303" in refusal and "privileged" not in refusal


def test_the_plan_names_the_clients_p2p_port_for_the_firewall() -> None:
    assert "allow connections to 0.0.0.0:30303 in the host's firewall" in " ".join(
        _adopt.plan(stack(), TARGET, "adopted").steps
    )


def test_a_process_of_the_host_is_a_neighbour_too() -> None:
    refusal = refuse(stack(host_connections=[{"process": "nginx", "port": 8545}]))
    assert "Process nginx on this host" in refusal and refusal.endswith("connect to 127.0.0.1:8545.")
    assert parse_blocks(refusal) == {SEQUENCER: {"reth": {"ports": ["127.0.0.1:8545:8545"]}}}


def test_the_client_stays_if_only_its_own_port_is_taken() -> None:
    ports = (binding(8545, 8545, "127.0.0.1"), binding(8551, 8551, "127.0.0.1"))
    plan = _adopt.plan(stack(ports=ports, taken=(30303,)), TARGET, "adopted")
    assert plan.request["client"] is None
    assert 'port 30303 (already in use; publish it as "30304:30303")' in " ".join(plan.steps)


def test_each_project_gets_its_own_block_after_the_move() -> None:
    blocks = parse_blocks(_adopt.plan(stack(other()), TARGET, "adopted").compose)
    assert blocks[OTHER] == {"app": {"extra_hosts": ["sequencer:host-gateway", "reth:host-gateway"]}}
    assert "app" not in blocks[SEQUENCER]


def test_the_command_has_the_options_of_the_project() -> None:
    app = other(connected_ports=[8545])
    app["container"].update(
        compose_project="rpc", compose_files=["/srv/other/a b.yml"], compose_env_files=["/etc/rpc.env"]
    )
    command = "docker compose --env-file=/etc/rpc.env --project-name=rpc '--file=/srv/other/a b.yml' up --detach"
    assert refuse(stack(app)).endswith(f"cd /srv/other && {command}")
