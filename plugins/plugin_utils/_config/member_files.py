# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build a member's command line and evnode.yaml for each mode.

The operator's settings are kept. Only those that differ between members, or that select the mode, are replaced.
"""

from __future__ import annotations

import base64
import dataclasses
import ipaddress
import json
import math
import posixpath
import re
import typing as t
from collections.abc import Mapping, Sequence

from ...module_utils._member.mode import MODES
from ...module_utils._member.store import member_path
from ...module_utils._node import flags
from ...module_utils._node.assumptions import RAFT_SETTINGS
from ...module_utils._node.da_polling import with_polling
from ...module_utils._node.host_address import (
    contains_address,
    is_wildcard,
    replace_address,
    rewrite_for_host,
    wildcard_for,
)
from ...module_utils._node.raft_timeouts import FIRST_ELECTION_TIMEOUT_S, LEASE_S, MAX_FIRST_ELECTION_S
from ...module_utils._records.node import RaftState
from ...module_utils._system import unit_file
from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import join_address
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from .._run.chain import MemberFacts
from . import effective as _effective
from . import node_yaml as _node_yaml
from . import timings as _timings
from .raft_log import TRAILING_LOGS, retention
from .snapshot import LISTENERS
from .unfit import unfit

T = t.TypeVar("T")

# Heartbeat and election timeout of the other members at the first start, so that the sequencer wins the election.
FIRST_ELECTION_TIMEOUT = f"{FIRST_ELECTION_TIMEOUT_S}s"
# Settings that evnode_config_overrides cannot set because the collection does, with the remedy for each.
_MANAGED_SETTINGS = {
    "db_path": "remove it: every member uses the same data directory as the sequencer",
    "node.aggregator": "remove it: the collection manages this setting",
    "raft.enable": "remove it: the collection manages this setting",
    "raft.node_id": "set evnode_node_id",
    "raft.peers": "remove it: the members are taken from the inventory",
    "raft.raft_addr": "set evnode_address and evnode_raft_port",
    "signer.signer_path": "set signer_path in evnode_overrides",
}
NODE_ID = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*\Z")
# Settings that the node refuses beside others on a command line, or that are not settings of the file.
_FILE_ONLY = frozenset({"clear_cache", "node.catchup_timeout", "node.light"})


class Member(t.NamedTuple):
    name: str
    node_id: str
    address: str
    peer_id: str
    sequencer: bool


@dataclasses.dataclass(frozen=True)
class Request:
    """Input for the files of a member, which ``file_set`` collects."""

    profile: Profile
    base: bytes
    arguments: Sequence[str]
    member: str
    members: Sequence[Member]
    raft_port: int
    raft_dir: str
    round_trip_ms: float
    stage: str = "first"
    leases_ms: Mapping[str, float] = dataclasses.field(default_factory=dict)
    """The longest leader lease with which the node of each member may run: it was started with an earlier file."""
    heartbeat_ms: float = math.inf
    """The shortest heartbeat timeout with which any node may run."""
    kept_timings: _timings.KeptTimings | None = None
    default_trailing_logs: int = TRAILING_LOGS
    extra_peers: Sequence[str] = ()
    overrides: Mapping[str, object] = dataclasses.field(default_factory=dict)
    vaulted: Sequence[str] = ()
    """The keys with a value from Ansible Vault."""
    application_flags: Sequence[str] | None = None
    origin_address: str | None = None
    """The address of the host that ``base`` and ``arguments`` were written for, by default the sequencer's."""
    polls_da: bool = False


class ModeFiles(t.NamedTuple):
    """The files of a mode. ``restart_delay_s``: for how long the unit waits before it starts the node again."""

    arguments: list[str]
    yaml: bytes
    restart_delay_s: int = 0
    raft_state: RaftState | None = None


def has_long_timeouts(request: Request) -> bool:
    """Return whether the lease of a running node, and not the round trip, sets how long followers wait for a leader."""
    if request.kept_timings:
        return request.kept_timings.has_restart_delay
    heartbeat = _timings.timings(request.round_trip_ms, request.overrides)[_timings.HEARTBEAT]
    return request.stage == "final" and max(request.leases_ms.values(), default=0) > _timings.duration_ms(heartbeat)


