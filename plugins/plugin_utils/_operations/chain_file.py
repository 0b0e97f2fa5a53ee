# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan which members get which chain file. New rules have to reach all members before they activate."""

from __future__ import annotations

import hashlib
import math
import os
import time
import typing as t
from collections.abc import Iterator, Mapping, Sequence

from ...module_utils._execution_client.chain_rules import (
    ChainFileError,
    Difference,
    RuleChange,
    compare_rules,
    parse_rules,
    to_utf8,
)
from ...module_utils._execution_client.loaded_rules import MAX_FILE_BYTES
from ...module_utils._system.errors import HaError
from ...module_utils._types.chain_file import ChainFile, ChainRules, MemberRules
from .._findings.typed_command import is_literal, typed_command
from .._health.chain_rules import (
    SETTING,
    Head,
    describe_deviation,
    find_cluster_rules,
    find_head,
    group_by_rules,
    is_proposal,
    is_same,
    rules_in_effect,
    rules_on_disk,
)
from .._run.client_unit import explain_unknown_unit, find_client_unit
from .._run.decision_results import ChainPlan, Transfer
from .._run.registered import Result
from .._run.run import Run
from .._run.running_nodes import find_leaders

MANUAL = "docs/operate/upgrade.md#hard-fork"
_HALT = "docs/operate/halt.md#upgrade-during-the-halt"
# For one member: the drain, the restart, and up to three attempts of its client's peers to reconnect.
_RESTART_S, _RESTART_BLOCKS, _REBOOT_S = 90, 10, 300
_CANARY_S = 60
_MAX_CLOCK_ERROR_S = 5

RulesByMember = Mapping[str, MemberRules]


class _Target(t.NamedTuple):
    """The rules that all members are to follow. ``title`` names their file in messages."""

    rules: ChainRules
    title: str
    sha256: str = ""
    file: str = ""
    source: str | None = None


def read_content(path: str) -> bytes:
    """Return a chain file on the controller as the members get it. Raises HaError."""
    if "://" in path or not os.path.isfile(path) or not os.access(path, os.R_OK):
        raise HaError(f"There is no readable file {path} on the controller. Correct {SETTING}. Nothing was changed.")
    if os.path.getsize(path) > MAX_FILE_BYTES:
        raise HaError(
            f"{path} is larger than {MAX_FILE_BYTES >> 20} MiB, so it is not transferred. Nothing was changed. Replace "
            f"the file during a halt instead. See {_HALT}"
        )
    with open(path, "rb") as file:
        return to_utf8(file.read())


def _read_setting(setting: str) -> _Target:
    path = setting if "://" in setting else os.path.abspath(os.path.expanduser(setting))
    try:
        content = read_content(path)
        rules = parse_rules(content)
    except ChainFileError as exc:
        raise HaError(
            f"{path} is not a chain file: {exc.message}. Correct it or {SETTING}. Nothing was changed."
        ) from exc
    if rules["state"] is None:
        raise HaError(f"{path} is a light file of ev-reth. Set {SETTING} to the full file. Nothing was changed.")
    return _Target(rules, path, hashlib.sha256(content).hexdigest(), file=path)


def _read_members(run: Run) -> dict[str, MemberRules]:
    return run.results.parts(Result.RESTART_CHAIN_COMPARED, lambda each: each["rules"])


def _list_files(by_member: RulesByMember) -> dict[str, ChainFile]:
    return {name: each["file"] for name, each in by_member.items() if each["file"]}


def _block_time_s(run: Run) -> float:
    profile = run.find_sequencer_profile()
    return (profile.get("block_time_s") if profile else None) or 1.0


def _find_rules(run: Run, by_member: RulesByMember) -> ChainRules | None:
    leaders = [name for name, each in by_member.items() if each["is_leader"]]
    group = find_cluster_rules(by_member, leaders, _block_time_s(run))
    return group.rules if group else None


def _find_source(by_member: RulesByMember, rules: ChainRules) -> _Target:
    """Without a ``source``, the rules can only be loaded by members that have them on disk."""
    for name, file in _list_files(by_member).items():
        if is_same(file["rules"], rules) and not file["fixed_reason"]:
            return _Target(rules, f"the chain file of {name}", str(file["sha256"]), source=name)
    return _Target(rules, "the cluster's chain file")


