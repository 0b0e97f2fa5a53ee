# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the profile of a sequencer from what its host returned."""

from __future__ import annotations

import base64
import functools
import json
import os
import typing as t
from collections.abc import Iterator, Mapping

from ...module_utils._member.store import operator_path
from ...module_utils._node import flags
from ...module_utils._records.node import RaftState
from ...module_utils._records.store import build
from ...module_utils._system.errors import HaError
from ...module_utils._system.expansion import EXPANDABLE, is_expandable
from ...module_utils._system.host_port import port_number
from ...module_utils._system.paths import CONFIG_DIR
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Problem, Profile, SettingFacts
from ...module_utils._types.readings import NO_ANSWER, Probed, ProbeRequest, ProbeResult, Raw
from .._findings.finding import Rule
from .._findings.typed_command import typed_command
from .._run.module_results import SecretConfig
from .._run.running_nodes import instrumentation_ports
from . import effective as _effective
from . import node_yaml as _node_yaml
from .raft_log import TRAILING_LOGS
from .timings import HEARTBEAT, LEASE, NAMES, duration_ms, longest_lease_ms
from .unfit import BAD_FLAG, BAD_SETTING, YAML_BROKEN

# Time that a node gets to answer and to produce a block, because preflight may run right after its start.
_STARTUP_TIMEOUT_S = 5.0
_STALE_S, _STALE_BLOCKS = 10.0, 5
# Paths that the collection uses as root: the name in evnode_overrides, and the node's setting or flag.
_PATHS = {
    "signer_path": "signer.signer_path",
    "db_path": "db_path",
    "passphrase_file": flags.PASSPHRASE_FLAG,
    "jwt_file": flags.JWT_FLAGS[0],
}
# systemd's number for "infinity", in limits and in times.
_NO_LIMIT = (1 << 64) - 1


