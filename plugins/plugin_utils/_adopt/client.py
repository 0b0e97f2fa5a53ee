# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the unit of an execution client that moves out of its container together with its node."""

from __future__ import annotations

import os
import re
import types
import typing as t
from collections.abc import Mapping, Sequence

from ...module_utils._node.client_flags import LIGHT_CHAIN, LISTENERS, PEERS_PORT, Flag, parse_flags
from ...module_utils._system import image_root, unit_writer
from ...module_utils._system.errors import HaError
from ...module_utils._system.expansion import EXPANDABLE, is_expandable
from ...module_utils._system.host_port import split_address
from ...module_utils._system.paths import ADOPTED_CLIENT_MARK
from ...module_utils._system.unit_writer import Command, Units, Value, Variable, Words
from ...module_utils._types.adoption import ClientFacts, HelperFacts
from .._config.secret_arguments import PEER_FLAGS, replace_client_secrets, replace_secrets
from .cluster_flags import with_cluster_flags
from .network import Network
from .required_changes import RequiredChanges

_SECRET_VARIABLE = "CLIENT_SECRET"
_LOG_DIRECTORY = "logs"  # below the data directory; geth and reth create it
_SOCKET_FLAGS = ("ipcpath", "auth-ipc.path")
_HOST_NAME = re.compile(r"[A-Za-z0-9_-][A-Za-z0-9_.-]*[A-Za-z_-][A-Za-z0-9_.-]*|[A-Za-z]")


class ClientStaysError(HaError):
    """The client has to stay in its container. The message is the reason, as the end of a sentence."""


class Helper(t.NamedTuple):
    """The unit of a sidecar that shares the client's network, such as a proxy between node and client."""

    unit: str
    name: str
    """The name of its container."""
    program: str
    root: str
    host_names: Sequence[str]
    """Names at which it reaches the client."""
    environment_file: str
    variables: Mapping[str, str]
    unit_text: str
    process: tuple[int, int]


class Client(t.NamedTuple):
    """The planned unit of an execution client. ``ports`` maps each container port to its address on the host."""

    unit: str
    name: str
    """The name of its container."""
    home_before: str
    home: str
    program: str
    root: str
    """The directory with the libraries of its image; empty if it needs none."""
    files: Mapping[str, str]
    outputs: Mapping[str, str]
    """New paths of logs and sockets that were outside of the data directory, by their old paths."""
    environment_file: str
    variables: Mapping[str, str]
    unit_text: str
    ports: Mapping[int, tuple[str, int]]
    network: Network | None
    """None if its container uses the host's network."""
    process: tuple[int, int]
    """Process id and start time."""
    old_rpc_address: str
    helpers: Sequence[Helper]
    flag_changes: Sequence[str] = ()
    """Each is the beginning of a sentence, such as "Add --flag to"."""

    def request(self, url: str) -> dict[str, object]:
        """Return the input of the module. ``url`` is the client's JSON-RPC URL on the host."""
        return {
            **self._common_fields(self),
            "host_names": [],
            "home_before": self.home_before,
            "home": self.home,
            "files": self.files,
            "old_rpc_address": self.old_rpc_address,
            "url": url,
            "helpers": [
                {
                    **self._common_fields(helper),
                    "host_names": helper.host_names,
                    "home_before": "",
                    "home": "",
                    "files": {},
                    "old_rpc_address": "",
                }
                for helper in self.helpers
            ],
        }

    def _common_fields(self, binary: Client | Helper) -> dict[str, object]:
        """Return the fields that client and sidecars have in common. All run as the client's account."""
        pid, started = binary.process
        return {
            "unit": binary.unit,
            "pid": pid,
            "started": started,
            "user": self.unit,
            "program": binary.program,
            "root": binary.root,
            "environment_file": binary.environment_file,
            "variables": sorted(binary.variables),
            "unit_text": binary.unit_text,
        }

    @property
    def components(self) -> Sequence[Client | Helper]:
        """The client and its sidecars."""
        return (self, *self.helpers)