def _choose_target(by_member: RulesByMember, cluster: ChainRules | None, selected: Sequence[str]) -> _Target | None:
    """Return the rules in the files of all members, or else those of the cluster. Raises HaError if that is unclear."""
    files, head = _list_files(by_member), find_head(by_member)
    setting = f"run {typed_command('restart', **{SETTING: 'FILE'})}"
    for name, file in files.items():
        if file["error"] and name in selected:
            raise HaError(
                f"The execution client of {name} would not start again with {file['path']}: {file['error']}. Nothing "
                f"was changed. Correct that file, or {setting}"
            )
    groups = group_by_rules({name: file["rules"] for name, file in files.items()})
    if not groups:
        return None
    if len(groups) == 1:
        return _Target(groups[0].rules, f"the edited {files[groups[0].members[0]]['path']}")
    proposals = [name for name in files if not cluster or is_proposal(by_member[name], cluster, head)]
    if cluster and not set(proposals) & set(selected):
        return _find_source(by_member, cluster)
    reference = cluster or groups[0].rules
    deviations = [
        f"that of {', '.join(group.members)} {describe_deviation(difference)}"
        for group in groups
        if not (difference := compare_rules(reference, group.rules)).is_empty
    ]
    raise HaError(
        f"The members have different chain files: {'; '.join(deviations)}. Nothing was changed. Make the same edit on "
        f"all members, or {setting}"
    )


def _plan_transfer(target: _Target, by_member: RulesByMember, names: Sequence[str]) -> Transfer:
    """Raises HaError if one of these members needs the file, and cannot get it."""
    files = {name: file for name, file in _list_files(by_member).items() if name in names}
    uploads = [name for name, file in files.items() if not is_same(file["rules"], target.rules)]
    for name in uploads:
        reason = files[name]["fixed_reason"] or (None if target.sha256 else "no member has a copy with these rules")
        if reason:
            raise HaError(
                f"Cannot replace {files[name]['path']} on {name}: {reason}. Nothing was changed. Edit it by hand. See "
                f"{MANUAL}"
            )
    due = {
        name: target.sha256 if name in uploads else str(file["sha256"])
        for name, file in files.items()
        if name in uploads or not is_same(rules_in_effect(by_member[name]), target.rules)
    }
    source = target.source if uploads else None
    return {"due": due, "uploads": uploads, "sha256": target.sha256, "file": target.file, "source": source, "lines": []}


def plan_chain_file(run: Run) -> ChainPlan:
    """Plan the rollout of the file in the settings, of an edit by hand, or of the cluster's file. Raises HaError."""
    setting, scope, by_member = run.settings.get(SETTING), run.result(Result.RESTART_SCOPE), _read_members(run)
    cluster = _find_rules(run, by_member)
    if setting:
        target: _Target | None = _read_setting(str(setting))
        _require_chain_files(run, by_member, scope["selected"])
    else:
        target = _choose_target(by_member, cluster, scope["selected"])
    plan: ChainPlan = {
        "due": {},
        "uploads": [],
        "sha256": "",
        "file": "",
        "source": None,
        "lines": [],
        "upgraded": [],
        "previous": {},
        "leftovers": [name for name, each in by_member.items() if each["has_leftovers"]],
        "change": None,
        "activates_at": 0.0,
    }
    if not target:
        return plan
    transfer = _plan_transfer(target, by_member, scope["selected"])
    upgraded = [name for name, each in by_member.items() if is_same(rules_in_effect(each), target.rules)]
    plan = {**plan, **transfer, "upgraded": [name for name in upgraded if name not in transfer["due"]]}
    if not plan["due"]:
        return plan
    current = [cluster] if cluster else _list_possible_rules(by_member)
    differences = [each for rules in current if not (each := compare_rules(rules, target.rules)).is_empty]
    if not differences:
        is_unknown = not any(map(rules_in_effect, by_member.values()))
        return {**plan, "lines": [_UNKNOWN] if is_unknown else list(_describe_missing(plan, by_member, target))}
    remaining_s = min(_require_later(run, target, each, find_head(by_member), len(plan["due"])) for each in differences)
    if left_out := [name for name in by_member if name not in (*scope["selected"], *scope["down"], *upgraded)]:
        raise HaError(
            f"{_as_subject(target)} {differences[0].describe()}, and new rules have to reach all members. This run "
            f"would leave out {', '.join(left_out)}. Nothing was changed. Run it without evnode_restart and "
            "evnode_repair_da."
        )
    files = _list_files(by_member)
    return {
        **plan,
        "previous": {name: str(files[name]["sha256"]) for name in plan["uploads"] if files[name]["rules"]},
        "change": differences[0].describe(),
        "activates_at": time.time() + remaining_s,
        "lines": [f"{_as_subject(target)} {differences[0].describe()}, in about {_as_duration(remaining_s)}."],
    }


