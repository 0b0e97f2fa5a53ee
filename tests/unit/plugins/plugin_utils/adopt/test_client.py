# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit that an execution client gets when it leaves its container, and when it stays there."""

from __future__ import annotations

import dataclasses
import json
import re
from typing import Any

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import origin
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt import client as adopt_client
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt import plan as _adopt
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt.required_changes import RequiredChanges
from tests.unit.plugins.plugin_utils.adopt.compose_facts import PROJECT, neighbour, network_facts, parse_blocks
from tests.unit.plugins.plugin_utils.adopt.test_plan import TARGET, in_terminal
from tests.unit.plugins.plugin_utils.adopt.test_plan import facts as node_facts

RETH = (
    "ev-reth", "node", "--chain", "/root/chain/genesis.json", "--datadir", "/data", "--metrics", "0.0.0.0:9001",
    "--http", "--http.addr", "0.0.0.0", "--authrpc.addr=0.0.0.0", "--authrpc.jwtsecret", "/jwt/jwt.hex",
)  # fmt: skip
PORTS = {8545: ("127.0.0.1", 18545), 9001: ("0.0.0.0", 9001), 30303: ("0.0.0.0", 30303)}
"""Those that are published. The Engine API is for the node only."""


def facts(*more: str, listeners: tuple[int, ...] = (8545, 8551, 9001, 30303), **changes: Any) -> dict[str, Any]:
    """What the host reads of a client."""
    published = tuple(
        origin.PublishedPort(port, "tcp", address, host_port) for port, (address, host_port) in PORTS.items()
    )
    container = origin.Container(
        "beef", "docker", None, name="chain-reth-1", main_pid=9, compose_service="reth", published_ports=published,
        **PROJECT,
    )  # fmt: skip
    described = origin.Origin(
        origin.Process(9, 2000, 0, "root", "ev-reth", (*RETH, *more)), origin.CONTAINER, "/usr/bin/ev-reth", "/",
        None, None, None, unit=None, main_pid=None, terminal=None, manager=None, ancestors=(), container=container,
    )  # fmt: skip
    network = network_facts(listeners, names=["reth"], subnets=["172.18.0.0/16"])
    return {
        "name": "chain-reth-1", "stays": "", "origin": dataclasses.asdict(described), "variables": [],
        "dependents": ["explorer", "sequencer"], "data": "/data", "data_on_host": "/var/lib/docker/volumes/reth/_data",
        "has_own_disk": False, "needs_libraries": False, "network": network, "helpers": [], **changes,
    }  # fmt: skip


def plan_client(client: dict[str, Any], unit: str = "ev-node", rpc_port: int = 0) -> adopt_client.Client:
    return adopt_client.plan_client(client, unit, RequiredChanges([]), rpc_port)


def start_line(client: adopt_client.Client) -> str:
    match = re.search(r"^ExecStart=(.*)$", client.unit_text, re.MULTILINE)
    assert match
    return match[1]


def test_paths_and_addresses_are_those_of_the_host() -> None:
    client = plan_client(facts())
    assert start_line(client) == (
        "/usr/local/lib/ev-node-client/ev-reth node --chain=/var/lib/ev-node-client/files/genesis.json "
        "--datadir=/var/lib/ev-node-client/data --metrics=0.0.0.0:9001 --http --http.addr=127.0.0.1 "
        "--authrpc.addr=127.0.0.1 --authrpc.jwtsecret=/var/lib/ev-node-client/files/jwt.hex --http.port=18545 "
        "--authrpc.port=8551 --port=30303"
    )
    assert {*client.files} == {"/root/chain/genesis.json", "/jwt/jwt.hex"}
    assert client.ports[8551] == ("127.0.0.1", 8551)
    assert client.old_rpc_address == "127.0.0.1:8545"


