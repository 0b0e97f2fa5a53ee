# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build complete module results from the few values that a test is about, using ``module_utils/_types``."""

from __future__ import annotations

import collections.abc
import functools
import types
import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.da import (
    DaAccess,
    DaProgress,
    DaReading,
    DaStatus,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.host_facts import (
    Clock,
    HostFacts,
    PortProbe,
    RttMeasurement,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.status import Status
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.strays import Stray
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.raft_log import RaftLogEstimate
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.client import Clients
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._preflight.evidence import Evidence, Options
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.chain import (
    ChainFacts,
    MemberFacts,
    OutdatedSequencer,
)
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.registered import Result
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.results import UnreadableHost
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run

# For the keys whose empty value would describe an unusual host.
_DEFAULTS: dict[t.Any, dict[str, t.Any]] = {
    Profile: {
        "active_state": "inactive",
        "enabled": True,
        "logs_blocks": True,
        "ports": {"p2p": None, "rpc": None, "raft": None},
    },
    HostFacts: {"root": True},
    Clock: {"began": 1000.1, "ended": 1000.3, "controller_before": 1000.0, "controller_after": 1000.4},
    Stray: {"may_sign": True},
    Options: {"clients": Clients(None, "", {}), "close_raft_ports": True, "seed": "follow"},
}
_MODULE_RESULTS = {
    "sequencer": Profile,
    "host": HostFacts,
    "status": Status,
    "earlier": Status,
    "rtt": t.Sequence[RttMeasurement],
    "ports": t.Sequence[PortProbe],
    "outside": t.Sequence[PortProbe],
    "access": DaAccess,
    "current_access": DaAccess,
    "progress": DaProgress,
}


@functools.cache
def fields(kind: t.Any) -> dict[str, t.Any]:
    """Return the type of each key of a TypedDict."""
    # Their modules import these names for the type checker only.
    names = {
        "OutdatedSequencer": OutdatedSequencer,
        "Clients": Clients, "DaStatus": DaStatus, "Profile": Profile, "RaftLogEstimate": RaftLogEstimate,
        "Mapping": collections.abc.Mapping, "Sequence": collections.abc.Sequence,
    }  # fmt: skip
    return t.get_type_hints(kind, localns=names)


def alternatives(kind: t.Any) -> tuple[t.Any, ...]:
    """Return the members of a union, or the type itself."""
    return t.get_args(kind) if t.get_origin(kind) in (t.Union, types.UnionType) else (kind,)


def complete(kind: t.Any, value: t.Any) -> t.Any:
    """Return a copy of ``value`` in which every required key that it lacks is None or empty, at any depth."""
    if not value and len(alternatives(kind)) > 1:  # None, or the empty profile of an unreadable host
        return value
    kind = alternatives(kind)[0]
    if t.is_typeddict(kind) and isinstance(value, dict):
        given = {**_DEFAULTS.get(kind, {}), **value}
        missing = {key: _empty(fields(kind)[key]) for key in kind.__required_keys__ - given.keys()}
        return {**missing, **{key: complete(fields(kind).get(key), inner) for key, inner in given.items()}}
    if t.get_origin(kind) is collections.abc.Mapping and isinstance(value, dict):
        return {key: complete(t.get_args(kind)[1], inner) for key, inner in value.items()}
    if t.get_origin(kind) is collections.abc.Sequence and isinstance(value, list):
        return [complete(t.get_args(kind)[0], inner) for inner in value]
    return value


def _empty(kind: t.Any) -> t.Any:
    if type(None) in alternatives(kind):
        return None
    if len(alternatives(kind)) > 1 or t.get_origin(kind) is collections.abc.Mapping:
        return {}
    if t.get_origin(kind) is t.Literal:
        return ""
    if t.is_typeddict(kind):
        return complete(kind, {})
    return [] if t.get_origin(kind) is collections.abc.Sequence else kind()


def complete_variables(variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Complete the result of discovery, and the module results among the variables of a run and of its hosts."""
    completed = {name: _complete_result(value) for name, value in variables.items()}
    if variables.get("discovery_chain"):
        completed["discovery_chain"] = complete(ChainFacts, variables["discovery_chain"])
    if "hostvars" in variables:
        completed["hostvars"] = {host: complete_variables(own) for host, own in variables["hostvars"].items()}
    return completed


def complete_answer(answer: t.Mapping[str, t.Any]) -> t.Any:
    """Complete the result of a stubbed module, or its results by host."""
    return _complete_result({key: _complete_result(value) for key, value in answer.items()})


def _complete_result(result: t.Any) -> t.Any:
    if not isinstance(result, dict) or not result.keys() & _MODULE_RESULTS.keys():
        return result
    return {key: complete(_MODULE_RESULTS.get(key), value) if value else value for key, value in result.items()}


def complete_statuses(statuses: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Complete the status of each member. None, or a failed result of Ansible, stands for an unreadable host."""
    results = {name: {"status": complete(Status, one)} if _was_read(one) else one for name, one in statuses.items()}
    hostvars = {name: {"verification_status": result} for name, result in results.items()}
    return Run({"groups": {"evnode_members": list(results)}, "hostvars": hostvars}).results.status_results(
        Result.VERIFICATION_STATUS
    )


def make_evidence(*args: t.Any, **kwargs: t.Any) -> Evidence:
    """Return complete ``Evidence``. An empty profile, or a failed result of Ansible, stands for an unreadable host."""
    given = Evidence(*args, **kwargs)
    hosts: dict[str, t.Any] = {**{member["name"]: {} for member in given.members}, **given.hosts}
    joining = [] if given.options.get("state") in ("committed", "cluster") else given.joiners
    return given._replace(
        sequencer=complete(Profile, {"home": "/srv/h", "settings_known": True, **given.sequencer})
        if given.sequencer
        else None,
        hosts={
            name: complete(HostFacts, host)
            if _was_read(host)
            else UnreadableHost(host.get("msg", "no answer"), host.get("unreachable", False), host.get("old_python"))
            for name, host in hosts.items()
        },
        members=complete(t.Sequence[MemberFacts], given.members),
        rtt=complete(t.Mapping[str, t.Sequence[RttMeasurement]], given.rtt),
        ports=complete(t.Mapping[str, t.Sequence[PortProbe]], given.ports),
        outside=complete(t.Sequence[PortProbe], given.outside),
        da=complete(t.Mapping[str, DaReading], given.da),
        options=complete(Options, {"joining": joining, **given.options}),
    )


def _was_read(result: t.Any) -> bool:
    return bool(result) and not result.get("failed") and not result.get("unreachable")
