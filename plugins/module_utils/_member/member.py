# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member of a cluster: the profile of its node, the other members, and the paths of its files."""

from __future__ import annotations

import typing as t

from .._node.host_address import replace_address
from .._system import paths
from .._system.errors import HaError
from .._system.trusted_path import TrustedPath, join

if t.TYPE_CHECKING:
    from .._types.profile import MemberProfile


def profile_of(name: str, profile: t.Mapping[str, t.Any], members: t.Sequence[t.Mapping[str, t.Any]]) -> MemberProfile:
    """Return the sequencer's profile, adapted to this member.

    The addresses of the node and of its execution client are replaced with those of this member's host.
    """
    own: dict[str, t.Any] = {}
    if profile.get("rpc_address"):
        own["rpc_address"] = rewrite_for_member(str(profile["rpc_address"]), name, members)
    execution: dict[str, t.Any] = dict(profile.get("execution") or {})
    if execution:
        urls = {key: rewrite_for_member(str(execution[key]), name, members) for key in ("eth_url", "engine_url")}
        own["execution"] = {**execution, **urls}
    return t.cast("MemberProfile", {**profile, **own})


def rewrite_for_member(text: str, name: str, members: t.Sequence[t.Mapping[str, t.Any]]) -> str:
    """Return a setting of the sequencer with its host's address replaced with this member's."""
    old, new = addresses_of(name, members)
    return replace_address(text, old, new) if old and new else text


def addresses_of(name: str, members: t.Sequence[t.Mapping[str, t.Any]]) -> tuple[str, str]:
    """Return the addresses of the sequencer's host and of this member. An unknown address is empty."""
    old = next((str(member["address"]) for member in members if member.get("sequencer")), "")
    return old, next((str(member["address"]) for member in members if member["name"] == name), "")


class Client(t.NamedTuple):
    """An execution client: its unit and its JSON-RPC URL."""

    unit: str
    url: str

    @property
    def service(self) -> str:
        return f"{self.unit}.service"


class Member(t.NamedTuple):
    """Who a member is, and where its files are. ``profile`` is what sequencer_info returns."""

    profile: MemberProfile
    cluster: t.Mapping[str, t.Any]
    name: str
    run: str = "-"
    role: str = "joiner"
    environment: t.Sequence[str] = ()
    client: Client | None = None
    intake_ports: t.Sequence[int] = ()
    watch_port: int | None = None
    self_repair: bool = False
    config_dir: TrustedPath = paths.CONFIG_DIR
    state_dir: TrustedPath = paths.STATE_DIR
    run_dir: TrustedPath = paths.RUNTIME_DIR
    unit_dir: TrustedPath = paths.UNITS

    @property
    def unit(self) -> str:
        return self.profile["unit"]

    @property
    def service(self) -> str:
        return f"{self.unit}.service"

    @property
    def block_time_s(self) -> float:
        """ev-node's default if the setting could not be read."""
        return self.profile.get("block_time_s") or 1.0

    def execution_url(self, key: t.Literal["eth_url", "engine_url"]) -> str:
        """Return a URL of the execution client. Raises HaError for a chain without one."""
        url = (self.profile["execution"] or {}).get(key)
        if url is None:
            raise HaError(f"This step needs an execution client, but {self.service} on {self.name} uses none")
        return url

    @property
    def me(self) -> t.Mapping[str, t.Any]:
        """This member, with ``node_id``, ``address`` and ``raft_address``."""
        members: t.Sequence[t.Mapping[str, t.Any]] = self.cluster["members"]
        return next(member for member in members if member["name"] == self.name)

    @property
    def others(self) -> list[t.Mapping[str, t.Any]]:
        """The other members, with the same keys."""
        return [member for member in self.cluster["members"] if member["name"] != self.name]

    @property
    def raft_dir(self) -> str:
        return str(self.cluster["raft_dir"])

    @property
    def state(self) -> TrustedPath:
        """The directory for this member's state."""
        return join(self.state_dir, self.unit)

    @property
    def journal(self) -> TrustedPath:
        return join(self.state, "journal.jsonl")

    @property
    def unit_path(self) -> TrustedPath:
        """The file that the collection owns: a whole unit on joiners, a drop-in on the sequencer."""
        return self.last_drop_in if self.role == "sequencer" else join(self.unit_dir, self.service)

    @property
    def last_drop_in(self) -> TrustedPath:
        """The drop-in that controls how the node starts, on every member."""
        return join(self.unit_dir, f"{self.service}.d", paths.DROP_IN)

    @property
    def environment_path(self) -> TrustedPath:
        """The environment file for variables that may contain secrets. The unit itself is world-readable."""
        return paths.variables_path(self.unit, self.config_dir)

    @property
    def yaml_path(self) -> str:
        return self.profile["yaml_path"]

    @property
    def yaml_target(self) -> TrustedPath:
        return join(self.config_dir, self.unit, "current", "evnode.yaml")

    @property
    def saved_dir(self) -> TrustedPath:
        """The directory with backups of the files that the collection has replaced."""
        return join(self.state, "original")