def test_data_on_a_disk_of_its_own_stays_there() -> None:
    client = plan_client(facts("--ipcpath=/tmp/reth.ipc", data_on_host="/srv/reth", has_own_disk=True), "ev-node")
    assert (client.home_before, client.home) == ("/srv/reth", "/srv/reth")
    assert "--datadir=/srv/reth" in start_line(client)
    assert "--ipcpath=/srv/reth/reth.ipc" in start_line(client)


@pytest.mark.parametrize(
    ("flag", "old", "new"),
    [
        ("log.file.directory", "/root/logs", "logs"),
        ("log.file.directory", "/data/own-logs", "own-logs"),
        ("log.file", "/var/log/geth", "logs/geth"),
        ("ipcpath", "/run/reth.sock", "reth.sock"),
        ("auth-ipc.path", "/tmp/engine", "engine"),
    ],
)
def test_logs_and_sockets_move_into_the_data_directory(flag: str, old: str, new: str) -> None:
    client = plan_client(facts(f"--{flag}", old))
    assert f" --{flag}=/var/lib/ev-node-client/data/{new} " in start_line(client)


def test_the_plan_reports_the_new_log_directory() -> None:
    plan = _adopt.plan({**node_facts(), "client": facts("--log.file.directory", "/root/logs")}, TARGET, "adopted")
    assert (
        "Configure the execution client to write to /var/lib/ev-node-client/data/logs instead of /root/logs."
        in plan.steps
    )


def test_a_log_file_that_is_standard_output_is_dropped() -> None:
    """In a unit, standard output is a socket, which cannot be opened by its path."""
    assert "log.file" not in start_line(plan_client(facts("--log.file", "/dev/stdout")))


@pytest.mark.parametrize("flag", ["--chain", "--authrpc.jwtsecret"])
def test_dropping_the_log_file_gives_no_other_flag_a_value(flag: str) -> None:
    """The migration would take that path for root's choice, and give the file to the client on new members."""
    with pytest.raises(adopt_client.ClientStaysError, match="would become the value of another flag"):
        plan_client(facts(flag, "--log.file=/dev/null", "../../../../etc/profile.d/site.sh"))


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (("/srv/chain/compose.yaml",), "/srv/chain/compose.override.yaml"),
        (("/srv/chain/sequencer.yml",), "/srv/chain/sequencer.yml"),
        (("/etc/chain/compose.yaml",), "/etc/chain/compose.yaml"),
        (("chain/sequencer.yml",), "/srv/chain/sequencer.yml"),
    ],
)
def test_the_plan_names_a_file_that_compose_reads(files: tuple[str, ...], expected: str) -> None:
    node = node_facts(compose_service="sequencer", compose_files=files, compose_directory="/srv/chain")
    assert _adopt.plan(node, TARGET, "adopted").compose[0].endswith(f"merge this into {expected}:")


def test_on_the_hosts_network_it_listens_as_before() -> None:
    client = plan_client(facts(network=None))
    assert "--metrics 0.0.0.0:9001 --http --http.addr 0.0.0.0 --authrpc.addr=0.0.0.0" in start_line(client)


def helper(*ports: int, **changes: Any) -> dict[str, Any]:
    """The facts of a sidecar."""
    container = origin.Container(
        "f00d", "docker", None, name="chain-shim-1", main_pid=11, compose_service="shim", **PROJECT
    )
    described = origin.Origin(
        origin.Process(11, 3000, 0, "root", "python3", ("python3", "/shim.py", "--token", "s3cr3t")), origin.CONTAINER,
        "/usr/bin/python3.11", "/app", None, None, None, unit=None, main_pid=None, terminal=None, manager=None,
        ancestors=(), container=container,
    )  # fmt: skip
    return {
        "name": "chain-shim-1", "origin": dataclasses.asdict(described), "variables": ["PATH"], "dependents": [],
        "ports": ports, **changes,
    }  # fmt: skip


