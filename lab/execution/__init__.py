# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Execution clients: geth or reth on every host of the lab, or only on the first, installed as an operator would."""

from __future__ import annotations

import json
import os
import secrets
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from lab import fleet, machine
from lab.errors import LabError
from lab.execution import reth
from lab.rpc import Node, RpcError
from lab.settings import Host, Settings
from lab.shell import run, wait_for

GENESIS = Path(__file__).with_name("genesis.json")
IS_RETH = reth.find_binary() is not None
UNIT = USER = "reth" if IS_RETH else "geth"
HOME = f"/var/lib/{USER}"
ETH_PORT, WS_PORT, ENGINE_PORT = 8545, 8546, 8551
PROXY_PORTS = (8645, 8651)
FEE_RECIPIENT = "0x00000000000000000000000000000000000fee01"
_RPC_TIMEOUT_S = 20.0  # eth_getLogs can take seconds on a busy machine
_NO_HASH = f"0x{0:064x}"
BINARY = f"/usr/local/bin/{UNIT}"
_SECRET = "/etc/ethereum/jwt.hex"
_WS_FLAGS = "--ws --ws.addr 0.0.0.0"
_RETH_FLAGS = os.environ.get("RETH_FLAGS", "")
if "--ws" not in _RETH_FLAGS:  # reth refuses a repeated flag
    _RETH_FLAGS += f" {_WS_FLAGS}"
# With its log index, geth starts an eth_getLogs over at every new block, so one that takes longer never returns.
_GETH_ARGUMENTS = f"""--datadir {HOME} --networkid 7331 --nodiscover --nat none --ipcdisable --history.logs.disable \\
    --syncmode full --gcmode archive --verbosity 3 --http --http.api eth,net,web3,txpool,debug,testing {_WS_FLAGS}"""
_RETH_ARGUMENTS = f"""node --datadir {HOME}/data --chain {HOME}/genesis.json {reth.LAB_FLAGS} \\
    {reth.BUILD_FLAG} {_RETH_FLAGS}"""
_UNIT_FILE = f"""\
[Unit]
Description=Execution client
After=network-online.target

[Service]
User={USER}
ExecStart={BINARY} {_RETH_ARGUMENTS if IS_RETH else _GETH_ARGUMENTS} \\
    --http.addr 0.0.0.0 --http.port {ETH_PORT} \\
    --authrpc.addr 0.0.0.0 --authrpc.port {ENGINE_PORT} --authrpc.jwtsecret {HOME}/jwt.hex
Restart=on-failure
TimeoutStopSec=60

[Install]
WantedBy=multi-user.target
"""
# A node exits if it starts before its client responds.
DROP_IN = f"""\
[Unit]
After={UNIT}.service
[Service]
Restart=on-failure
RestartSec=1
"""
_PROXY = "/usr/local/lib/evm-proxy.py"
_PROXY_FILE = f"""\
[Unit]
Description=Translates between the real evm node and its execution client
After={UNIT}.service

[Service]
User=nobody
Environment=BUILD_ON_LATEST_STATE={"1" if IS_RETH else ""}
ExecStart=/usr/bin/python3 {_PROXY} {ETH_PORT} {ENGINE_PORT} {PROXY_PORTS[0]} {PROXY_PORTS[1]}
Restart=on-failure

[Install]
WantedBy=multi-user.target
"""


def find_binary(checkout: Path) -> Path | None:
    """Return RETH_BINARY, or else the client that `make geth` has built in a checkout. None if it is missing."""
    path = reth.find_binary() or checkout / "build" / "geth" / "geth"
    return path if os.access(path, os.X_OK) else None


def is_enabled(environ: Mapping[str, str] = os.environ) -> bool:
    """Return whether the chain is an EVM chain. Raise LabError for an unsupported LAB_EXECUTION."""
    configured = environ.get("LAB_EXECUTION", "")
    if configured not in ("", "geth", "geth on node-1"):
        raise LabError(f"LAB_EXECUTION={configured}: expected geth, geth on node-1, or nothing for a key-value chain")
    return bool(configured)