_UNKNOWN = (
    "WARNING: The chain file was edited before the clients' rules were recorded, so this run cannot check that the "
    "edit leaves the active rules unchanged."
)


def _list_possible_rules(by_member: RulesByMember) -> list[ChainRules]:
    """Return all rules that the cluster may follow, if ``find_cluster_rules`` cannot tell."""
    groups = group_by_rules({name: rules_in_effect(each) for name, each in by_member.items()})
    groups = groups or group_by_rules({name: rules_on_disk(each) for name, each in by_member.items()})
    return [group.rules for group in groups]


def _require_chain_files(run: Run, by_member: RulesByMember, selected: Sequence[str]) -> None:
    if not run.sequencer_profile["execution"]:
        raise HaError(f"{SETTING} is set, but this chain has no execution client. Remove it. Nothing was changed.")
    for name in selected:
        if not find_client_unit(run, name):
            raise HaError(
                f"The unit of the execution client on {name} is unknown: {explain_unknown_unit(run, name)}. Set "
                "evnode_execution_service. Nothing was changed."
            )
        if name not in _list_files(by_member):
            raise HaError(
                f"The execution client of {name} has no chain file of at most {MAX_FILE_BYTES >> 20} MiB in --chain "
                f"(reth) or --override.genesis (geth). Nothing was changed. Remove {SETTING}, and change the rules "
                f"during a halt. See {_HALT}"
            )


def _restart_s(run: Run) -> float:
    return _RESTART_S + _RESTART_BLOCKS * _block_time_s(run) + (_REBOOT_S if run.settings.get("evnode_reboot") else 0)


def _seconds_until(change: RuleChange, head: Head, block_time_s: float) -> float:
    """Return the shortest time in which the chain can reach a change."""
    rule = change.takes_effect
    if rule["unit"] == "height":
        return (rule["at"] - head.height - 1) * block_time_s
    if head.timestamp > head.now + _MAX_CLOCK_ERROR_S:  # this client adds at least a second with each block
        return (rule["at"] - head.timestamp) * min(block_time_s, 1.0)
    return rule["at"] - max(head.now, head.timestamp)


def _require_later(run: Run, target: _Target, difference: Difference, head: Head, restarts: int) -> float:
    """Return in how many seconds a difference takes effect. Raises HaError unless the rollout ends before that."""
    subject = _as_subject(target)
    if difference.is_block_0_changed:
        raise HaError(
            f"{subject} changes block 0, so it describes another chain. Nothing was changed. Start from the members' "
            'file, and edit only its "config".'
        )
    if active := [change for change in difference.changes if head.has_passed(change)]:
        raise HaError(
            f"{subject} {Difference(False, active).describe()}, which the chain has passed. Members with this file "
            "would execute blocks differently from the others. Nothing was changed. Keep the active rules, and give a "
            f"new one a later activation. A change without one needs a halt. See {_HALT}"
        )
    first = min(difference.changes, key=lambda change: _seconds_until(change, head, _block_time_s(run)))
    remaining_s, needed_s = _seconds_until(first, head, _block_time_s(run)), restarts * _restart_s(run) + _CANARY_S
    if remaining_s < needed_s:
        raise HaError(
            f"{subject} {first.describe()}, in {_as_duration(max(remaining_s, 0))}. The rollout can take "
            f"{_as_duration(needed_s)}, and has to end before that. Nothing was changed. Choose a later activation, or "
            f"halt the chain before it and replace the file then. See {_HALT}"
        )
    return remaining_s


def _as_subject(target: _Target) -> str:
    return target.title if target.file else target.title[0].upper() + target.title[1:]


def _as_duration(seconds: float) -> str:
    for unit, size in (("days", 86400), ("h", 3600), ("min", 60)):
        if seconds >= 2 * size:
            return f"{math.floor(seconds / size + 0.5)} {unit}"
    return f"{seconds:.0f} s"


def _describe_missing(transfer: Transfer, by_member: RulesByMember, target: _Target) -> Iterator[str]:
    for name in transfer["due"]:
        own = rules_in_effect(by_member[name])
        if own and not is_same(own, target.rules):
            deviation = describe_deviation(compare_rules(target.rules, own))
            yield f"{name} gets the cluster's chain rules, because it {deviation}."
        elif name in transfer["uploads"]:
            yield f"{name} gets {target.title}."


