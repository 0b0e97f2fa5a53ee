# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan how a sequencer that runs in a container or a terminal moves into a systemd unit on its host."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import types
import typing as t
from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import urlsplit

from ...module_utils._facts import origin as _origin
from ...module_utils._member.store import sibling_path
from ...module_utils._node import flags
from ...module_utils._system import unit_writer
from ...module_utils._system.errors import HaError, printable
from ...module_utils._system.expansion import EXPANDABLE, is_expandable
from ...module_utils._system.unit_file import UnitFileError
from ...module_utils._system.unit_writer import Command, Units, Variable, Words
from ...module_utils._types.adoption import Adopted, AdoptedClient, AdoptFacts, MoveEnd
from ...module_utils._types.strays import Container, Origin
from .._config import effective as _effective
from .._config import node_yaml as _node_yaml
from .._config.effective import Setting
from .._config.node_paths import node_paths
from .._config.secret_arguments import replace_secrets
from .._findings.typed_command import typed_command
from .._run.addresses import host_and_port
from .client import Client, ClientStaysError, plan_client
from .neighbours import check_neighbours
from .network import Network, describe_firewall, find_firewall_refusal
from .required_changes import ChangesRequiredError, RequiredChanges
from .surroundings import list_staying, plan_surroundings

# An absolute path, but not a multiaddress such as /ip4/0.0.0.0/tcp/7676.
_PATH = re.compile(r"/(?!(?:ip4|ip6|dns|dns4|dns6|dnsaddr)/).")
_CONTROL_CHARACTER = re.compile(r"[\x00-\x1f\x7f]")
_SETTING_NAME = re.compile(r"[a-z0-9_.-]+")
_SECRET_VARIABLE = "EVNODE_SECRET"
_PROXY_ENDS = "The client proxy then has no node, so its RPC port and any load balancer stop serving clients."
_MIGRATE = f"run {typed_command()} to migrate"


class Target(t.NamedTuple):
    """The inventory's settings for the new unit."""

    unit: str
    user: str
    home: str
    health_timeout: float
    hides_admin: bool = False
    """Whether the members will serve the execution client's RPC to the network."""
    publishes_ports: bool = False
    """Whether to publish a port under another number, rather than leave the execution client in its container."""


class Plan(t.NamedTuple):
    """``request`` is the input of the module, with its secrets in ``variables``. No steps means nothing to do."""

    steps: list[str]
    sentence: str
    unit_text: str = ""
    fingerprint: str = ""
    request: t.Mapping[str, object] = types.MappingProxyType({})
    variables: t.Mapping[str, str] = types.MappingProxyType({})
    unit_texts: t.Mapping[str, str] = types.MappingProxyType({})
    """All new units by name, including those of the execution client and its sidecars."""
    compose: t.Sequence[str] = ()
    """What the operator has to change in the Compose files: for each project, a sentence, the lines and a command."""
    firewall_refusal: str = ""
    """It is shown together with the result of the containers' test, so that one refusal has all commands."""


def target(unit: str, overrides: Mapping[str, object], health_timeout: float) -> Target:
    home = str(overrides.get("home") or f"/var/lib/{unit}/home")
    return Target(unit, str(overrides.get("user") or unit), os.path.normpath(home), health_timeout)


def plan(facts: AdoptFacts, target: Target, state: str) -> Plan:
    """Return how to reach ``state``. Raises HaError with the reason and a remedy."""
    adoption = facts["adoption"] or {"phase": ""}
    unit, phase = f"{target.unit}.service", adoption["phase"]
    if phase in ("adopting", "returning"):
        return Plan(
            [f"Finish the move that run {adoption['run']} started."],
            f"An earlier run did not finish moving the sequencer into or out of {unit}.",
            "",
            phase,
        )
    if state == "returned":
        return _plan_undo(facts["adoption"], unit)
    if facts["service"].get("ActiveState") == "active":
        sentence = f"{unit} runs the sequencer. To migrate, run {typed_command()}"
        if facts["adoption"] and facts["adoption"].get("compose_problem"):
            sentence += f" 'docker compose up' does not work yet: {facts['adoption']['compose_problem']}."
            return Plan([], sentence, compose=facts["adoption"]["compose"])
        return Plan([], sentence)
    if phase == "adopted":
        raise HaError(
            f"The sequencer was moved into {unit}, but that unit is not running. Start it, and check its log if it "
            "exits again."
        )
    return _plan_move(facts, target)