def has_interim_timeouts(request: Request) -> bool:
    """Return whether the timeouts change once more, after all nodes have restarted."""
    lease = _timings.duration_ms(_timings.timings(request.round_trip_ms, request.overrides)[_timings.LEASE])
    return has_long_timeouts(request) or lease > request.heartbeat_ms


def read_arguments(encoded: str) -> list[str]:
    """Return every argument after the binary, from the material of sequencer_info. Raises HaError."""
    try:
        return [str(word) for word in json.loads(base64.b64decode(encoded, validate=True))]
    except (ValueError, TypeError) as exc:
        raise HaError("arguments is not what sequencer_info returned; pass material.arguments as it is") from exc


def members_from(items: Sequence[MemberFacts]) -> list[Member]:
    """Check the members and return them. Raises HaError for the first problem."""
    members = []
    for item in items:
        missing = [key for key in ("name", "node_id", "address", "peer_id") if not item.get(key)]
        if missing:
            raise HaError(
                f"members: {item.get('name') or item} has no {', '.join(missing)}; run the peer_ids stage first"
            )
        members.append(
            Member(
                str(item["name"]),
                str(item["node_id"]),
                _address(item["address"], str(item["name"])),
                str(item["peer_id"]),
                bool(item.get("sequencer")),
            )
        )
    for what in ("node_id", "address", "peer_id"):
        seen: dict[str, str] = {}
        for member in members:
            value = str(getattr(member, what))
            if value in seen:
                raise HaError(f"{member.name} and {seen[value]} have the same {what} {value}; it must be unique")
            seen[value] = member.name
    for member in members:
        if not NODE_ID.match(member.node_id):
            raise HaError(
                f"{member.name}: node_id {member.node_id!r} may only contain letters, digits, '.', '-' and '_'"
            )
    if sum(member.sequencer for member in members) != 1:
        raise HaError("members: exactly one must be the sequencer; check the group evnode_sequencer")
    return members


def _address(address: object, name: str) -> str:
    text = str(address).strip("[]")
    problem = address_problem(text)
    if problem:
        raise HaError(f"{name}: the member needs a private IP address, but its address is {problem}")
    return str(ipaddress.ip_address(text))


def address_problem(address: str) -> str | None:
    """Return why a Raft member cannot use this address, None if it can."""
    try:
        parsed = ipaddress.ip_address(address)
        parsed = getattr(parsed, "ipv4_mapped", None) or parsed
    except ValueError:
        return f"'{address}', which is not an IP address (a host name may resolve to loopback on its own host)"
    if parsed.is_unspecified:
        return f"{address}, on which a Raft member refuses to start"
    if parsed.is_loopback:
        return f"{address}, which no other member can reach"
    if parsed.is_multicast or (parsed.version == 6 and parsed.is_link_local):
        return f"{address}, which is a multicast or link-local address"
    return None


def multiaddr(member: Member, listen_address: str) -> str:
    """Return the multiaddr at which other nodes dial a member, with transport and port of ``listen_address``."""
    return f"{at_address(member.address, listen_address)}/p2p/{member.peer_id}"


def at_address(address: str, listen_address: str) -> str:
    """Return ``listen_address`` with this IP address in it."""
    parts = listen_address.rstrip("/").split("/")
    parts[1:3] = ["ip6" if ":" in address else "ip4", address]
    return "/".join(parts)


def override_problems(overrides: Mapping[str, object]) -> dict[str, str]:
    """Return a remedy for each key of evnode_config_overrides that would have no effect."""
    remedies = {}
    for key, value in overrides.items():
        if isinstance(value, dict):
            remedies[key] = f"use full dotted keys, such as {key}.{next(iter(value), 'key')}"
        elif key != key.lower():
            remedies[key] = "write it in lower case"
        elif key in _MANAGED_SETTINGS:
            remedies[key] = _MANAGED_SETTINGS[key]
        elif key.startswith("raft.") and key not in RAFT_SETTINGS:
            remedies[key] = (
                f"there is no such setting; valid keys are {', '.join(sorted(RAFT_SETTINGS - set(_MANAGED_SETTINGS)))}"
            )
    return remedies