def plan_missing_rules(run: Run) -> Transfer:
    """Plan to give the cluster's rules to the members that lack them, before their nodes start or join."""
    by_member = _read_members(run)
    members = {name: each for name, each in by_member.items() if name not in run.chain["joining"]}
    rules = _find_rules(run, members)
    if not rules:
        return {"due": {}, "uploads": [], "sha256": "", "file": "", "source": None, "lines": []}
    target = _find_source(members, rules)
    idle = [name for name, each in by_member.items() if not each["is_voting"]]
    if run.chain["state"] == "single":
        idle = list(run.chain["joining"])
    # One that follows the rules keeps an edit of its file, which is a pending restart.
    lacking = [name for name in idle if name in by_member and not is_same(rules_in_effect(by_member[name]), rules)]
    transfer = _plan_transfer(target, by_member, lacking)
    return {**transfer, "lines": list(_describe_missing(transfer, by_member, target))}


def find_plan(run: Run) -> ChainPlan | None:
    """Return the plan of a rolling restart in which a client loads other rules."""
    plan = run.find_result(Result.RESTART_CHAIN)
    return plan if plan and plan.get("due") else None


def list_updated(run: Run) -> list[str]:
    """Return the members that this run has restarted with the planned rules, and has not reverted."""
    plan, reverted = find_plan(run), run.part(Result.RESTART_REVERT, lambda each: each["chains"]) or {}

    def is_updated(name: str) -> bool:
        joined = run.results.get(Result.RESTART_JOINED, name) or {}
        restored = run.results.get(Result.RESTART_RESTORED, name) or {}
        is_reverted = name in reverted and restored.get("restart_reason")
        return bool(joined.get("restart_reason")) and not joined.get("failed") and not is_reverted

    return [name for name in plan["due"] if is_updated(name)] if plan else []


def require_time_for_restart(run: Run) -> None:
    """Raise HaError if new rules could activate before a leader has them. After that, they are the cluster's."""
    plan = find_plan(run)
    if not plan or not plan["change"] or time.time() + _restart_s(run) < plan["activates_at"]:
        return
    leaders = find_leaders(run.results.statuses(Result.VERIFICATION_CURRENT))
    if not set(leaders) & {*plan["upgraded"], *list_updated(run)}:
        raise HaError(
            f"The rollout has taken too long: the chain file {plan['change']}, and the leader cannot get it before that"
        )


def list_revertible(run: Run) -> dict[str, str]:
    """Return the checksum of the previous file of each updated member, if all can get it back in time."""
    plan, updated = find_plan(run), list_updated(run)
    if not plan or time.time() + len(updated) * _restart_s(run) >= plan["activates_at"]:
        return {}
    return {name: plan["previous"][name] for name in updated if name in plan["previous"]}


def describe_failure(run: Run) -> Iterator[str]:
    """Yield which rules the members have after a failed rollout, and how to make them equal."""
    plan, updated = find_plan(run), list_updated(run)
    if not plan or not plan["change"]:
        return
    for name in run.result(Result.RESTART_REVERT).get("chains") or ():
        if name not in updated:
            yield f"{name} runs with its previous chain file again."
    if not (ahead := [*plan["upgraded"], *updated]):
        return
    has_file = bool(plan["file"]) and is_literal(plan["file"])
    command = typed_command("restart", **({SETTING: plan["file"] if has_file else "FILE"} if plan["file"] else {}))
    yield (
        f"Only {', '.join(ahead)} loaded the chain file that {plan['change']}. All members need the same rules by "
        f"then. To finish the rollout, run {command}"
    )
    yield f"If it is too late for that, see {MANUAL}"


def describe_result(run: Run) -> Iterator[str]:
    """Yield what is left to do after a rollout of new rules."""
    plan = find_plan(run)
    if not plan:
        return
    if not plan["change"]:
        if plan["file"]:  # it has finished an earlier rollout
            yield "Check that the execution client of every full node has loaded the same chain file."
        return
    yield (
        f"The chain file {plan['change']}. Give the execution client of every full node the same file before that, "
        "and restart it."
    )
    if missing := [name for name in run.names if name not in (*plan["due"], *plan["upgraded"])]:
        yield (
            f"WARNING: {', '.join(missing)} missed the chain file. Before the activation, bring each back and run "
            f"{typed_command('restart')}"
        )