def beside(*ports: int, published: dict[int, tuple[str, int]] | None = None) -> dict[str, Any]:
    """A client with a helper, and these ports of both published."""
    client = facts(helpers=[helper(*ports)], listeners=(8545, 8551), needs_libraries=True)
    client["origin"]["container"]["published_ports"] = [
        dataclasses.asdict(origin.PublishedPort(port, "tcp", *address)) for port, address in (published or {}).items()
    ]
    return client


def test_a_sidecar_gets_a_unit_that_starts_and_stops_with_the_client() -> None:
    client = plan_client(beside(8645, 8651), "ev-node", 8645)
    (shim,) = client.helpers
    assert shim.unit == "ev-node-client-shim"
    assert f"Wants=network-online.target {shim.unit}.service" in client.unit_text
    lines = shim.unit_text.splitlines()
    assert {"PartOf=ev-node-client.service", "User=ev-node-client", "WorkingDirectory=/app"} <= {*lines}
    assert "ExecStart=@/usr/bin/python3.11 python3 /shim.py --token ${HELPER1_SECRET_1}" in lines
    assert shim.variables == {"HELPER1_SECRET_1": "s3cr3t"}
    assert f"RootDirectory=/usr/local/lib/{shim.unit}/root" in lines
    allowed = [line for line in lines if line.startswith("IPAddress")]
    assert allowed == ["IPAddressDeny=any", "IPAddressAllow=localhost", "IPAddressAllow=172.18.0.0/16"]
    assert shim.host_names == ["reth"] and "/etc/hosts" not in shim.unit_text, "it may use the client's name"
    assert client.ports[8651] == ("127.0.0.1", 8651)
    assert client.old_rpc_address == "127.0.0.1:8645", "where the node asks"


def test_a_public_sidecar_stays_public() -> None:
    (shim,) = plan_client(beside(8645, published={8645: ("0.0.0.0", 8645)})).helpers
    assert "IPAddress" not in shim.unit_text


@pytest.mark.parametrize(
    ("published", "reason"),
    [
        (
            {8545: ("127.0.0.1", 18545)},
            'published at 127.0.0.1:18545. To move the client too, publish it as "127.0.0.1:8545:8545"',
        ),
        (
            {8645: ("10.0.0.1", 8645)},
            'published at 10.0.0.1:8645. To move the client too, publish it as "127.0.0.1:8645:8645"',
        ),
        ({8645: ("0.0.0.0", 8645)}, "publishes port 8645 beyond 127.0.0.1, but not its other ports"),
    ],
)
def test_ports_that_would_change_for_a_sidecar_are_reported(published: dict[int, tuple[str, int]], reason: str) -> None:
    with pytest.raises(adopt_client.ClientStaysError, match=re.escape(reason)):
        plan_client(beside(8645, 8651, published=published))


def test_compose_no_longer_starts_the_sidecars() -> None:
    node = node_facts(compose_service="sequencer", **PROJECT)
    plan = _adopt.plan({**node, "client": beside(8645)}, TARGET, "adopted")
    assert [*plan.unit_texts] == ["ev-node", "ev-node-client", "ev-node-client-shim"]
    services = parse_blocks(plan.compose)["/srv/chain/docker-compose.override.yml"]
    assert services["shim"] == services["reth"] == {"profiles": ["moved"]}
    assert "s3cr3t" not in json.dumps([plan.steps, dict(plan.unit_texts)])
    assert re.search(r"^After=.* ev-node-client\.service ev-node-client-shim\.service$", plan.unit_text, re.MULTILINE)


@pytest.mark.parametrize(
    "given", [("--nodekeyhex=s3cr3t",), ("--ethstats", "node:s3cr3t@stats:3000", "--api-key", "s3cr3t")]
)
def test_a_secret_of_its_command_line_is_for_root_only(given: tuple[str, ...]) -> None:
    client = plan_client(facts(*given))
    assert "s3cr3t" not in client.unit_text
    assert "s3cr3t" in client.variables["CLIENT_SECRET_1"]
    assert client.environment_file == "/etc/ev-node-client.env"
    assert "s3cr3t" not in json.dumps(client.request("")["variables"])