def _plan_undo(adoption: Adopted | None, unit: str) -> Plan:
    if adoption is None:
        return Plan([], f"{unit} was not created by an adoption, so there is nothing to undo.")
    compose = adoption.get("compose_undo", ())
    if adoption["phase"] != "adopted":
        sentence = f"The sequencer runs as before, in {adoption['old']}, so there is nothing to undo."
        if problem := adoption.get("compose_problem"):
            return Plan([], f"{sentence} 'docker compose up' does not work yet: {problem}.", compose=compose)
        return Plan([], sentence)
    steps = [
        f"Stop {unit} right after a block, and remove it.",
        f"Rename {adoption['after']} back to {adoption['before']}. All blocks are kept.",
        *([_describe_client_undo(adoption["client"])] if "client" in adoption else []),
        f"Start {adoption['old']} again.",
        *([_PROXY_ENDS] if adoption.get("has_proxy") else []),
    ]
    return Plan(steps, f"{unit} runs the sequencer.", "", fingerprint_of(steps), compose=compose)


def _describe_client_undo(client: AdoptedClient) -> str:
    before, after = client["before"], client["after"]
    data = f"leave its data in {after}" if before == after else f"rename its data directory {after} back to {before}"
    return (
        f"While the node is stopped: stop and remove {', '.join(client['units'])}, {data}, "
        f"start {', '.join(client['old'])}, and wait until the execution client responds."
    )


def describe_next_step(adoption: Adopted | None, state: str) -> list[str]:
    if state != "returned" or not adoption or not adoption.get("has_remains"):
        return []
    uninstall = typed_command("remove", evnode_uninstall="true")
    return [f"The services of the migration are still installed. To remove them, run {uninstall}"]


def outcome(result: MoveEnd, unit: str) -> str:
    """Return a sentence with the result of a move."""
    downtime = f" Downtime: {result['pause_s']:.1f} s." if result["pause_s"] else ""
    if result["phase"] == "adopted" and result["reason"]:
        return (
            f"The sequencer stays in {unit}.service, because the rollback to {result['old']} failed: "
            f"{result['reason']}."
        )
    if result["phase"] == "adopted":
        return f"{unit}.service runs the sequencer now.{downtime}"
    if result["pause_s"] is None:
        return (
            f"The home of {result['old']} is back at its old path, but the node is not producing blocks: "
            f"{result['reason']}. Check the node's log for the cause."
        )
    reason = f" {unit}.service did not take over: {result['reason']}." if result["reason"] else ""
    return f"The sequencer runs as before, in {result['old']}.{reason}{downtime}"


def fingerprint_of(shown: object) -> str:
    return hashlib.sha256(json.dumps(shown, sort_keys=True).encode()).hexdigest()[:16]


def _plan_move(facts: AdoptFacts, target: Target) -> Plan:
    _require_single_node(facts, target)
    origin = facts["origin"]
    refusal = next(_refusals(facts, target), None) or next(_invalid_text_refusals(origin), None)
    if refusal:
        raise HaError(f"{refusal} Nothing was changed.")
    try:
        return _build_plan(facts, target)
    except UnitFileError as exc:
        raise HaError(f"{exc.message}. Nothing was changed.") from exc


def _plan_command(facts: AdoptFacts, target: Target) -> _Command:
    """Raise HaError with everything that the operator has to change first."""
    command = _Command(facts, target)
    if not command.required:
        return command
    if (
        not target.publishes_ports
        and command.client
        and command.client.network
        and command.client.network.port_problems
    ):
        ports = ", ".join(command.client.network.port_problems)
        without_client = _Command(facts, target, client_stays=f"it cannot listen on the host's {ports}")
        if not without_client.required:
            return without_client
    raise ChangesRequiredError(command.required)