def needs_proxy(environ: Mapping[str, str] = os.environ) -> bool:
    """Return whether the node is the real ev-node, which needs the proxy to talk to any client but ev-reth."""
    client = reth.find_binary()
    return bool(environ.get("EVNODE_BINARY")) and not (client and reth.is_ev_reth(client))


def flags(genesis_hash: str, address: str) -> str:
    """Return the flags with which a node drives the client on its own host, at that host's address."""
    eth, engine = PROXY_PORTS if needs_proxy() else (ETH_PORT, ENGINE_PORT)
    url_host = "127.0.0.1" if needs_proxy() else f"[{address}]" if ":" in address else address
    return (
        f"--evm.eth-url http://{url_host}:{eth} --evm.engine-url http://{url_host}:{engine} "
        f"--evm.jwt-secret-file {_SECRET} --evm.genesis-hash {genesis_hash} --evm.fee-recipient {FEE_RECIPIENT}"
    )


def call_rpc(host: Host, method: str, *params: Any, at: tuple[str, int] = ("127.0.0.1", ETH_PORT)) -> Any:
    """Call the JSON-RPC of a host's client, or of the client `at` from that host. Raise RpcError on failure."""
    body = {"jsonrpc": "2.0", "id": 1, "method": method, "params": list(params)}
    client = Node(host, at[1], address=at[0], timeout=_RPC_TIMEOUT_S)
    try:
        response = client.call("/", body)
    finally:
        client.close()
    if "error" in response:
        raise RpcError(f"{host.name}: {method}: {response['error'].get('message')}")
    return response["result"]


def head(host: Host) -> tuple[int, str]:
    """Return the number and hash of the latest block of a host's client."""
    block = call_rpc(host, "eth_getBlockByNumber", "latest", False)
    return int(block["number"], 16), block["hash"]


def up(lab: Settings) -> str:
    """Install and start the clients, and return the hash of their genesis."""
    client = require_binary(lab)
    for host in filter(machine.is_on, lab.hosts):
        install_libraries(host)
    secret = lab.state / "jwt.hex"
    if not secret.exists():
        secret.write_text(secrets.token_hex(32) + "\n", encoding="utf-8")
    hosts = lab.hosts[:1] if os.environ["LAB_EXECUTION"] == "geth on node-1" else lab.hosts
    fleet.run_on_each(hosts, lambda host: _install(host, client, secret.read_text(encoding="utf-8")))
    if needs_proxy():
        fleet.run_on_each(lab.hosts, install_proxy)
    found = {host.name: wait_until_ready(host) for host in hosts}
    if len(set(found.values())) != 1:
        raise LabError(f"execution clients of one genesis have several: {found}")
    return found[lab.hosts[0].name]


def require_binary(lab: Settings) -> Path:
    client = find_binary(lab.checkout)
    if client is None:
        remedy = "set RETH_BINARY to an executable file" if IS_RETH else "run `make geth`"
        raise LabError(f"no execution client; {remedy}")
    if IS_RETH and not os.environ.get("EVNODE_BINARY"):
        raise LabError("the stand-in node cannot drive reth; set EVNODE_BINARY to ev-node's evm")
    return client


def read_genesis() -> str:
    text = GENESIS.read_text(encoding="utf-8")
    return reth.without_system_contracts(text) if IS_RETH else text


def _install(host: Host, client: Path, secret: str) -> None:
    root = machine.root(host)
    if (root / f"etc/systemd/system/{UNIT}.service").exists():
        machine.execute(host, ["systemctl", "start", f"{UNIT}.service"])
        return
    machine.execute(host, ["useradd", "--system", "--user-group", "--home-dir", HOME, "--create-home", USER])
    machine.install_binary(host, client, BINARY)
    (root / HOME.lstrip("/") / "genesis.json").write_text(read_genesis(), encoding="utf-8")
    machine.execute(host, ["install", "-m", "0600", "-o", USER, "/dev/stdin", f"{HOME}/jwt.hex"], stdin=secret)
    machine.execute(host, ["install", "-d", "-m", "0755", os.path.dirname(_SECRET)])
    if not IS_RETH:
        as_user = ["runuser", "--user", USER, "--", BINARY, "--datadir", HOME]
        machine.execute(host, [*as_user, "init", f"{HOME}/genesis.json"])
    machine.execute(host, ["tee", f"/etc/systemd/system/{UNIT}.service"], stdin=_UNIT_FILE)
    machine.execute(host, ["systemctl", "daemon-reload"])
    machine.execute(host, ["systemctl", "enable", "--now", "--quiet", f"{UNIT}.service"])