def build(request: Request, modes: Sequence[str] = MODES) -> dict[str, ModeFiles]:
    """Return the files of each requested mode. Raises HaError, which names the invalid setting.

    The mode ``single`` is for a host with the collection's unit. For the operator's own unit, see ``desired``.
    """
    builder = _Builder(request)
    mode_files = {}
    for mode in modes:
        if mode == Mode.SINGLE:
            mode_files[mode] = ModeFiles(builder.single_arguments(), builder.yaml(builder.single_settings(), mode))
        elif mode == Mode.FOLLOWER:
            mode_files[mode] = ModeFiles(builder.follower_arguments(), builder.yaml(builder.follower_settings(), mode))
        else:
            text = builder.yaml(builder.raft_settings(), mode)
            mode_files[mode] = ModeFiles(
                builder.raft_arguments(), text, builder.restart_delay_s(), builder.raft_state()
            )
    return mode_files


class _Builder:
    def __init__(self, request: Request) -> None:
        self.request = request
        self.line = flags.parse(request.arguments)
        try:
            document = _node_yaml.load(request.base)
        except _node_yaml.NodeYamlError as exc:
            raise HaError(
                f"{request.profile.get('yaml_path')} on the sequencer cannot be used: {exc.message}; "
                f"{exc.consequence}, so correct it first"
            ) from exc
        self.members = list(request.members)
        self.me = self._member(request.member)
        self.origin = request.origin_address or next(member.address for member in self.members if member.sequencer)
        for key, remedy in override_problems(request.overrides).items():
            raise HaError(f"{key} in evnode_config_overrides would have no effect; {remedy}")
        settings = {**_effective.file_settings(self.line.flags), **request.overrides}
        self.document = _node_yaml.with_settings(document, settings)
        self.settings = _effective.effective({}, _node_yaml.flatten(self.document))
        self.listen = str(self._value("p2p.listen_address"))
        _effective.port_of(self.listen, "p2p.listen_address")
        if not re.match(r"/(ip4|ip6)/[^/]+/(tcp|udp)/[0-9]+", self.listen):
            raise HaError(f"p2p.listen_address {self.listen!r} must be an address such as /ip4/0.0.0.0/tcp/7676")
        for _rule, finding, remedy, _restarts in unfit(
            self.settings, (request.profile.get("namespaces") or {}).get("header")
        ):
            raise HaError(f"{finding}; {remedy}")

    def _member(self, name: str) -> Member:
        for member in self.members:
            if member.name == name:
                return member
        raise HaError(f"{name} is not among the members; check the inventory")

    def _value(self, key: str) -> object:
        return self.settings[key].value

    # --- command lines -----------------------------------------------------------------------------------------------

    def _start(self, settings: Mapping[str, object]) -> list[str]:
        """Return the beginning of a command line with these settings, and with those of the operator's command line.

        Flags win over evnode.yaml. So this member keeps its role even if another tool overwrites that file. Secrets
        and vaulted values stay in the file, because every account of the host can read a command line.
        """
        shown = {
            key: value
            for key, value in {**self._operator_flags(), **settings}.items()
            if key not in {*_FILE_ONLY, *self.request.vaulted}
            and value is not None
            and not flags.holds_secret(key, value)
        }
        arguments = [f"--evnode.{key}={_as_flag(value)}" for key, value in shown.items()]
        return [self.line.subcommand or "start", "--home", str(self.request.profile["home"]), *arguments]

    def _operator_flags(self) -> dict[str, object]:
        return {key: self.settings[key].value for key in _effective.file_settings(self.line.flags)}

    def _application(self) -> list[str]:
        """Return the application's flags: those that the operator chose for this member, or the sequencer's."""
        if self.request.application_flags is not None:
            return list(self.request.application_flags)
        return list(rewrite_for_host(self.line.application, self.origin, self.me.address))

    def _signer_flags(self) -> list[str]:
        path = self.request.profile.get("passphrase_file") or self.line.flags.get(flags.PASSPHRASE_FLAG)
        return [f"--evnode.{flags.PASSPHRASE_FLAG}={path}"] if path else []

    def follower_arguments(self) -> list[str]:
        return [*self._start(self.follower_settings()), *self._application()]

    def single_arguments(self) -> list[str]:
        return [*self._start(self.single_settings()), *self._signer_flags(), *self._application()]

    def raft_arguments(self) -> list[str]:
        return [*self._start(self.raft_settings()), *self._signer_flags(), *self._application()]

    # --- files -------------------------------------------------------------------------------------------------------

    def yaml(self, settings: Mapping[str, object], mode: str) -> bytes:
        head = (
            f"# Written by evnode.sequencer_ha for {self.me.name}, mode {mode}, from the sequencer's evnode.yaml.\n"
            "# Changes here are overwritten. Set evnode_config_overrides in the inventory instead.\n"
        )
        return (head + _node_yaml.dump(_node_yaml.with_settings(self.document, settings))).encode("utf-8")

    def raft_state(self) -> RaftState:
        max_rtt_ms = float(f"{max(self.request.round_trip_ms, _timings.MIN_RTT_MS):g}")
        return RaftState(
            self.request.stage == "final", max_rtt_ms, self.restart_delay_s() > 0, self.request.default_trailing_logs
        )

    def restart_delay_s(self) -> int:
        """Return how long the node of the first leader stays down, until the others have elected another one.

        They wait long for it until ``finalize``, and then for its lease until a run finds its node started again.
        """
        if not self.me.sequencer or not (self.request.stage == "first" or has_long_timeouts(self.request)):
            return 0
        election = _timings.timings(self.request.round_trip_ms, self.request.overrides)[_timings.ELECTION]
        longest_ms = max([*self.request.leases_ms.values(), _timings.duration_ms(election)])
        is_short = self.request.stage == "final" and longest_ms <= LEASE_S * 1000
        return 5 * LEASE_S if is_short else MAX_FIRST_ELECTION_S

    def follower_settings(self) -> dict[str, object]:
        return {
            **self._host_settings(),
            **self._polling_settings(),
            "node.aggregator": False,
            # ev-node accepts a catch-up timeout on a sequencer only.
            "node.catchup_timeout": "0s",
            "raft.enable": False,
            "db_path": member_path(self.request.profile["db_path"]),
            "p2p.peers": self._peers([multiaddr(member, self.listen) for member in self._block_sources()]),
        }

    def single_settings(self) -> dict[str, object]:
        """Return the settings of a former joiner that becomes the single sequencer."""
        other_addresses = [multiaddr(member, self.listen) for member in self.members if member is not self.me]
        return {
            **self._host_settings(),
            "node.aggregator": True,
            "raft.enable": False,
            "db_path": self.request.profile["db_path"],
            "p2p.peers": self._peers(other_addresses),
        }

    def _block_sources(self) -> list[Member]:
        """Return the members that a full node fetches blocks from. In the first sync only the sequencer has them."""
        other_members = [member for member in self.members if member is not self.me]
        return (
            other_members if self.request.stage == "final" else [member for member in other_members if member.sequencer]
        )

    def raft_settings(self) -> dict[str, object]:
        request = self.request
        first = request.stage == "first"
        timings = _timings.timings(request.round_trip_ms, request.overrides)
        if first and self.me.sequencer:
            timings = _timings.at_least(timings, _timings.FIRST_LEASE_MS, _timings.OF_LEADER)
        elif first:
            timings.update(heartbeat_timeout=FIRST_ELECTION_TIMEOUT, election_timeout=FIRST_ELECTION_TIMEOUT)
        elif request.kept_timings:
            timings = dict(request.kept_timings.durations)
        else:
            timings = _timings.beside_running_nodes(
                timings, max(request.leases_ms.values(), default=0), request.heartbeat_ms
            )
        other_members = [member for member in self.members if member is not self.me]
        other_addresses = [multiaddr(member, self.listen) for member in other_members]
        return {
            **self._host_settings(),
            **self._polling_settings(),
            "node.aggregator": True,
            "raft.enable": True,
            "db_path": member_path(self.request.profile["db_path"]),
            "raft.node_id": self.me.node_id,
            "raft.raft_addr": join_address(self.me.address, request.raft_port),
            "raft.raft_dir": request.raft_dir,
            "raft.peers": ",".join(
                f"{member.node_id}@{join_address(member.address, request.raft_port)}" for member in other_members
            ),
            "raft.send_timeout": timings["send_timeout"],
            "raft.heartbeat_timeout": timings["heartbeat_timeout"],
            "raft.leader_lease_timeout": timings["leader_lease_timeout"],
            "raft.election_timeout": timings["election_timeout"],
            **{
                key: request.overrides.get(key, value)
                for key, value in retention(request.default_trailing_logs).items()
            },
            "p2p.peers": self._serving_joiner(other_members)
            if first and self.me.sequencer
            else self._peers(other_addresses),
        }

    def _serving_joiner(self, joiners: Sequence[Member]) -> str:
        """Return the address of the joiner that serves the last block to the first leader.

        It is the joiner with the highest node id, which runs as a full node for a little longer; the handover selects
        it by the same rule. More peers would delay the first block by a second if the leader asked one that has just
        started as a member.
        """
        return multiaddr(max(joiners, key=lambda member: member.node_id), self.listen)

    def _host_settings(self) -> dict[str, object]:
        """Return the settings that hold an address or path of the sequencer's host, adapted to this member."""
        host_settings: dict[str, object] = {"p2p.listen_address": self._listen_address()}
        for key in LISTENERS:
            setting = self.settings.get(key)
            if setting is not None and contains_address(str(setting.value), self.origin):
                host_settings[key] = replace_address(str(setting.value), self.origin, self.me.address)
        if str(self._value("signer.signer_type")) == "file":
            path = (self.request.profile.get("signer") or {}).get("path")
            if path:
                # Absolute, because ev-node resolves a relative path from its working directory.
                host_settings["signer.signer_path"] = posixpath.dirname(str(path))
        return host_settings

    def _polling_settings(self) -> dict[str, object]:
        """The user name in the address also keeps it off the command line."""
        return {"da.address": with_polling(str(self._value("da.address")))} if self.request.polls_da else {}

    def _listen_address(self) -> str:
        if is_wildcard(self.listen.split("/")[2]):
            # ev-node has one listener, which serves one IP version.
            return at_address(wildcard_for(self.me.address), self.listen)
        if "p2p.listen_address" in self.request.overrides:
            return self.listen
        # This is the sequencer's own address, or loopback, at which other members cannot dial this one.
        return at_address(self.me.address, self.listen)

    def _peers(self, member_addresses: Sequence[str]) -> str:
        """Return the members, the operator's full nodes and the peers configured so far, each once."""
        member_peer_ids = {member.peer_id for member in self.members}
        configured = [
            peer
            for peer in self._clean(str(self._value("p2p.peers") or "").split(","))
            if _peer_id(peer) not in member_peer_ids
        ]
        # ev-node does not trim this list, and skips a peer with a blank in it.
        return ",".join(dict.fromkeys([*member_addresses, *self._clean(self.request.extra_peers), *configured]))

    @staticmethod
    def _clean(peers: Sequence[str]) -> list[str]:
        return [cleaned for cleaned in ("".join(str(peer).split()) for peer in peers) if cleaned]