def _build_plan(facts: AdoptFacts, target: Target) -> Plan:
    origin, command = facts["origin"], _plan_command(facts, target)
    argv, secret_variables = replace_secrets(command.argv, _SECRET_VARIABLE)
    process, container = origin["process"], origin["container"]
    environment_file = f"/etc/{target.unit}.env"
    has_environment = bool(facts["variables"] or secret_variables)
    client = command.client
    unit_text = _unit_text(target, command, argv, environment_file if has_environment else "")
    old = f"container {container['name']}" if container else f"process {process['pid']} ({origin['kind']})"
    block_time = _effective.seconds(command.settings["node.block_time"].value, "node.block_time")
    interval = block_time
    if _effective.is_on(command.settings, "node.lazy_mode"):
        interval = _effective.seconds(command.settings["node.lazy_block_interval"].value, "node.lazy_block_interval")
    surroundings = plan_surroundings(facts, client, command.networks)
    lost = [address for network in command.networks for address in network.list_lost_bindings()]
    steps = [
        (
            f"Create the account {target.user}, install the running binary as {command.program} with the unit "
            f"{target.unit}.service, and test the binary and the signing key as that account (no downtime)."
        ),
        *(f"Copy {source}, which the node reads, to {path}." for source, path in command.files.items()),
        *(_client_steps(client) if client else []),
        *(command.network.steps() if command.network else []),
        *describe_firewall(command.networks, surroundings.forwards, facts.get("firewall")),
        *([f"Stop serving {', '.join(lost)}, because a unit has one address for each port."] if lost else []),
        f"Stop {old} with SIGTERM right after a block" + (", and keep it from starting at boot." if container else "."),
        f"Rename {origin['home_on_host']} to {target.home} (no data is copied), and start {target.unit}.service.",
        *(
            [f"Leave the block store in {command.store}, and change its owner to {target.user}."]
            if command.stays
            else []
        ),
        *filter(None, [command.client_stays]),
        f"If the unit produces no block, roll back and restart {old} with the same block store.",
        *surroundings.describe_forwards(),
    ]
    request = {
        "pid": process["pid"],
        "started": process["started"],
        "user": target.user,
        "program": command.program,
        "root": "",
        "host_names": [],
        "home_before": origin["home_on_host"],
        "home": target.home,
        "store": command.store,
        "signer_file": command.signer_file,
        "passphrase_file": command.passphrase_file,
        "files": command.files,
        "environment_file": environment_file if has_environment else "",
        "unit_text": unit_text,
        "rpc_address": _effective.on_loopback(command.rpc_address),
        "old_rpc_address": _effective.on_loopback(str(command.settings["rpc.address"].value)),
        "targets": [*command.network.targets.values()] if command.network else [],
        "da_node": host_and_port(command.da_address),
        "interval_s": interval,
        "patience_s": target.health_timeout + interval,
        "client": client.request(command.client_url) if client else None,
        **surroundings._asdict(),
    }
    components = client.components if client else ()
    unit_texts = {target.unit: unit_text, **{component.unit: component.unit_text for component in components}}
    fingerprint = fingerprint_of([steps, unit_texts])
    more = ", plus the time that the execution client needs to stop and start" if client else ""
    steps.append(f"Expected downtime: about {block_time + 1:.0f} s{more}.")
    secrets = {
        **secret_variables,
        **{name: text for component in components for name, text in component.variables.items()},
    }
    sentence = f"The sequencer runs in {old}."
    refusal = find_firewall_refusal(command.networks, facts.get("firewall"), facts.get("unruled_ports", ()))
    return Plan(steps, sentence, unit_text, fingerprint, request, secrets, unit_texts, surroundings.compose, refusal)