def plan_client(
    facts: ClientFacts, node_unit: str, required: RequiredChanges, rpc_port: int = 0, *, hides_admin: bool = False
) -> Client:
    """Return the unit for a client; ClientStaysError if it cannot leave its container.

    ``required`` gets the ports to publish first. ``rpc_port`` is the port at which the node uses its JSON-RPC.
    """
    if facts["stays"]:
        raise ClientStaysError(facts["stays"])
    return _Planner(facts, f"{node_unit}-client", required).client(rpc_port, hides_admin=hides_admin)


def _refuse_expandable(subject: str, path: str) -> None:
    if is_expandable(path):
        raise ClientStaysError(f"the path of {subject} contains {EXPANDABLE}")


class _Planner:
    def __init__(self, facts: ClientFacts, unit: str, required: RequiredChanges) -> None:
        self._facts, self._unit = facts, unit
        self._origin = facts["origin"]
        network = facts["network"]
        self._network = Network(network, self._origin["container"], required) if network else None
        self._home = facts["data_on_host"] if facts["has_own_disk"] else f"/var/lib/{unit}/data"
        self._files_dir, self._files = f"/var/lib/{unit}/files", dict[str, str]()
        self._outputs: dict[str, str] = {}
        self._ports: dict[int, tuple[str, int]] = {}
        self._http_port = 0

    def client(self, rpc_port: int, *, hides_admin: bool) -> Client:
        process = self._origin["process"]
        flags = [self._with_host_path(flag) for flag in parse_flags(process["arguments"][1:])]
        # The migration trusts the unit, so it must find no value there that was not checked above.
        if parse_flags(word for flag in flags for word in flag.arguments) != [flag for flag in flags if flag.arguments]:
            raise ClientStaysError(
                "the unit cannot use its --log.file, and without that flag the next argument would become the value "
                "of another flag"
            )
        flags = self._with_host_addresses(flags)
        words, flag_changes = with_cluster_flags(flags, self._facts.get("known_flags", ()), hides_admin=hides_admin)
        arguments, variables = replace_client_secrets(words, _SECRET_VARIABLE)
        helpers = [self._helper(helper, number) for number, helper in enumerate(self._facts["helpers"], 1)]
        helper_ports = {port for helper in self._facts["helpers"] for port in helper["ports"]}
        root = image_root.root_of(self._unit) if self._facts["needs_libraries"] else ""
        binary = self._origin["program"]  # its path inside that root directory
        _refuse_expandable("the client's binary", binary)
        if root and ":" in self._home:
            raise ClientStaysError(
                "the path of the client's data directory contains a colon, which is a separator in BindPaths="
            )
        if not root:
            binary = f"/usr/local/lib/{self._unit}/{os.path.basename(binary)}"
        environment_file = f"/etc/{self._unit}.env" if self._facts["variables"] or variables else ""
        return Client(
            unit=self._unit,
            name=self._facts["name"],
            home_before=self._facts["data_on_host"],
            home=self._home,
            program=root + binary,
            root=root,
            files=self._files,
            outputs=self._outputs,
            environment_file=environment_file,
            variables=variables,
            unit_text=self._unit_text([binary, *arguments], root, environment_file, helpers),
            ports=types.MappingProxyType(self._ports),
            network=self._network,
            process=(process["pid"], process["started"]),
            old_rpc_address=f"127.0.0.1:{rpc_port if rpc_port in helper_ports else self._http_port}",
            helpers=helpers,
            flag_changes=flag_changes,
        )

    def _helper(self, facts: HelperFacts, number: int) -> Helper:
        """Return the unit of a sidecar. It keeps its own ports, and reaches the client at the same ports as before."""
        process, container = facts["origin"]["process"], facts["origin"]["container"]
        unit = f"{self._unit}-{container['compose_service'] or facts['name']}"
        arguments, variables = replace_secrets(process["arguments"], f"HELPER{number}_SECRET")
        binary, root = facts["origin"]["program"], image_root.root_of(unit)
        environment_file = f"/etc/{unit}.env" if facts["variables"] or variables else ""
        if self._network:
            self._ports.update({port: self._network.published_at(port) for port in facts["ports"]})
            if taken := {*facts["ports"]} & {*self._network.facts["host_ports"]}:
                raise ClientStaysError(
                    f"container {facts['name']} shares the client's network and needs port {min(taken)}, which is "
                    "already in use on the host"
                )
        for port, (address, host_port) in self._ports.items():
            if host_port != port or address not in ("127.0.0.1", "0.0.0.0"):
                raise ClientStaysError(
                    f"container {facts['name']} shares the client's network and needs its port {port} at 127.0.0.1, "
                    f"but that port is published at {address}:{host_port}. To move the client too, publish it as "
                    f'"127.0.0.1:{port}:{port}"'
                )
        host_names = [name for name in self._network.names if _HOST_NAME.fullmatch(name)] if self._network else []
        return Helper(
            unit=unit,
            name=facts["name"],
            program=root + binary,
            root=root,
            host_names=host_names,
            environment_file=environment_file,
            variables=variables,
            unit_text=self._helper_text(facts, [binary, *arguments], root, environment_file),
            process=(process["pid"], process["started"]),
        )

    def _helper_text(
        self, facts: HelperFacts, command: Sequence[str | Variable], root: str, environment_file: str
    ) -> str:
        client = f"{self._unit}.service"
        return unit_writer.unit(
            {
                "Unit": [
                    ("Description", f"Sidecar {facts['name']} of the sequencer's execution client"),
                    # It stops and restarts with the client, whose unit also starts it.
                    ("PartOf", Units([client])),
                    ("After", Units([client])),
                    ("StartLimitIntervalSec", "0"),
                ],
                "Service": [
                    ("User", self._unit),
                    ("Group", self._unit),
                    ("WorkingDirectory", facts["origin"]["working_directory"]),
                    *([("EnvironmentFile", environment_file)] if environment_file else []),
                    ("ExecStart", Command(command, prefix="@")),
                    ("Restart", "always"),
                    ("RestartSec", "1"),
                    ("TimeoutStopSec", "10"),
                    ("NoNewPrivileges", "yes"),
                    *self._ip_filter(facts["ports"]),
                    *image_root.unit_settings(root, [], [], own=["hosts"] if self._network else []),
                ],
            },
            comments=["# It runs as in the container that it was moved from. Change it as you like."],
        )

    def _ip_filter(self, ports: Sequence[int]) -> list[tuple[str, Value]]:
        """Return the IP filter for a sidecar that may listen on all addresses: as before, this host and containers."""
        if self._network is None:
            return []
        public = [port for port in ports if self._ports[port][0] != "127.0.0.1"]
        if not public:
            allowed = ("localhost", *self._network.subnets)
            return [("IPAddressDeny", "any"), *(("IPAddressAllow", name) for name in allowed)]
        if len(public) < len(ports):
            raise ClientStaysError(
                f"a container that shares the client's network publishes port {public[0]} beyond 127.0.0.1, but not "
                f'its other ports. To move the client too, publish it as "127.0.0.1:{public[0]}:{public[0]}"'
            )
        return []

    def _with_host_path(self, flag: Flag) -> Flag:
        """Return a flag with the path that is valid for the unit."""
        prefix = LIGHT_CHAIN if flag.is_light_chain else ""
        value, data = (flag.value or "").removeprefix(prefix), self._facts["data"]
        is_file = flag.names_copied_file
        if not is_file and not value.startswith("/"):
            return flag
        path = os.path.normpath(os.path.join(self._origin["working_directory"], value))
        _refuse_expandable(f"--{flag.name}", path)
        if f"{path}/".startswith(f"{data}/"):
            return _make_flag(flag.name, prefix + self._home + path[len(data) :])
        if is_file:
            return _make_flag(flag.name, prefix + self._copy_destination(path))
        if flag.name == "log.file" and path.startswith(("/dev/", "/proc/")):
            # A unit cannot open its standard output by a path, and geth logs to standard error in any case.
            return flag._replace(arguments=[])
        output = _output_path(flag.name, path)
        if output is None:
            raise ClientStaysError(
                f"--{flag.name} points to {value}, which is outside the client's data directory {data}"
            )
        self._outputs[path] = f"{self._home}/{output}"
        return _make_flag(flag.name, self._outputs[path])

    def _copy_destination(self, path: str) -> str:
        """Return the new path of a file that the client reads; copies have a directory of their own."""
        if path not in self._files:
            new = f"{self._files_dir}/{os.path.basename(path)}"
            while new in self._files.values():
                new += "_"
            self._files[path] = new
        return self._files[path]

    def _with_host_addresses(self, flags: list[Flag]) -> list[Flag]:
        """Make the client listen where its container's ports were published, or on 127.0.0.1."""
        values = {flag.name: flag.value or "" for flag in flags}
        self._http_port = _port_of(values.get(LISTENERS[0].port), LISTENERS[0].default)
        if self._network is None:
            return flags
        open_ports = {*self._network.own_ports()}
        for address_flag, port_flag, default in (*LISTENERS, PEERS_PORT):
            # reth has one flag for both: --metrics 0.0.0.0:9001
            joined = values.get(address_flag.partition(".")[0], "") if address_flag else ""
            port = _port_of(values.get(port_flag) or split_address(joined)[1], default)
            if port not in open_ports:
                continue
            open_ports.remove(port)
            address, host_port = self._ports[port] = self._network.listener(port, is_public=not address_flag)
            if ":" in joined:
                flags = _replace_flag(flags, address_flag.partition(".")[0], f"{address}:{host_port}")
                continue
            if address_flag:
                flags = _replace_flag(flags, address_flag, address)
            flags = _replace_flag(flags, port_flag, str(host_port))
        if len(open_ports) > (values.get(PEERS_PORT.port) == "0"):  # with 0 the client chooses that port itself
            raise ClientStaysError(
                f"the client listens on port {min(open_ports)}, which is not set by any flag that the collection knows"
            )
        refusal = next(self._network.refusals(), None)
        if refusal:
            raise ClientStaysError(refusal.removesuffix("."))
        return [self._with_host_peers(flag, self._network) for flag in flags]

    def _with_host_peers(self, flag: Flag, network: Network) -> Flag:
        if flag.name not in PEER_FLAGS or not flag.value or network.translated(flag.value) == flag.value:
            return flag
        return _make_flag(flag.name, network.translated(flag.value))

    def _unit_text(
        self, command: Sequence[str | Variable], root: str, environment_file: str, helpers: Sequence[Helper]
    ) -> str:
        return unit_writer.unit(
            {
                "Unit": [
                    ("Description", "Execution client of the sequencer"),
                    ("Wants", Units(["network-online.target", *(f"{helper.unit}.service" for helper in helpers)])),
                    ("After", "network-online.target"),
                    ("RequiresMountsFor", Words([self._home])),
                    # With an empty directory, for example if its disk is not mounted, it would start a new chain.
                    ("ConditionDirectoryNotEmpty", self._home),
                    ("StartLimitIntervalSec", "0"),
                ],
                "Service": [
                    ("User", self._unit),
                    ("Group", self._unit),
                    ("WorkingDirectory", self._home),
                    *([("EnvironmentFile", environment_file)] if environment_file else []),
                    ("ExecStart", Command(command)),
                    ("Restart", "always"),
                    ("RestartSec", "2"),
                    ("TimeoutStopSec", "10min"),  # a client that is killed may lose blocks
                    ("LimitNOFILE", "1048576"),
                    ("NoNewPrivileges", "yes"),
                    *image_root.unit_settings(root, [self._home], [f"-{self._files_dir}"]),
                ],
                "Install": [("WantedBy", "multi-user.target")],
            },
            comments=[f"{ADOPTED_CLIENT_MARK} Change it as you like."],
        )


def _output_path(flag: str, path: str) -> str | None:
    """Return the path of a log or socket relative to the data directory, or None if the path may hold data."""
    if flag == "log.file.directory":
        return _LOG_DIRECTORY
    if flag == "log.file":
        return f"{_LOG_DIRECTORY}/{os.path.basename(path)}"
    if flag in _SOCKET_FLAGS or path.endswith(".ipc"):
        return os.path.basename(path)
    return None


def _make_flag(name: str, value: str) -> Flag:
    return Flag(name, value, [f"--{name}={value}"])


def _replace_flag(flags: Sequence[Flag], name: str, value: str) -> list[Flag]:
    """Return the flags with one flag set to a new value, adding it if it is missing."""
    new = _make_flag(name, value)
    others = [new if flag.name == name else flag for flag in flags]
    return others if new in others else [*others, new]


def _port_of(text: str | None, default: int) -> int:
    return int(text) if text and text.isdigit() else default