class ProfileBuilder:
    """Data read from a sequencer's host. ``request`` tells what to probe next, ``profile`` evaluates the results."""

    def __init__(self, raw: Raw, overrides: Mapping[str, str]) -> None:
        self.raw = raw
        self.overrides = overrides
        self.problems: list[Problem] = []
        self.arguments: list[str] = list(raw["arguments"])
        self.line = flags.parse(self.arguments)
        # Parsed without values from files that the service account can write.
        self.line_by_root = flags.parse(raw["arguments_by_root"])
        # False if the node's flags are invalid, or need variables that cannot be read.
        self.flags_known = True
        # False if the running node may have settings from an evnode.yaml that cannot be read here.
        self.yaml_known = raw.get("home") != "" and raw["yaml"].get("readable") is not False
        self.settings = self._settings()

    def add_problem(self, rule: Rule, finding: str, remedy: str = "", *, ends_with_restart: bool = False) -> None:
        problem: Problem = {"id": rule.id, "found": finding, "remedy": remedy or rule.remedy}
        if ends_with_restart:
            problem["ends_with_restart"] = True
        if problem not in self.problems:  # several checks read the same setting
            self.problems.append(problem)

    def knows(self, *keys: str) -> bool:
        """Return whether these settings are the node's, and not defaults that stand in for unreadable input."""
        return self.flags_known and (self.yaml_known or all(key in self.line.flags for key in keys))

    def _settings(self) -> dict[str, _effective.Setting]:
        file: dict[str, object] = {}
        source = self.raw["yaml"]
        if source["present"]:
            try:
                file = _node_yaml.flatten(_node_yaml.load(self.base))
            except _node_yaml.NodeYamlError as exc:
                self.add_problem(YAML_BROKEN, f"{source['content_path']}: {exc.consequence}: {exc.message}")
                self.yaml_known = False
        try:
            settings = _effective.effective(self.line.flags, file)
        except _effective.SettingError as exc:
            self.add_problem(BAD_FLAG, exc.message)
            self.flags_known = False
            settings = _effective.effective({}, file)
        started_with = self.raw["unit_settings"].get("db_path")
        if started_with and settings["db_path"].origin != "flag":
            settings["db_path"] = _effective.Setting(started_with, "environment")
        return settings

    @property
    def base(self) -> bytes:
        """The live evnode.yaml, empty if there is none."""
        return base64.b64decode(self.raw["yaml"].get("content") or "")

    @property
    def rpc_address(self) -> str:
        return self.overrides.get("rpc_address") or _effective.on_loopback(str(self.value("rpc.address")))

    @property
    def passphrase_file(self) -> str | None:
        return self._path("passphrase_file")

    @property
    def jwt_file(self) -> str | None:
        return self._path("jwt_file")

    @property
    def execution(self) -> dict[str, str | None] | None:
        """The execution client that the node drives, None for a chain without one."""
        return flags.execution_client(self.line.application)

    @property
    def signer_file(self) -> str | None:
        """The signer's key file, absolute; None for a signer that has no file."""
        if self.value("signer.signer_type") != "file":
            return None
        directory = self._path("signer_path")
        return os.path.join(directory.removesuffix("/signer.json"), "signer.json") if directory else None

    def request(self) -> ProbeRequest:
        process, account = self.raw["process"], self.raw["account"]
        return {
            "binary": self.raw["binary"],
            "signer_file": self.signer_file,
            "paths": {
                "passphrase_file": self.passphrase_file,
                "jwt_file": self.jwt_file,
                "signer": self.signer_file,
                "db_path": self._db_path(),
                "cometbft_key": self.cometbft_key,
                **{path: path for _optional, path in self.environment_files()},
            },
            "rpc_address": self.rpc_address if process else "",
            # A cluster member without a quorum never answers, so do not wait for it.
            "timeout_s": _STARTUP_TIMEOUT_S if self.is_alone else 0,
            "stale_s": self.stale_s(),
            "is_member": self.raw["mode"] == Mode.RAFT,
            # A joiner does the same work for each block, which takes long with an execution client.
            "unit": self.raw["unit"] if self.is_alone and self.execution and self.logs_blocks() else "",
            # If the node runs as another account, that one may have replaced the binary, so the unit's must not run it.
            "settings": process is not None and process["uid"] == account["uid"] and self.is_alone and self.is_node,
            "user": account["user"],
            "uid": account["uid"],
            "gid": account["gid"],
            "groups": account["groups"],
        }

    def with_files(self, result: ProbeResult | None) -> Probed:
        return t.cast("Probed", {**self.raw["files"], **(result or {})})

    def profile(self, result: ProbeResult | None) -> Profile:
        """Return the profile with secrets masked. ``result`` is the result of the probe, None if there was none."""
        raw, properties, account = self.raw, self.raw["properties"], self.raw["account"]
        home, unit_settings, stop_us = raw["home"], raw["unit_settings"], properties["TimeoutStopUSec"]
        probed = self.with_files(result)
        genesis, node, signer = probed["genesis"], probed.get("node", NO_ANSWER), probed.get("signer")
        # A member that has lost this record is finalized again, and keeps a restart delay until then.
        lost = RaftState(False, 0.0, bool(self._raft_yaml), TRAILING_LOGS)
        state = build(RaftState, fields) if (fields := raw.get("raft_state")) else lost
        return {
            "unit": raw["unit"],
            "active_state": properties["ActiveState"],
            "enabled": properties["UnitFileState"] in ("enabled", "enabled-runtime"),
            "user": account["user"],
            "group": account["group"],
            "working_directory": raw["working_directory"],
            "wrapper": raw["wrapper"]["command"] if raw["wrapper"] else None,
            "wrapper_variables": raw["wrapper"]["variables"] if raw["wrapper"] else [],
            "environment": flags.mask_environment(unit_settings["environment"]),
            "environment_files": unit_settings["environment_files"],
            "member_environment_files": self._member_environment_files(),
            "limit_nofile": "infinity" if properties["LimitNOFILE"] == _NO_LIMIT else str(properties["LimitNOFILE"]),
            "timeout_stop_s": None if stop_us == _NO_LIMIT else stop_us / 1e6,
            "after": unit_settings["after"],
            "binary": raw["binary"],
            "binary_sha256": probed.get("binary_sha256"),
            "can_poll_da": bool(probed.get("binary_can_poll")),
            "home": home,
            "yaml_path": raw["yaml"]["path"],
            "genesis_path": os.path.join(home, "config", "genesis.json"),
            "genesis_sha256": genesis["sha256"] if genesis else None,
            "db_path": self._db_path(),
            "chain_id": (genesis["chain_id"] if genesis else None) or node["chain_id"],
            "proposer_address": proposer_of(probed),
            "da_start_height": genesis["da_start_height"] if genesis else None,
            "signer": {
                "type": str(self.value("signer.signer_type")),
                "path": self.signer_file,
                "address": signer["address"] if signer else None,
                "kms": self._kms(),
            },
            "passphrase_file": self.passphrase_file,
            "jwt_file": self.jwt_file,
            "execution": self.execution,
            "application_flags": flags.mask_arguments(self.line.application),
            "effective": self._shown_settings(),
            "ports": self._ports(),
            "rpc_address": self.rpc_address,
            "peer_id": probed.get("peer_id"),
            "block_time_s": self.seconds("node.block_time"),
            "longest_interval_s": self._longest_interval_s,
            "start_s": unit_settings["start_s"],
            "client_ports": self._client_ports(),
            "logs_blocks": self.logs_blocks(),
            "da_block_time_s": self.seconds("da.block_time"),
            "scrape_interval_s": self.seconds("node.scrape_interval"),
            "namespaces": node["namespaces"] or {"header": None, "data": None},
            "node": {
                "height": node["height"],
                "hash": node["hash"],
                "age_s": node["age_s"],
                "interval_s": node["interval_s"],
                "work_s": node["work_s"],
                "block_bytes": node["block_bytes"],
                "pruned_height": node["pruned_height"],
                "leads": node["leads"],
                "reason": node["reason"],
            },
            "mode": raw["mode"],
            "provisioned": raw["provisioned"],
            "node_id": self._member_settings.get("raft.node_id"),
            "membership": self._membership(),
            "final": state.finalized and raw["can_follow"],
            "lease_ms": self._lease_ms(),
            "heartbeat_ms": self._member_ms(HEARTBEAT),
            "raft_timings": {name: self._member_settings.get(f"raft.{name}", "") for name in NAMES},
            "has_restart_delay": state.has_restart_delay,
            "p2p_peers": list(filter(None, self._member_settings.get("p2p.peers", "").split(","))),
            "round_trip_ms": state.max_rtt_ms,
            "default_trailing_logs": state.default_trailing_logs,
            "cluster": raw["cluster"],
            "handed_over": raw["handed_over"],
            **raw["standing"],
            "restart": raw["restart"],
            "settings_known": self.yaml_known and self.flags_known,
            "problems": self.problems,
        }

    @property
    def _raft_yaml(self) -> bytes:
        """The evnode.yaml with which this host runs as a cluster member, empty if it is none."""
        return base64.b64decode(self.raw.get("raft_yaml") or "")

    @functools.cached_property
    def _member_settings(self) -> dict[str, str]:
        """The settings with which this host runs as a cluster member, empty if it is none."""
        try:
            document = _node_yaml.load(self._raft_yaml.decode("utf-8", "replace"))
        except _node_yaml.NodeYamlError:
            return {}
        return {key: str(value) for key, value in _node_yaml.flatten(document).items()}

    def _member_ms(self, timing: str) -> float:
        """Return a Raft timing of this member in milliseconds, 0 if its file has none."""
        try:
            return duration_ms(self._member_settings.get(f"raft.{timing}", "0"))
        except HaError:
            return 0.0

    def _lease_ms(self) -> float:
        """Return the longest leader lease with which the node of this member may run."""
        is_older = bool(self.raw["restart"]) and self.raw["properties"]["ActiveState"] == "active"
        return longest_lease_ms(self._member_ms(HEARTBEAT), self._member_ms(LEASE), is_older=is_older)

    def _membership(self) -> dict[str, str]:
        """Return the Raft address of each member of this host's cluster by node id, empty if it is in none.

        The rest of the profile comes from the files used before the cutover, which list no members.
        """
        return _effective.raft_members(self._member_settings)

    def environment_files(self) -> list[tuple[bool, str]]:
        """Return for each EnvironmentFile= whether it may be missing, and its path."""
        listed = self.raw["unit_settings"]["environment_files"]
        return [(item.startswith("-"), item.removeprefix("-")) for item in listed]

    def _member_environment_files(self) -> list[str]:
        """Return the paths of the environment files on joiners, where the service account cannot replace them.

        systemd reads these files as root, and would follow a symbolic link that the account has created.
        """
        unit_settings, directory = self.raw["unit_settings"], f"{CONFIG_DIR}/{self.raw['unit']}/environment"
        moved = {file["path"] for file in unit_settings["exposed_files"] if file["exposed_path"] != file["path"]}
        return [
            ("-" if optional else "") + (f"{directory}/{path[1:].replace('/', '-')}" if path in moved else path)
            for optional, path in self.environment_files()
        ]

    def _kms(self) -> dict[str, str] | None:
        """Return the settings that identify the signer's key in a KMS, None for another signer."""
        if str(self.value("signer.signer_type")) != "kms":
            return None

        def setting_text(key: str) -> str:
            setting = self.settings.get(f"signer.kms.{key}")
            return str(setting.value or "") if setting else ""

        provider = setting_text("provider")
        options = {
            "aws": {"key": "key_id", "region": "region", "profile": "profile"},
            "gcp": {"key": "key_name", "credentials_file": "credentials_file"},
        }.get(provider, {})
        return {
            "provider": provider,
            **{option: setting_text(f"{provider}.{name}") for option, name in options.items()},
        }

    def secret_config(self) -> SecretConfig:
        """Return the node's configuration with its secrets, for tasks with ``no_log`` only."""
        for finding, remedy in self.refused_paths():
            # Members get these values in files of root, which later runs trust.
            raise HaError(f"{finding}; {remedy}")
        if not self.raw["home"]:
            raise HaError(
                f"the home of {self.raw['unit']}.service is unknown: its command line has no --home, and "
                f"{self.raw['home_error']}. Run {typed_command('preflight')} for the remedy"
            )
        if self.unconfirmed_binary:
            finding, remedy = self.unconfirmed_binary
            raise HaError(f"{self.raw['unit']}.service {finding}; {remedy}")
        return {
            "working_directory": self.raw["working_directory"] if self._is_directory_exposed else None,
            "base": self.raw["yaml"].get("content") or "",
            "arguments": base64.b64encode(json.dumps(self.arguments).encode()).decode(),
            "environment": self.raw["unit_settings"]["environment"],
        }

    def value(self, key: str) -> object:
        return self.settings[key].value

    def _absolute(self, path: str) -> str:
        return os.path.normpath(os.path.join(self.raw["working_directory"], path))

    @property
    def _is_directory_exposed(self) -> bool:
        """Whether the working directory comes from the running process, so that the service account can choose it."""
        wrapper = self.raw["wrapper"]
        return wrapper is not None and not wrapper["directory_by_root"]

    def _source_of(self, path: str, source: str) -> str:
        return "working directory" if self._is_directory_exposed and not os.path.isabs(path) else source

    def named_path(self, name: str) -> tuple[str | None, str]:
        """Return a path that the node uses, and its source.

        The source is ``root`` for a path that root has set. It is ``evnode.yaml`` or ``environment`` (an environment
        file of the unit) for one from a file that the service account can write, and ``working directory`` for a
        relative path below a start script.
        """
        override, home = self.overrides.get(name), self.raw["home"]
        if override and name != "db_path":
            return self._absolute(override), self._source_of(override, "root")
        lines = (self.line, self.line_by_root)
        if name == "jwt_file":
            named_paths = [flags.application_value(line.application, flags.JWT_FLAGS) for line in lines]
        else:
            named_paths = [line.flags.get(_PATHS[name]) for line in lines]
        source = "root" if named_paths[0] == named_paths[1] else "environment"
        if named_paths[0] is None and name in ("signer_path", "db_path"):
            setting, declared = self.settings[_PATHS[name]], self.raw["unit_settings"]
            named_paths[0] = str(setting.value or "")
            if setting.origin == "yaml" and not self.raw["yaml"].get("by_root"):
                source = "evnode.yaml"
            elif setting.origin == "environment" and declared["db_path"] != declared["db_path_by_root"]:
                source = "environment"
        if named_paths[0] is None:
            return None, source
        if name != "db_path" and (name != "signer_path" or self.value("signer.signer_type") == "file"):
            source = self._source_of(named_paths[0], source)
        start = home if name == "db_path" else self.raw["working_directory"]
        path = os.path.normpath(os.path.join(start, named_paths[0]))
        # evnode_overrides cannot move the store. A db_path there only confirms the one that the node uses.
        return path, "root" if override and path == os.path.normpath(override) else source

    def _path(self, name: str) -> str | None:
        """Return a path that the node uses; None for one outside its home that only the service account has set.

        The collection uses these paths as root on every member.
        """
        path, source = self.named_path(name)
        home = self.raw["home"]
        is_in_home = home and f"{path}/".startswith(f"{home}/") and not self._expands(path)
        return path if source == "root" or is_in_home else None

    def _expands(self, path: str | None) -> bool:
        """Return whether Ansible would expand a path, apart from a home directory that root has chosen."""
        if not path or not is_expandable(path):
            return False
        homes = (self.overrides.get("home"), self.line_by_root.home, self.raw["account"]["home"])
        return all(is_expandable(path.removeprefix(home or "")) for home in homes)

    def refused_paths(self) -> Iterator[tuple[str, str]]:
        """Yield finding and remedy for each path that ``_path`` refuses."""
        raw, user = self.raw, self.raw["account"]["user"]
        refused = {name: self.named_path(name) for name in _PATHS if self._path(name) is None}
        where, unit = f"outside {raw['home']}", f"{raw['unit']}.service"
        if raw["exposed_home"]:
            source = self._source_of(self.line.home or "", "environment")
            refused, where = {"home": (raw["exposed_home"], source)}, f"outside the home of {user}"
        elif self._expands(raw["home"]):
            refused = {"home": (raw["home"], "environment")}
        for name, (path, source) in refused.items():
            if path is None:
                continue
            if self._expands(path):
                yield f"{name} contains {EXPANDABLE}, and {user} can set it", "use a path without these characters"
                continue
            confirm = f"if this path is correct, add {name}: {path} to evnode_overrides. The node needs no restart"
            if source == "working directory":
                finding = f"{name} is a relative path that resolves to {path}, {where}"
                yield f"{finding}, and {user} can choose the working directory below the start script", confirm
                continue
            if source == "evnode.yaml":
                yield f"{raw['yaml']['path']} sets {name} to {path}, {where}, and is writable by {user}", confirm
                continue
            if not raw["unit_settings"]["exposed_files"]:
                yield f"only the running node's command line has {name} {path}, {where}, and {user} can set it", confirm
            for file in raw["unit_settings"]["exposed_files"]:
                is_file = file["exposed_path"] == file["path"]
                yield (
                    f"EnvironmentFile= of {unit} sets {name} to {path}, {where}, and {file['reason']}",
                    f"run {file['remedy']}. The node needs no restart" if is_file else confirm,
                )

    @property
    def unconfirmed_binary(self) -> tuple[str, str] | None:
        """Finding and remedy if only the running process names the binary, which root installs on members."""
        wrapper, binary = self.raw["wrapper"], self.raw["binary"]
        if not wrapper or wrapper["binary_by_root"] or self.overrides.get("binary"):
            return None
        return (
            f"starts {binary}, a path that {self.raw['account']['user']} may have chosen",
            f"if this path is correct, add binary: {binary} to evnode_overrides. The node needs no restart",
        )

    @property
    def is_node(self) -> bool:
        return self.runs_node and self.line.subcommand in flags.SUBCOMMANDS

    @property
    def runs_node(self) -> bool:
        """Whether the unit's process is a node, or one runs below it. True for a unit that is stopped."""
        return not self.raw.get("process") or bool(self.raw["runs_node"])

    @property
    def is_alone(self) -> bool:
        """Whether this node is, or should be, a single sequencer."""
        return self.raw["mode"] in (Mode.UNMANAGED, Mode.SINGLE)

    @property
    def _longest_interval_s(self) -> float:
        """The longest time between two blocks of a healthy node. In lazy mode it waits for transactions."""
        return self.seconds("node.lazy_block_interval" if self.is_on("node.lazy_mode") else "node.block_time") or 0

    def stale_s(self) -> float:
        """Return the age in seconds from which the newest block counts as stale."""
        return max(_STALE_S, _STALE_BLOCKS * self._longest_interval_s)

    def logs_blocks(self) -> bool:
        """Return whether the node logs its blocks to the journal. If not, a handover has to start the node again."""
        level = self.settings.get("log.level")
        properties = self.raw["properties"]
        error = properties["StandardError"]
        output = properties["StandardOutput"] if error == "inherit" else error
        return output.startswith("journal") and str(level.value if level else "info") in ("debug", "info")

    def _client_ports(self) -> list[int]:
        """Return the ports on which the node's application accepts transactions from other hosts.

        These are the open ports of its process, without those of ev-node. The list is empty with an execution client,
        which accepts transactions itself and keeps them while the node is stopped.
        """
        if self.execution:
            return []
        node_ports = {port for port in self._ports().values() if port is not None}
        node_ports |= instrumentation_ports(self._shown_settings())
        node_ports |= {port_number(address) for address in self._membership().values()}
        process = self.raw["process"]
        return [port for port in process["open_ports"] if port not in node_ports] if process else []

    def _db_path(self) -> str:
        home = self.raw["home"]
        return operator_path(self._path("db_path") or os.path.join(home, str(_effective.DEFAULTS["db_path"])))

    def seconds(self, key: str) -> float | None:
        try:
            return _effective.seconds(self.value(key), key)
        except _effective.SettingError as exc:
            self.add_problem(BAD_SETTING, exc.message, "correct the setting")
            return None

    def _ports(self) -> dict[str, int | None]:
        keys = {"p2p": "p2p.listen_address", "rpc": "rpc.address", "raft": "raft.raft_addr"}
        return {name: self.port(key) for name, key in keys.items()}

    def port(self, key: str) -> int | None:
        """Return the port of an address setting; None if the setting is empty, invalid or unknown."""
        address = str(self.value(key) or "") if self.knows(key) else ""
        try:
            return _effective.port_of(address, key) if address else None
        except _effective.SettingError as exc:
            self.add_problem(BAD_SETTING, exc.message, "correct the setting")
            return None

    def _shown_settings(self) -> dict[str, SettingFacts]:
        values = flags.mask_settings({key: setting.value for key, setting in self.settings.items()})
        return {key: {"value": values[key], "origin": self.settings[key].origin} for key in sorted(values)}

    @property
    def cometbft_key(self) -> str:
        return os.path.join(self.raw["home"] or "/", "config", "priv_validator_key.json")

    def is_on(self, key: str) -> bool:
        try:
            return _effective.is_on(self.settings, key)
        except _effective.SettingError as exc:
            self.add_problem(BAD_SETTING, exc.message, "correct the setting")
            return False


def proposer_of(probed: Probed) -> str | None:
    """Return the address that has to sign the next block."""
    genesis = probed["genesis"]
    return probed.get("node", NO_ANSWER)["next_proposer"] or (genesis["proposer_address"] if genesis else None)