def _client_steps(client: Client) -> list[str]:
    """Return the plan's steps for an execution client that moves too."""
    data = f"{client.home_before} to {client.home}" if client.home != client.home_before else ""
    listeners = ", ".join(client.network.listeners.values()) if client.network else ""
    swap = (
        f"stop container {client.name} with SIGTERM, "
        + (f"rename its data directory {data}" if data else f"leave its data in {client.home}")
        + f", start {client.unit}.service, and wait until it"
    )
    return [
        (
            f"Install the running execution client as {client.program} with the unit {client.unit}.service "
            "(no downtime)."
        ),
        *(f"Copy {source}, which the execution client reads, to {path}." for source, path in client.files.items()),
        *([f"Configure the execution client to listen on {listeners}."] if listeners else []),
        *(f"{change} the execution client's command line." for change in client.flag_changes),
        *(f"Configure the execution client to write to {new} instead of {old}." for old, new in client.outputs.items()),
        *(
            f"Install container {helper.name}, which shares the client's network, as {helper.unit}.service, with the "
            "files of its image."
            for helper in client.helpers
        ),
        *(f"While the node is stopped: stop container {helper.name}." for helper in client.helpers),
        f"While the node is stopped: {swap} responds.",
    ]


def _require_single_node(facts: AdoptFacts, target: Target) -> None:
    """Raise if it is not clear which process is the sequencer."""
    if len(facts["nodes"]) == 1:
        return
    nodes = "none"
    if facts["nodes"]:
        nodes = "; ".join(f"process {node['pid']} ({node['program']}, {node['runs_as']})" for node in facts["nodes"])
    raise HaError(
        f"Exactly one block-producing node must run on the host in evnode_sequencer, but found {nodes}. "
        + (
            "Stop those that do not belong to this chain."
            if facts["nodes"]
            else "Start the sequencer as usual, and run the playbook again."
        )
        + " Nothing was changed."
    )


def _refusals(facts: AdoptFacts, target: Target) -> Iterator[str]:
    origin, service = facts["origin"], facts["service"]
    container, kind, manager = origin["container"], origin["kind"], origin["manager"]
    # After an undo, a process from a terminal runs in a unit of that name.
    if kind == _origin.UNIT and origin["unit"] != f"evnode-before-{target.unit}.service":
        yield f"The sequencer already runs in {origin['unit']}. Set evnode_service to that unit, and {_MIGRATE}."
    if kind in (_origin.SUPERVISOR, _origin.USER_UNIT):
        yield (
            f"{manager or origin['unit']} restarts the sequencer whenever it exits. Remove the sequencer from its "
            "configuration, start the same command in a terminal or tmux, and run the playbook again."
        )
    if service.get("LoadState") != "not-found" and not facts["adoption"]:
        yield (
            f"{target.unit}.service already exists and does not run the sequencer. Remove it, or set evnode_service "
            "to another name for the new unit."
        )
    if container:
        yield from _container_refusals(facts, container)
    if not origin["home"]:
        yield (
            "The node's home was not found: neither --home nor the environment variable HOME is set. Start the node "
            "with --home."
        )
    elif not origin["home_on_host"]:
        if flags.parse(origin["process"]["arguments"][1:]).home is None:
            yield (
                f"The node's home was not found: its command line has no --home, and {origin['home']} is not in a "
                f"volume of container {container['name']}. Recreate the container with --home set to the path of the "
                "volume."
            )
        yield (
            f"The node's home {origin['home']} is in the container's own file system instead of a volume. Recreate "
            "the container with a volume for it."
        )


def _invalid_text_refusals(origin: Origin) -> Iterator[str]:
    """Yield a refusal for each path or argument that cannot be written to a unit.

    A line break would let the process's account inject settings into a unit that root loads.
    """
    for word in (origin["program"], origin["working_directory"], *origin["process"]["arguments"]):
        name = printable(word.partition("=")[0])[:80]
        if _CONTROL_CHARACTER.search(word):
            yield (
                f"The node's binary path or argument {name} contains a line break or another control character, which "
                "is not allowed in a unit. Find out where it came from, and start the node without it."
            )
        if "\ufffd" in word:
            yield f"The node's binary path or argument {name} is not valid UTF-8. Start the node without it."


