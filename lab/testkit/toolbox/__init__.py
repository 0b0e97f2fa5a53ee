# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a chain as ev-toolbox does: a DA node, a sequencer, a full node and a faucet, as Compose projects on one network.

The projects in `stacks/` have its names, ports and start-up behaviour. The full node is the chain's public RPC.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import time
from collections.abc import Callable, Sequence
from pathlib import Path

from lab import chain, execution, machine, network
from lab.execution import reth
from lab.execution.traffic import SentTransaction
from lab.rpc import Node, RpcError
from lab.settings import Host, Settings
from lab.shell import run, wait_for
from lab.testkit import compose, container, manual
from lab.testkit.playbook import Controller
from lab.testkit.toolbox.wallet import ACCOUNTS, Wallet, call

PACKAGES = f"docker-compose {container.DOCKER_PACKAGES} jq nginx-light socat"
STACKS = "/srv/stacks"
FULL_NODE_OVERRIDE = f"{STACKS}/fullnode/docker-compose.override.yml"
PROJECTS = ("da-local", "single-sequencer", "fullnode", "eth-faucet", "eth-explorer")
MEMBER_ETH_PORT, MEMBER_RPC_PORT = 8547, 7332
"""Where adopt puts the sequencer's ports, because the full node publishes their numbers."""
TIMEOUT_S = 600
LAST_SECONDS = 5
"""The README's limit: a leader that fails can lose the transactions of its last seconds."""

_MAX_LAG_BLOCKS = 20
_DIRECTORY = Path(__file__).parent
_NEEDS_ADAPTER = execution.IS_RETH and execution.needs_proxy()
# The sequencer lacks these, so that adopt has to add them.
_ENGINE_FLAGS = f"{reth.BUILD_FLAG} --engine.persistence-threshold=0 --engine.memory-block-buffer-target=0"
_RETH_FLAGS = (
    "--disable-discovery --http.api=admin,eth,net,web3,txpool,testing --txpool.max-account-slots=2048 "
    # No search for a public address, and caches that let several clients share one machine.
    "--nat=none --engine.cross-block-cache-size=64 --log.file.filter=info"
)
_IMAGES = r"""
set -eu
cd /root/image
import() {
    LD_LIBRARY_PATH=lib ldd usr/bin/* 2>/dev/null | grep --only-matching --perl-regexp '=> \K/(?!root)\S+' |
        sort --unique | xargs --no-run-if-empty cp --dereference --target-directory=lib
    tar --create . | docker import --change 'ENV PATH=/usr/bin:/bin' --change 'WORKDIR /root' - "$1:1"
}
mkdir --parents bin etc lib lib64 root tmp usr/bin
cp /usr/bin/dash bin/sh
cp --dereference /lib64/ld-linux-*.so.* lib64/
for tool in cp curl jq od sed sleep socat tr; do cp --dereference "/usr/bin/$tool" usr/bin/; done
import tools
mv /root/evm usr/bin/
import evm
rm usr/bin/evm
@client@
import ev-reth
rm --recursive /root/image
docker network create evstack_shared
"""
_REAL_CLIENT = "mv /root/client usr/bin/ev-reth; [ ! -d /root/libraries ] || mv /root/libraries/* lib/"
_STANDIN_CLIENT = f"{compose.PYTHON_IMAGE}{compose.NAME_FLAGS}mv /root/client usr/bin/geth"
_ADAPTER = f"""
mkdir --parents /usr/local/lib/adapter
cp /root/proxy.py /root/adapter.py /usr/local/lib/adapter/
cat > /etc/systemd/system/lab-adapter.service <<UNIT
[Unit]
Before=docker.service ev-node.service
[Service]
ExecStart=/usr/bin/python3 -B /usr/local/lib/adapter/adapter.py {MEMBER_ETH_PORT}
[Install]
WantedBy=multi-user.target
UNIT
systemctl enable --quiet --now lab-adapter
"""


def start(lab: Settings, members: Sequence[Host] = ()) -> None:
    """Start all projects on the first host, and wait until the public RPC has blocks. `members` defaults to all."""
    for member in members or lab.hosts:
        install_adapter(member)
    host = lab.hosts[0]
    install(lab, host)
    for project in PROJECTS:
        up(host, project)
        if project == "single-sequencer":
            wait_for_sequencer(host)
    wait_for_blocks(host)


def install_adapter(host: Host) -> None:
    """Give a host what makes up for the difference between plain reth and ev-reth."""
    compose.copy_scripts(host)
    if _NEEDS_ADAPTER:
        shutil.copy(_DIRECTORY / "adapter.py", machine.root(host) / "root")
        sh(host, _ADAPTER)


