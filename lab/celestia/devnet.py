# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A validator and a bridge node on the lab's switch, and a light node in the network namespace of each host.

Celestia's defaults name public peers. So every command, even one that only writes files, selects a private network and
runs in one of the lab's namespaces, which have no route out. `python -m lab down` stops everything.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path

from lab import processes
from lab.da_client import DaClient, DaError
from lab.errors import LabError
from lab.settings import Settings
from lab.shell import run, wait_for

CHAIN_ID = "lab-celestia"
BRIDGE = "bridge"
RPC_PORT = 26658
START_TIMEOUT_S = 180.0
_VALIDATOR = "validator"
_GENESIS_BALANCE = "1000000000000000utia"
_TRANSFER_UTIA = 1_000_000_000
_TOKEN_SECRET = "keys/NJ3XILLTMVRXEZLUFZVHO5A"


class Devnet:
    """`node` is `BRIDGE`, or the name of the host on whose loopback interface a light node listens."""

    def __init__(self, lab: Settings) -> None:
        self._lab, self._directory = lab, lab.state / "celestia"
        self._binaries = lab.checkout / "build" / "celestia"
        self._address = f"10.87.{lab.index}.2"

    def up(self) -> None:
        """Create the chain, and start the validator and the bridge node, whose account is funded."""
        if not all((self._binaries / name).is_file() for name in (_VALIDATOR, "celestia")):
            raise LabError(f"no Celestia binaries in {self._binaries}; run `make celestia`")
        self._directory.mkdir()
        commands = f"address add {self._address}/24 dev switch\nlink set lo up\n"
        run(["ip", "-n", self._lab.switch_netns, "-batch", "-"], stdin=commands)
        self._write_genesis(funded=self._init_node(BRIDGE))
        self._start_validator()
        self.start_node(BRIDGE)

    def add_light_node(self, node: str, *, first_height: int | None = None) -> None:
        """Start a light node with an empty account. It does not serve the heights below `first_height`."""
        self._init_node(node)
        if first_height:
            self._configure(node, "SyncFromHeight", str(first_height))
        self.start_node(node)

    def url(self, node: str) -> str:
        return f"http://{self._address if node == BRIDGE else '127.0.0.1'}:{RPC_PORT}"

    def new_token(self, node: str, permission: str = "write") -> str:
        return self._run(node, ["auth", permission]).split()[-1]

    def client(self, node: str, permission: str = "write") -> DaClient:
        return DaClient(self.url(node), self.new_token(node, permission), Path("/run/netns") / self._netns(node))

    def revoke_tokens(self, node: str) -> None:
        """Restart the node with a new secret. Celestia cannot revoke a single token."""
        self.stop(node)
        (self._directory / node / _TOKEN_SECRET).unlink()
        self.start_node(node)

    def fund(self, node: str) -> None:
        """Transfer funds from the bridge node's account, and wait until the node sees them."""
        client = self.client(node)
        self.client(BRIDGE).call("state.Transfer", client.call("state.AccountAddress"), str(_TRANSFER_UTIA), {})
        self._wait(node, lambda: "no funds" if client.call("state.Balance")["amount"] == "0" else None)

    def stop(self, node: str, *, kills: bool = False) -> None:
        processes.terminate(self._record(node), soft=0 if kills else 10)

    @contextlib.contextmanager
    def halt(self, node: str = _VALIDATOR) -> Iterator[None]:
        """Stop a node for this context. Without the validator, the DA nodes keep running, and get no new blocks."""
        self.stop(node)
        try:
            yield
        finally:
            if node == _VALIDATOR:
                self._start_validator()
            else:
                self.start_node(node)

    def _start_validator(self) -> None:
        self._start(_VALIDATOR, ["start", "--grpc.enable", f"--grpc.address={self._address}:9090"])
        self._wait(_VALIDATOR, self._record_first_block)

    def _write_genesis(self, funded: str) -> None:
        keyring = "--keyring-backend=test"
        self._run(_VALIDATOR, ["init", _VALIDATOR, f"--chain-id={CHAIN_ID}", "--default-denom=utia"])
        key = json.loads(self._run(_VALIDATOR, ["keys", "add", _VALIDATOR, keyring, "--output=json"]))
        for address in (key["address"], funded):
            self._run(_VALIDATOR, ["genesis", "add-genesis-account", address, _GENESIS_BALANCE])
        path = self._directory / _VALIDATOR / "config" / "genesis.json"
        genesis = json.loads(path.read_text(encoding="utf-8"))
        genesis["consensus"]["params"]["version"] = {"app": "9"}  # the major version of celestia-app in go.mod
        path.write_text(json.dumps(genesis), encoding="utf-8")
        stake = [_VALIDATOR, "5000000000utia", "--fees=1000utia", "--commission-rate=0.2", "--commission-max-rate=1"]
        self._run(_VALIDATOR, ["genesis", "gentx", *stake, keyring, f"--chain-id={CHAIN_ID}", f"--ip={self._address}"])
        self._run(_VALIDATOR, ["genesis", "collect-gentxs"])

    def _record_first_block(self) -> None:
        validator = DaClient("http://127.0.0.1:26657", netns=Path("/run/netns") / self._lab.switch_netns)
        block_hash = validator.call("header", "2")["header"]["last_block_id"]["hash"]
        (self._directory / "first-block").write_text(block_hash, encoding="ascii")

    def _init_node(self, node: str) -> str:
        """Create the node's store, and return the address of its account."""
        address = re.findall(r"celestia1\w{38}", self._run(node, ["init"]))[0]
        self._configure(node, "ListenAddresses", '["/ip4/0.0.0.0/tcp/2121"]')
        return str(address)

    def _configure(self, node: str, key: str, value: str) -> None:
        path = self._directory / node / "config.toml"
        text, count = re.subn(rf"(?m)^(\s*{key} = ).*$", rf"\g<1>{value}", path.read_text(encoding="utf-8"))
        if count != 1:
            raise LabError(f"{path} has {count} settings named {key}, expected one")
        path.write_text(text, encoding="utf-8")

    def start_node(self, node: str) -> None:
        arguments = ["start", f"--core.ip={self._address}", "--core.port=9090"]
        if node == BRIDGE:
            arguments.append(f"--rpc.addr={self._address}")
        else:
            peer = self.client(BRIDGE, "admin").call("p2p.Info")["ID"]
            arguments.append(f"--headers.trusted-peers=/ip4/{self._address}/tcp/2121/p2p/{peer}")
        client = self.client(node)  # before the start, because the first token creates the node's secret
        self._start(node, arguments)
        self._wait(node, lambda: None if client.height() and client.call("state.Balance") else "no balance")

    def _wait(self, name: str, poll: Callable[[], str | None]) -> None:
        def missing() -> str | None:
            if processes.find_running(self._record(name)) is None:
                raise LabError(f"Celestia's {name} has exited; see {self._directory / name}.log")
            try:
                return poll()
            except DaError as error:
                return str(error)

        wait_for(f"Celestia's {name}", missing, timeout=START_TIMEOUT_S, interval=1)

    def _run(self, name: str, arguments: list[str]) -> str:
        return run(self._argv(name, arguments), timeout=START_TIMEOUT_S).stdout

    def _start(self, name: str, arguments: list[str]) -> None:
        processes.start(self._argv(name, arguments), record=self._record(name), log=self._directory / f"{name}.log")

    def _argv(self, name: str, arguments: list[str]) -> list[str]:
        home, first_block = self._directory / name, self._directory / "first-block"
        network_id = f"{CHAIN_ID}:{first_block.read_text(encoding='ascii')}" if first_block.exists() else CHAIN_ID
        isolated = ["ip", "netns", "exec", self._netns(name), "env", "-i", f"HOME={self._directory}"]
        if name == _VALIDATOR:
            return [*isolated, str(self._binaries / _VALIDATOR), *arguments, f"--home={home}"]
        binary = [str(self._binaries / "celestia"), BRIDGE if name == BRIDGE else "light"]
        return [*isolated, f"CELESTIA_CUSTOM={network_id}", *binary, *arguments, f"--node.store={home}"]

    def _netns(self, name: str) -> str:
        return self._lab.switch_netns if name in (_VALIDATOR, BRIDGE) else self._lab.host(name).netns

    def _record(self, name: str) -> Path:
        return self._lab.run_dir / f"celestia-{name}.pid.json"