def _container_refusals(facts: AdoptFacts, container: Container) -> Iterator[str]:
    name, home = container["name"] or container["id"][:12], facts["origin"]["home"] or "/"
    if container["engine"] not in ("docker", "podman") or container["engine_user"]:
        engine = " of ".join(filter(None, (container["engine"], container["engine_user"])))
        yield (
            f"The sequencer runs in container {name} of {engine}, but only containers of the system-wide Docker or "
            "Podman can be adopted. Write the unit manually: see docs/reference/checks.md#no-unit."
        )
    elif container["unread"]:
        yield (
            f"{container['engine']} cannot inspect container {name}: {container['unread']}. Check the output of "
            f"'{container['engine']} inspect {name}', and run the playbook again."
        )
    if container["removed_at_exit"] and not facts.get("generated"):
        yield (
            f"Container {name} was started with --rm, so stopping it would delete it and make a rollback impossible. "
            "Start it without that option."
        )
    if container["network_mode"].startswith("container:"):
        yield (
            f"Container {name} shares the network of another container. Recreate it with a network of its own, or the "
            "host's."
        )
    if container["started_by_unit"] and not facts.get("generated"):
        yield (
            f"{container['started_by_unit']} manages container {name} and would start it again next to the new "
            "unit. Start the container without that unit first."
        )
    inner = [mount["destination"] for mount in container["mounts"] if mount["destination"].startswith(f"{home}/")]
    if inner:
        yield f"The node's home {home} contains separate mounts: {', '.join(inner)}. Use a single volume for it."
    if facts["neighbours"]:
        yield (
            f"The node's volume is also used by {', '.join(facts['neighbours'])}. Stop that first, because the node's "
            "home is about to be moved."
        )