def install_with_peers(lab: Settings, host: Host, enodes: list[str]) -> None:
    """Install the client of a full node, with the members' clients as its static peers."""
    _install(host, require_binary(lab), (lab.state / "jwt.hex").read_text(encoding="utf-8"))
    machine.execute(host, ["tee", "/etc/peers.toml"], stdin=f"[Node.P2P]\nStaticNodes = {json.dumps(enodes)}\n")
    peers = " ".join(f"--trusted-peers {enode}" for enode in enodes) if IS_RETH else "--config /etc/peers.toml"
    unit = _UNIT_FILE.replace("--datadir", f"{peers} --datadir")
    machine.execute(host, ["tee", f"/etc/systemd/system/{UNIT}.service"], stdin=unit)
    machine.execute(host, ["sh", "-ec", f"systemctl daemon-reload; systemctl restart {UNIT}"])


def install_libraries(host: Host) -> None:
    """Copy RETH_LIBRARIES to a host, if that is set."""
    if libraries := reth.find_libraries():
        run(["cp", "-rLT", libraries, f"{machine.root(host)}{reth.LIBRARY_DIR}"])
        machine.execute(host, ["sh", "-ec", f"echo {reth.LIBRARY_DIR} >/etc/ld.so.conf.d/zz_reth.conf; ldconfig"])


def install_proxy(host: Host) -> None:
    """Install and start the proxy between the real node and its client."""
    machine.execute(host, ["tee", _PROXY], stdin=Path(__file__).with_name("proxy.py").read_text(encoding="utf-8"))
    machine.execute(host, ["tee", "/etc/systemd/system/evm-proxy.service"], stdin=_PROXY_FILE)
    machine.execute(host, ["systemctl", "daemon-reload"])
    machine.execute(host, ["systemctl", "enable", "--now", "--quiet", "evm-proxy.service"])


def install_jwt_secret(host: Host, lab: Settings) -> None:
    """Install the JWT secret so that the node of a host can read it, as its operator would."""
    secret = (lab.state / "jwt.hex").read_text(encoding="utf-8")
    install = ["install", "-m", "0640", "-o", "root", "-g", lab.layout.group, "/dev/stdin", _SECRET]
    machine.execute(host, install, stdin=secret)


def produce_foreign_block(host: Host) -> None:
    """Make a client produce an empty block that its node does not know about."""
    time = int(call_rpc(host, "eth_getBlockByNumber", "latest", False)["timestamp"], 16) + 1
    attributes = {
        "timestamp": hex(time),
        "prevRandao": _NO_HASH,
        "suggestedFeeRecipient": FEE_RECIPIENT,
        "withdrawals": [],
        "parentBeaconBlockRoot": _NO_HASH,
    }
    call_rpc(host, "testing_commitBlockV1", attributes, [], None)


def wait_until_ready(host: Host) -> str:
    """Wait until the client of a host responds, and return the hash of its genesis block."""
    found = ""

    def probe() -> str | None:
        nonlocal found
        try:
            found = call_rpc(host, "eth_getBlockByNumber", "0x0", False)["hash"]
        except RpcError as error:
            return str(error)
        return None

    wait_for(f"an answer of the execution client on {host.name}", probe, timeout=60, interval=0.2)
    return found


def accounts() -> dict[str, str]:
    """Return the address and private key of the funded account: the first one of a well-known test mnemonic."""
    address = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
    assert address in json.loads(GENESIS.read_text(encoding="utf-8"))["alloc"]
    return {address: "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"}