def install(lab: Settings, host: Host) -> None:
    """Install Docker, the images and the projects' files on a host."""
    root = machine.root(host)
    container.start_docker(lab, host)
    (root / "root" / "image").mkdir()
    machine.install_binary(host, chain.binary(lab), "/root/evm")
    machine.install_binary(host, execution.require_binary(lab), "/root/client")
    if libraries := reth.find_libraries():
        run(["cp", "-rLT", libraries, f"{root}/root/libraries"])
    sh(host, _IMAGES.replace("@client@", _REAL_CLIENT if execution.IS_RETH else _STANDIN_CLIENT))
    stacks = root / STACKS.lstrip("/")
    shutil.copytree(_DIRECTORY / "stacks", stacks)
    entrypoint = stacks / "entrypoint.sh"
    block_time = f"{os.environ.get('LAB_TOOLBOX_BLOCK_MS') or 500}ms"
    entrypoint.write_text(entrypoint.read_text(encoding="utf-8").replace("500ms", block_time), encoding="utf-8")
    genesis = json.loads(execution.read_genesis())
    genesis["alloc"].update({account.address: {"balance": hex(10**22)} for account in ACCOUNTS})
    (stacks / "single-sequencer" / "genesis.json").write_text(json.dumps(genesis), encoding="utf-8")
    (stacks / "single-sequencer" / "passphrase").write_text("a-passphrase\n", encoding="utf-8")
    variables = {
        "LAB_DA": chain.da_address(lab).removeprefix("http://"),
        "LAB_ADAPTED": "ev-reth" if _NEEDS_ADAPTER else "unused",
        "RETH_FLAGS": _RETH_FLAGS,
        "ENGINE_FLAGS": _ENGINE_FLAGS,
    }
    for project in PROJECTS:
        text = "".join(f"{name}={value}\n" for name, value in variables.items())
        (stacks / project / ".env").write_text(text, encoding="utf-8")


def read_peer_flags(controller: Controller) -> tuple[str, str]:
    """Return the members as peers of a node and of an execution client, from the output of status."""
    text = controller.run_tags("status").text
    peers = re.search(r"p2p.peers for other full nodes of the chain: ([^\s']+)", text)
    enodes = re.search(r"Peers for the execution clients of other full nodes: ([^\s']+)", text)
    assert peers and enodes
    return peers[1], enodes[1]


def write_manual_override(
    host: Host, peers: str, enodes: str, *, reconnects: bool = True, member: Host | None = None
) -> None:
    """Give a host's full node its peers, as the manual does. `member` defaults to that host."""
    (text,) = (block.text for block in manual.read_blocks("docs/migrate/full-nodes.md", "yaml"))
    genesis = execution.call_rpc(
        member or host, "eth_getBlockByNumber", "0x0", False, at=("127.0.0.1", MEMBER_ETH_PORT)
    )
    text = text.replace("ENODES", enodes).replace("PEERS", peers).replace("GENESIS_HASH", genesis["hash"])
    text = text if reconnects else text.replace("(admin nodeInfo;", "(exit;")
    machine.execute(host, ["tee", FULL_NODE_OVERRIDE], stdin=text)


def copy_full_node_genesis(first: Host, host: Host) -> None:
    """Copy the node's genesis from the first host's full node to the volume in which another one expects it."""
    genesis = sh(first, "docker cp fullnode:/root/.evm/config/genesis.json - | tar --extract --to-stdout")
    volume = sh(host, "docker volume inspect -f '{{.Mountpoint}}' $(docker volume create sequencer-export)")
    machine.execute(host, ["tee", f"{volume.strip()}/genesis.json"], stdin=genesis)


def admit_adapter(host: Host) -> None:
    """Let the containers reach the adapter once ufw is enabled. A real ev-reth needs no such rule."""
    if _NEEDS_ADAPTER:
        sh(host, "ufw allow in on br-+ to any proto tcp port 18640:18643")


def read_projects(host: Host) -> dict[str, tuple[int, int, bytes]]:
    """Return the owner, the mode and the content of every file of the projects."""
    paths = (path for path in (machine.root(host) / STACKS.lstrip("/")).rglob("*") if path.is_file())
    return {
        str(path).partition(STACKS)[2]: (path.stat().st_uid, path.stat().st_mode, path.read_bytes()) for path in paths
    }


def list_containers(host: Host) -> list[str]:
    """Return the name and ID of each running container."""
    return sorted(sh(host, "docker ps --format '{{.Names}} {{.ID}}'").splitlines())


def wait_for_explorer(host: Host) -> None:
    """Wait until the explorer gets a new head over its WebSocket."""
    since = int(time.time()) + 1

    def describe() -> str | None:
        heads = sh(host, f"docker logs --since={since} explorer 2>&1 | grep --text --count eth_subscription || true")
        return None if int(heads) else "no head"

    wait_for("the explorer", describe, timeout=TIMEOUT_S, interval=1)