@pytest.mark.parametrize(
    ("more", "changes", "reason"),
    [
        ((), {"stays": "el-shim shares its network"}, "el-shim shares its network"),
        (
            ("--datadir.ancient=/cold",),
            {},
            "--datadir.ancient points to /cold, which is outside the client's data directory /data",
        ),
        (
            (),
            {"listeners": (8545, 4000)},
            "the client listens on port 4000, which is not set by any flag that the collection knows",
        ),
    ],
)
def test_the_plan_reports_why_a_client_stays_in_its_container(
    more: tuple[str, ...], changes: dict[str, Any], reason: str
) -> None:
    given = {
        **node_facts(compose_service="sequencer", compose_files=("compose.yml",)),
        "client": facts(*more, **changes),
    }
    plan = _adopt.plan(given, TARGET, "adopted")
    assert plan.request["client"] is None
    assert f"Leave the execution client in container chain-reth-1: {reason}." in " ".join(plan.steps)
    assert re.findall(r"docs/\S+\.md", " ".join(plan.steps)) == ["docs/migrate/evm.md"]
    assert "  sequencer:" in plan.compose and "  reth:" not in plan.compose


def test_the_node_uses_the_new_addresses_and_remaining_containers_reach_both() -> None:
    own = network_facts((7331, 7676), names=["sequencer"])
    others = [neighbour(name, f"chain-{name}-1") for name in ("reth", "explorer")]
    read = node_facts(
        "--evm.eth-url=http://reth:8545", "--evm.engine-url", "http://reth:8551", "--evnode.rpc.address=0.0.0.0:7331",
        compose_service="sequencer", **PROJECT,
    )  # fmt: skip
    given = {**read, "client": facts(), "network": {**own, "containers": others}, "dependents": ["explorer"]}
    plan = _adopt.plan(given, TARGET, "adopted")
    assert "--evm.eth-url=http://127.0.0.1:18545 --evm.engine-url http://127.0.0.1:8551" in plan.unit_text
    assert re.search(r"^After=.* ev-node-client\.service$", plan.unit_text, re.MULTILINE)
    assert plan.request["client"]["url"] == "http://127.0.0.1:18545"  # type: ignore[index]
    assert plan.request["targets"] == [], "nothing answers there before the move"
    assert plan.request["subnets"] == ["172.18.0.0/16"]
    assert plan.request["forwards"] == {
        "172.17.0.1:7331": "127.0.0.1:7331",
        "172.17.0.1:8545": "127.0.0.1:18545",
        "172.17.0.1:8551": "127.0.0.1:8551",
    }
    needed = {"condition": "service_started", "required": False}
    assert (
        parse_blocks(plan.compose)
        == parse_blocks(plan.request["compose_undo"])
        == {
            "/srv/chain/docker-compose.override.yml": {
                "sequencer": {"profiles": ["moved"]},
                "reth": {"profiles": ["moved"]},
                "explorer": {
                    "depends_on": {"sequencer": needed, "reth": needed},
                    "extra_hosts": ["sequencer:host-gateway", "reth:host-gateway"],
                },
            }
        }
    )


def test_once_moved_compose_is_asked_whether_it_would_still_start_them() -> None:
    adoption = {"phase": "adopted", "old": "container seq", "before": "/a", "after": "/b", "run": "", "reason": ""}
    running = {"adoption": adoption, "service": {"ActiveState": "active"}}
    assert _adopt.plan(running, TARGET, "adopted").compose == ()  # type: ignore[arg-type]
    adoption |= {"compose_problem": "it would start reth", "compose": ["add this:", "services:"]}  # type: ignore[dict-item]
    plan = _adopt.plan(running, TARGET, "adopted")  # type: ignore[arg-type]
    assert plan.sentence.endswith("'docker compose up' does not work yet: it would start reth.")
    assert plan.compose == ["add this:", "services:"]