def _as_flag(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else _effective.text_of(value)


def _peer_id(peer: str) -> str:
    return peer.rstrip("/").rpartition("/")[2]


class Hide(t.Protocol):
    """Masks secret texts in plain data."""

    def __call__(self, data: T) -> T: ...


def _unchanged(data: T) -> T:
    return data


def redacted(text: str, hide: Hide = _unchanged) -> str:
    """Return an evnode.yaml or args.env without secrets, for a diff.

    ``hide`` masks values that only the inventory marks as secret.
    """
    if text.strip().isdigit():
        return text  # the restart delay
    if text.startswith(f"{unit_file.ARGUMENTS_VARIABLE}="):
        try:
            shown = flags.mask_arguments(hide(unit_file.read_arguments_file(text)))
        except HaError:
            return "(an arguments file that cannot be read)\n"
        names = unit_file.parse_environment_file(text).keys() - {unit_file.ARGUMENTS_VARIABLE}
        return "\n".join([*shown, *(f"{name}={flags.HIDDEN}" for name in sorted(names))]) + "\n"
    try:
        document = _node_yaml.load(text)
    except HaError:
        return "(a file that is not valid YAML)\n"
    header = "".join(
        line + "\n" for line in text.splitlines() if line.startswith("#") and "evnode.sequencer_ha" in line
    )
    return header + _node_yaml.dump(flags.mask_settings(hide(document)))