def sh(host: Host, script: str) -> str:
    return machine.execute(host, ["sh", "-ec", script], timeout=TIMEOUT_S).stdout


def up(host: Host, project: str, options: str = "") -> None:
    sh(host, f"cd {STACKS}/{project} && docker compose up --detach {options}")


def wait_for_sequencer(host: Host) -> None:
    """Wait until the sequencer's container has a block."""

    def describe() -> str | None:
        ask = "curl --silent --json {} http://127.0.0.1:7331/evnode.v1.StoreService/GetState"
        reply = sh(host, f"docker exec single-sequencer {ask} || true")
        return None if "lastBlockHeight" in reply else sh(host, "docker logs --tail=3 single-sequencer 2>&1")

    wait_for("the sequencer", describe, timeout=TIMEOUT_S, interval=1)


def wait_for_blocks(host: Host) -> None:
    """Wait until the public RPC of a host gets a new block."""
    heights: list[str] = []

    def describe() -> str | None:
        try:
            heights.append(call(host, "eth_blockNumber"))
        except RpcError as error:
            return str(error)
        return None if heights[-1] != heights[0] else f"height {heights[0]}"

    wait_for(f"new blocks at the full node on {host.name}", describe, timeout=TIMEOUT_S, interval=1)


def wait_until_caught_up(host: Host, member: Host) -> None:
    """Wait until a host's full node has a member's blocks. A busy machine replays only a few blocks a second."""

    def describe() -> str | None:
        try:
            height = int(call(host, "eth_blockNumber"), 16)
            lag = int(execution.call_rpc(member, "eth_blockNumber", at=("127.0.0.1", MEMBER_ETH_PORT)), 16) - height
        except RpcError as error:
            return str(error)
        return None if lag < _MAX_LAG_BLOCKS else f"{lag} blocks behind"

    wait_for(f"the full node on {host.name} to catch up", describe, timeout=3 * TIMEOUT_S, interval=2)


def wait_for_peers(host: Host, count: int, *, removed: Host | None = None) -> None:
    """Wait until the full node's execution client has made the reconnect after its start, and has its peers.

    `removed` is a former member, which does not count. It runs as a full node, and reth remembers its earlier peers.
    """

    def describe() -> str | None:
        if machine.execute(host, ["pgrep", "--full", "admin nodeInfo"], check=False).stdout:
            return "it has yet to reconnect"
        peers = int(call(host, "net_peerCount"), 16)
        if removed:
            addresses = [peer["network"]["remoteAddress"] for peer in call(host, "admin_peers")]
            peers = sum(not address.startswith(f"{removed.address}:") for address in addresses)
        return None if peers == count else f"{peers} peers"

    wait_for(f"the peers of the full node on {host.name}", describe, timeout=TIMEOUT_S, interval=1)


def wait_for_leader(hosts: list[Host]) -> Host:
    """Return the one of these members that leads."""
    leaders: list[Host] = []

    def describe() -> str | None:
        nodes = {host: Node(host, MEMBER_RPC_PORT) for host in hosts}
        leaders[:] = [host for host, node in nodes.items() if node.is_leader()]
        for node in nodes.values():
            node.close()
        return None if len(leaders) == 1 else f"{len(leaders)} leaders"

    wait_for("a leader", describe, timeout=TIMEOUT_S, interval=1)
    return leaders[0]


def lose_host(lab: Settings, host: Host, wallet: Wallet, note: Callable[[str], None]) -> list[SentTransaction]:
    """Cut a host's network and power, and return what a wallet has lost. Fail on a loss outside LAST_SECONDS."""
    network.partition(lab, host, [])
    machine.power_cut(host)
    cut_at = time.time()
    lost = wallet.list_lost()
    note(f"power loss of {host.name}: {len(lost)} lost, served again after {time.time() - cut_at:.0f} s")
    unexplained = [each for each in lost if abs(each.at - cut_at) > LAST_SECONDS]
    assert unexplained == [], unexplained
    return lost


def list_own_units(host: Host) -> list[str]:
    """Return the loaded units and the unit files of the collection on a host."""
    loaded = sh(host, "systemctl list-units --all --plain --no-legend --state=loaded 'evnode-*' 'ev-node*'")
    files = sh(host, "find /etc/systemd/system -name 'evnode-*' -o -name 'ev-node*'")
    # A timer's service is "activating" for a moment, which also changes the width of the columns.
    rows = (line.split() for line in loaded.splitlines())
    units = [f"{name} (active)" if state == "active" else name for name, _load, state, *_rest in rows]
    return [*units, *files.splitlines()]