def test_remaining_containers_reach_the_client_of_a_node_in_a_terminal() -> None:
    other = neighbour("explorer")
    network = {**facts()["network"], "containers": [other]}
    node = in_terminal("--evm.engine-url=http://127.0.0.1:8551", "--evm.eth-url=http://127.0.0.1:18545")
    plan = _adopt.plan({**node, "client": facts(network=network)}, TARGET, "adopted")
    assert plan.request["forwards"] == {"172.17.0.1:8545": "127.0.0.1:18545", "172.17.0.1:8551": "127.0.0.1:8551"}
    assert "    extra_hosts: ['reth:host-gateway']" in plan.compose


@pytest.mark.parametrize("flag", ["chain", "authrpc.jwtsecret", "override.genesis"])
@pytest.mark.parametrize("start", ["x", "x://a@b"])
def test_a_relative_path_is_read_in_the_container(flag: str, start: str) -> None:
    client = plan_client(facts(f"--{flag}={start}/../../../../root/key"))
    assert client.files["/root/key"] == "/var/lib/ev-node-client/files/key"
    assert ".." not in client.unit_text and not client.variables


def test_the_name_of_a_network_is_not_a_file() -> None:
    assert " --chain=dev" in start_line(plan_client(facts("--chain=dev")))


@pytest.mark.parametrize("character", ["\n", "\r", "\0", "\x0b", "\x1b"])
def test_an_argument_with_a_control_character_is_refused(character: str) -> None:
    with pytest.raises(HaError, match="control character"):
        plan_client(facts(f"--a=b{character}ExecStartPre=+/evil"))


@pytest.mark.parametrize("needs_libraries", [False, True])
def test_a_client_with_a_template_in_a_path_stays(needs_libraries: bool) -> None:
    renamed = facts(needs_libraries=needs_libraries)
    renamed["origin"]["program"] = "/usr/bin/reth{{ 1 }}"
    for read in (renamed, facts("--chain=/data/{{ 1 }}"), facts("--chain=/a/$HOME")):
        with pytest.raises(adopt_client.ClientStaysError, match="Ansible would expand"):
            plan_client(read)


def test_a_light_chain_file_keeps_its_prefix() -> None:
    client = plan_client(facts("--chain", "light:/root/light.json"))
    assert f" --chain=light:{client.files['/root/light.json']} " in start_line(client)


def test_a_colon_in_the_data_directory_mounts_no_other_directory() -> None:
    """BindPaths= would mount /mnt/reth/link, which the container can point at any directory of the host."""
    read = facts(needs_libraries=True, has_own_disk=True, data_on_host="/mnt/reth/link:/data")
    with pytest.raises(adopt_client.ClientStaysError, match="contains a colon"):
        plan_client(read)


@pytest.mark.parametrize(
    ("before", "data"),
    [
        ("/srv/volume", "rename its data directory /srv/reth back to /srv/volume"),
        ("/srv/reth", "leave its data in /srv/reth"),
    ],
)
def test_the_plan_of_the_undo_has_the_client_and_its_sidecars(before: str, data: str) -> None:
    client = {
        "units": ["ev-node-client.service", "ev-node-client-shim.service"],
        "old": ["container chain-reth-1", "container chain-shim-1"],
        "before": before,
        "after": "/srv/reth",
    }
    adoption = {"phase": "adopted", "old": "container chain-node-1", "before": "/a", "after": "/b", "client": client}
    assert _adopt.plan({"adoption": adoption}, TARGET, "returned").steps[-2:] == [
        "While the node is stopped: stop and remove ev-node-client.service, ev-node-client-shim.service, "
        f"{data}, start container chain-reth-1, container chain-shim-1, and wait until the execution client responds.",
        "Start container chain-node-1 again.",
    ]