class _Command:
    """The node's command line for the unit, with the paths that are valid on the host.

    ``client_stays``: a reason to leave the execution client in its container.
    """

    def __init__(self, facts: AdoptFacts, target: Target, client_stays: str | None = None) -> None:
        self._origin, self._target = facts["origin"], target
        arguments = self._origin["process"]["arguments"][1:]
        self.line = flags.parse(arguments)
        file = _node_yaml.flatten(_node_yaml.load(base64.b64decode(facts["yaml"])))
        self.settings: Mapping[str, Setting] = _effective.effective(self.line.flags, file)
        self.program = f"/usr/local/lib/{target.unit}/{os.path.basename(self._origin['program'])}"
        self.files: dict[str, str] = {}
        self.uses_docker = (self._origin["container"] or {}).get("engine") == "docker"
        self.required = _start_required_changes(facts)
        try:
            self.client = _client(facts, target, self.line.application, self.required, client_stays)
            self.client_stays = None
        except ClientStaysError as exc:
            self.required = _start_required_changes(facts)
            self.client = None
            self.client_stays = _describe_staying_client(facts, exc.message)
        moved = {self.client.name: self.client.ports} if self.client else {}
        network = facts["network"]
        self.network = Network(network, self._origin["container"], self.required, moved) if network else None
        self.networks = [each for each in (self.network, self.client and self.client.network) if each]
        self._require_adoptable()
        self.store = self._store()
        directory = self._absolute(str(self.settings["signer.signer_path"].value))
        self.signer_file = os.path.join(directory.removesuffix("/signer.json"), "signer.json")
        self.passphrase_file = self._absolute(self.line.flags[flags.PASSPHRASE_FLAG])
        self.rpc_address = self._new_value(str(self.settings["rpc.address"].value))
        eth_url = flags.execution_url(self.line.application)
        self.client_url = self._new_value(eth_url) if eth_url else ""
        self.da_address = self._new_value(str(self.settings["da.address"].value or ""))
        self.argv = self._translate_arguments()
        self._require_planned_paths(file)
        refusal = next(self.network.refusals(), None) if self.network else None
        if refusal:
            raise HaError(f"{refusal} Nothing was changed.")
        self._check_neighbours(facts)

    def _check_neighbours(self, facts: AdoptFacts) -> None:
        client_ports = self.client.ports if self.client else ()
        networks = [(each, () if each is self.network else client_ports) for each in self.networks]
        staying = [each["container"]["name"] for each in list_staying(facts, self.client, self.networks)]
        check_neighbours(networks, staying, self.required)

    @property
    def stays(self) -> bool:
        """Whether the block store is outside the home, for example on a separate disk, and so is not moved."""
        return self.store.startswith("/")

    def _require_adoptable(self) -> None:
        problem = ""
        if not _effective.is_on(self.settings, "node.aggregator"):
            problem = (
                "This node is a full node and does not produce blocks. Set evnode_sequencer to the host that does."
            )
        elif _effective.is_on(self.settings, "raft.enable"):
            problem = "The node is a member of a Raft cluster. Adoption is only for a single sequencer."
        elif self.settings["signer.signer_type"].value != "file" or flags.PASSPHRASE_FLAG not in self.line.flags:
            problem = "Only a sequencer with a key file and a passphrase file can be adopted. Write the unit manually."
        if problem:
            raise HaError(f"{problem} Nothing was changed.")

    def _require_planned_paths(self, file_settings: Mapping[str, object]) -> None:
        """Parse the finished command line again. The migration trusts the unit, and uses its paths as root."""
        home = self._target.home
        planned = {"binary": [self.program], "db_path": [self.store], "passphrase_file": [*self.files.values()]}
        planned["jwt_file"] = planned["passphrase_file"]
        paths = {"binary": self.program, **node_paths(self.argv, file_settings, os.path.dirname(home))}
        for name, path in paths.items():
            if is_expandable(path.removeprefix(home)):
                raise HaError(
                    f"The node's {name} contains {EXPANDABLE}. Rename it, and restart the node. Nothing was changed."
                )
            if not f"{path}/".startswith(f"{home}/") and path not in planned.get(name, ()):
                raise HaError(
                    f"The new unit would set {name} to {printable(path)}, outside its home {home}. Check the node's "
                    "command line and evnode.yaml. Nothing was changed."
                )

    def _absolute(self, path: str) -> str:
        return os.path.normpath(os.path.join(self._origin["working_directory"], path))

    def _store(self) -> str:
        """Return the directory of the databases, relative to the home if it moves with it."""
        home = self._origin["home"]
        path = os.path.normpath(os.path.join(home, str(self.settings["db_path"].value)))
        if path.startswith(f"{home}/"):
            return os.path.relpath(path, home)
        if self._origin["container"]:
            raise HaError(
                f"The node's block store {path} is outside its home {home}, and only the home can be moved out of a "
                "container. Nothing was changed."
            )
        return path

    def _path_in_new_home(self, path: str) -> str | None:
        """Return the new path of a file in the home, or None for any other path or text."""
        home = self._origin["home"]
        path = os.path.normpath(path) if path.startswith("/") else path
        return self._target.home + path[len(home) :] if f"{path}/".startswith(f"{home}/") else None

    def _argument(self, value: str) -> str:
        """Return ``_new_value`` for an argument. Refuses a path that exists only in the container's image."""
        new = self._new_value(value)
        if self._origin["container"] and _PATH.match(value) and new == value:
            raise HaError(
                f"The node's command line refers to {value}, which exists only in its container. Put that file into "
                f"the node's home {self._origin['home']}, and recreate the container. Nothing was changed."
            )
        return new

    def _new_value(self, value: str) -> str:
        """Translate a setting for the host: paths to the new home, and container addresses to host addresses."""
        return self._path_in_new_home(value) or (self.network.translated(value) if self.network else value)

    def _file(self, path: str) -> str:
        """Return the new path of a file that the node reads. A file outside the home is copied.

        Copies go into a dedicated directory, because the untrusted command line chooses their names.
        """
        path = self._absolute(path)
        moved = self._path_in_new_home(path)
        if moved is None and path not in self.files:
            new = os.path.join(f"{self._target.home}-files", os.path.basename(path))
            while new in self.files.values():
                new += "_"
            self.files[path] = new
        return moved or self.files[path]

    def _translate_arguments(self) -> list[str]:
        line = self.line
        node_flags = dict(line.flags)
        for key, setting in self.settings.items():
            # Use a flag, which overrides the file. The file is left unchanged, because a rollback needs it.
            value = setting.value
            if key not in node_flags and isinstance(value, str) and self._new_value(value) != value:
                if not _SETTING_NAME.fullmatch(key):
                    raise HaError(
                        f"The node's evnode.yaml has the key {printable(key, 80)}, which is not a valid name for a "
                        "setting. Find out where it came from, and remove it. Nothing was changed."
                    )
                node_flags[key] = value
        node_flags.setdefault("signer.signer_path", str(self.settings["signer.signer_path"].value))
        # A relative path that leaves the old home would lead elsewhere from the new one.
        if self.stays or os.path.normpath(str(self.settings["db_path"].value)).startswith("../"):
            node_flags["db_path"] = self.store
        arguments = [line.subcommand or "start", f"--home={self._target.home}"]
        for key, value in node_flags.items():
            if key == flags.PASSPHRASE_FLAG:
                value = self._file(value)
            elif key == "signer.signer_path":
                value = self._signer_path(value)
            else:
                value = self._argument(value)
            arguments.append(f"{line.spellings.get(key, f'--evnode.{key}')}={value}")
        return [*arguments, *line.positional, *self._application()]

    def _signer_path(self, value: str) -> str:
        moved = self._path_in_new_home(self._absolute(value))
        if moved is None:
            raise HaError(
                f"The signing key in {self._absolute(value)} is outside the node's home {self._origin['home']}, and "
                "only the home can be moved. Nothing was changed."
            )
        return moved

    def _application(self) -> Iterator[str]:
        is_jwt = False
        for word in self.line.application:
            name, equals, value = word.partition("=")
            if is_jwt:
                yield self._file(word)
            elif name.lstrip("-") in flags.JWT_FLAGS and equals:
                yield f"{name}={self._file(value)}"
            elif word.startswith("-") and equals:
                yield f"{name}={self._argument(value)}"
            else:
                yield self._argument(word)
            is_jwt = not is_jwt and name.lstrip("-") in flags.JWT_FLAGS and not equals


