# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the chain rules that the cluster follows, and report the members whose execution client has others."""

from __future__ import annotations

import typing as t
from collections.abc import Collection, Iterator, Mapping

from ...module_utils._execution_client.chain_rules import Difference, RuleChange, compare_rules, is_active
from ...module_utils._node.lag import max_lag
from ...module_utils._types.chain_file import ChainFile, ChainRules, ClientRules
from ...module_utils._types.status import Status
from .._findings.finding import ALL, Finding
from .._findings.typed_command import typed_command
from .._run.run import Run
from .._run.running_nodes import find_leaders, profiles_of
from . import catalog

SETTING = "evnode_execution_chain_file"


class RuleGroup(t.NamedTuple):
    """Members that have the same rules."""

    rules: ChainRules
    members: list[str]


class Head(t.NamedTuple):
    """The latest block that any client has executed, and the latest time on any member's clock."""

    height: int
    timestamp: int
    now: float

    def has_passed(self, change: RuleChange) -> bool:
        return is_active(change.takes_effect, height=self.height, timestamp=self.timestamp)


def find_head(by_member: Mapping[str, ClientRules]) -> Head:
    return Head(
        max((each["height"] or 0 for each in by_member.values()), default=0),
        max((each["timestamp"] or 0 for each in by_member.values()), default=0),
        max((each["read_at"] for each in by_member.values()), default=0.0),
    )


def is_same(one: ChainRules | None, other: ChainRules | None) -> bool:
    return one is not None and other is not None and compare_rules(one, other).is_empty


def rules_on_disk(client_rules: ClientRules) -> ChainRules | None:
    return client_rules["file"]["rules"] if client_rules["file"] else None


def rules_in_effect(client_rules: ClientRules) -> ChainRules | None:
    """Return those that a client has loaded, or will load because it is down."""
    return client_rules["loaded"] if client_rules["is_running"] else rules_on_disk(client_rules)


def is_edited(client_rules: ClientRules) -> bool:
    return bool(client_rules["file"] and client_rules["is_running"]) and not is_same(
        client_rules["loaded"], rules_on_disk(client_rules)
    )


def group_by_rules(rules: Mapping[str, ChainRules | None]) -> list[RuleGroup]:
    """Leave out the members whose rules are unknown."""
    groups: list[RuleGroup] = []
    for name, own in rules.items():
        if group := next((group for group in groups if is_same(group.rules, own)), None):
            group.members.append(name)
        elif own:
            groups.append(RuleGroup(own, [name]))
    return groups


def find_cluster_rules(
    by_member: Mapping[str, ClientRules], leaders: Collection[str], block_time_s: float | None
) -> RuleGroup | None:
    """Return the rules of most members, or at a tie those of the leader. None if that does not decide.

    Once a difference has activated, only the rules by which the latest block was executed count.
    """
    groups = group_by_rules({name: rules_in_effect(each) for name, each in by_member.items()})
    head = find_head(by_member)
    changes = [change for group in groups for change in compare_rules(groups[0].rules, group.rules).changes]
    if any(map(head.has_passed, changes)):
        min_height = head.height - (max_lag(block_time_s) if leaders else 0)
        groups = [
            each for each in groups if any((by_member[name]["height"] or 0) >= min_height for name in each.members)
        ]

    def rank(group: RuleGroup) -> tuple[int, bool]:
        return len(group.members), any(name in leaders for name in group.members)

    best = [group for group in groups if rank(group) == max(map(rank, groups))]
    return best[0] if len(best) == 1 else None


def is_proposal(client_rules: ClientRules, cluster: ChainRules, head: Head) -> bool:
    """Return whether a member's file may be ahead of the cluster's rules, and not behind. Only the operator knows."""
    on_disk = rules_on_disk(client_rules)
    if not on_disk:
        return client_rules["file"] is not None
    difference = compare_rules(cluster, on_disk)
    if is_edited(client_rules):
        return difference.is_block_0_changed or any(change.new for change in difference.changes)
    return any(not head.has_passed(change) for change in difference.added)


def describe_deviation(difference: Difference) -> str:
    """Return a clause whose subject is a member, such as "lacks osakaTime at block 5"."""
    verbs = {"adds": "has", "drops": "lacks", "moves": "has moved", "changes": "has changed"}
    clauses = ["has another block 0"] if difference.is_block_0_changed else []
    for change in difference.changes:
        verb, _space, rest = change.describe().partition(" ")
        clauses.append(f"{verbs[verb]} {rest}")
    return ", ".join(clauses)


def chain_rules_reasons(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    clients = {name: status["client_software"] for name, status in statuses.items() if status.get("client_software")}
    by_member = {name: rules for name, client in clients.items() if (rules := client.get("rules"))}
    for name, status in statuses.items():
        if reason := status["reasons"].get("client_software"):
            yield catalog.CHAIN_RULES_UNKNOWN(name, f"Cannot read what the execution client has loaded: {reason}")
    for name, client_rules in by_member.items():
        if client_rules["file"] and is_edited(client_rules):
            yield _report_edit(name, client_rules["file"], client_rules["loaded"])
    groups = group_by_rules({name: client_rules["loaded"] for name, client_rules in by_member.items()})
    if len(groups) < 2:
        return
    block_time_s = next((profile.get("block_time_s") for profile in profiles_of(statuses).values()), None)
    cluster, head = find_cluster_rules(by_member, find_leaders(statuses), block_time_s), find_head(by_member)
    reference = cluster or groups[0]
    for group in groups:
        difference = compare_rules(reference.rules, group.rules)
        for name in group.members if not difference.is_empty else ():
            has_passed = difference.is_block_0_changed or any(map(head.has_passed, difference.changes))
            message = (
                f"The execution client of {name} has loaded other chain rules than {', '.join(reference.members)}: it "
                f"{describe_deviation(difference)}. {'They' if has_passed else 'From then on, they'} can compute "
                "different blocks."
            )
            if cluster and not is_proposal(by_member[name], cluster.rules, head):
                remedy = f"To give it the cluster's chain file, run {typed_command('restart')}"
            else:
                remedy = f"To give all members the same file, run {typed_command('restart', **{SETTING: 'FILE'})}"
            yield catalog.CHAIN_RULES_DIFFER(name if cluster else ALL, message, remedy, command="restart")


def _report_edit(name: str, file: ChainFile, loaded: ChainRules | None) -> Finding:
    if not file["rules"]:
        message = f"The execution client of {name} would not start again with {file['path']}: {file['error']}."
        remedy = f"Correct that file, or run {typed_command('restart', **{SETTING: 'FILE'})}"
        return catalog.CANNOT_RESTART(name, message, remedy, command="restart")
    change = f" It {compare_rules(loaded, file['rules']).describe()}." if loaded else ""
    message = f"{name} needs a restart: {file['path']} has changed since its execution client started.{change}"
    return catalog.RESTART_PENDING(name, message, f"Run {typed_command('restart')}", command="restart")