def _start_dependencies(command: _Command) -> list[str]:
    """Return the units that have to start before the node."""
    client = [f"{component.unit}.service" for component in command.client.components] if command.client else []
    return [*(["docker.service"] if command.uses_docker else []), *client]


def _start_required_changes(facts: AdoptFacts) -> RequiredChanges:
    components = [each for each in (facts, facts.get("client")) if each]
    return RequiredChanges([network for each in components if (network := each.get("network"))])


def _client(
    facts: AdoptFacts, target: Target, application: Sequence[str], required: RequiredChanges, stays: str | None
) -> Client | None:
    """Return the unit that the execution client gets, if it runs in a container. Raises ClientStaysError."""
    client = facts.get("client")
    if not client:
        return None
    if stays:
        raise ClientStaysError(stays)
    rpc_port = urlsplit(flags.execution_url(application) or "").port or 0
    return plan_client(client, target.unit, required, rpc_port, hides_admin=target.hides_admin)


def _describe_staying_client(facts: AdoptFacts, reason: str) -> str:
    return (
        f"Leave the execution client in container {(facts['client'] or {})['name']}: {reason}. You then have to "
        "install an execution client on each new host: see docs/migrate/evm.md."
    )


def _unit_text(target: Target, command: _Command, arguments: Sequence[str | Variable], environment_file: str) -> str:
    store = os.path.join(target.home, command.store)
    return unit_writer.unit(
        {
            "Unit": [
                ("Description", "ev-node sequencer"),
                ("Wants", "network-online.target"),
                # Other containers, the execution client for example, stay where they are.
                ("After", Units(["network-online.target", *_start_dependencies(command)])),
                *([("RequiresMountsFor", Words([store]))] if command.stays else []),
                # Without its blocks, for example if their disk is not mounted, the node would start a new chain with
                # the same key. One of the two paths must have them: a member's block store is at the second.
                ("ConditionDirectoryNotEmpty", f"|{store}"),
                ("ConditionDirectoryNotEmpty", f"|{sibling_path(store)}"),
                ("StartLimitIntervalSec", "0"),
            ],
            "Service": [
                ("User", target.user),
                ("Group", target.user),
                ("WorkingDirectory", os.path.dirname(target.home)),
                *([("EnvironmentFile", environment_file)] if environment_file else []),
                ("ExecStart", Command([command.program, *arguments])),
                ("Restart", "always"),
                ("RestartSec", "2"),
                ("TimeoutStopSec", "60"),
                ("LimitNOFILE", "65536"),
            ],
            "Install": [("WantedBy", "multi-user.target")],
        },
        comments=["# The sequencer, as it ran before it was moved into this unit. Change it as you like."],
    )
