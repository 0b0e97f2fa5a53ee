# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a cluster may run a binary that is new to it."""

from __future__ import annotations

import base64
import json
import typing as t

from .._binary_test.binary_test import start_test
from .._member import binary_upgrade
from .._member.member import rewrite_for_member
from .._node import version
from .._node.assumptions import MANUAL, describe_doubts, describe_guard_failure
from .._system.errors import HaError
from .._system.files import remove_files
from .._system.service_account import service_account
from .._system.trusted_path import require_trusted

if t.TYPE_CHECKING:
    from .._member.member import Member
    from .._types.host_facts import BinaryReport


def require_safe_binary(
    member: Member, program: str | None, sha256: str, flags: str | None, *, allow_unguarded: bool
) -> str | None:
    """Test ``program``, or else the installed binary. Raise HaError if it is refused, or return a warning."""
    source = require_trusted(program) if program else None
    node = {**member.profile, "application_flags": _application_flags(member, flags)}
    try:
        with start_test(node, member.me["address"], member.raft_dir, source) as wait_for_report:
            report = wait_for_report()
        return evaluate_report(report, read_version(member, program, sha256), allow_unguarded=allow_unguarded)
    except HaError:
        remove_files([source] if source else [])
        raise


def evaluate_report(report: BinaryReport, found_version: str | None, *, allow_unguarded: bool) -> str | None:
    if report["missing_settings"]:
        raise HaError(
            f"The new binary does not list the Raft settings {', '.join(report['missing_settings'])} in its --help, so "
            f"it would ignore them. No member was started with it. Use {version.TESTED}, or upgrade the collection."
        )
    failure = describe_guard_failure(report)
    if failure and not allow_unguarded:
        raise HaError(
            f"With the new binary, the guard could not prevent double-signing: {failure}. No member was started with "
            f"it. Upgrade the collection first, or accept that risk with -e evnode_allow_unguarded=true. See {MANUAL}"
        )
    sentences = []
    if failure:
        sentences.append(
            f"evnode_allow_unguarded accepts a binary with which the guard cannot prevent double-signing: {failure}."
        )
    if doubts := describe_doubts(report):
        sentences.append(f"The new binary is not fully verified: {doubts}.")
    if found_version and (version.is_newer(found_version) or version.is_older(found_version)):
        comparison = "newer" if version.is_newer(found_version) else "older"
        sentences.append(
            f"The new binary has version {found_version}, which is {comparison} than the tested {version.TESTED}."
        )
    return " ".join([*sentences, f"The run continues. See {MANUAL}"]) if sentences else None


def read_version(member: Member, program: str | None, sha256: str) -> str | None:
    user, account = member.profile["user"], service_account(member.profile)
    upgrade = binary_upgrade.plan_upgrade(member, program, sha256) if program else None
    if not upgrade or not upgrade.is_due:
        return version.read(member.profile["binary"], user, account)
    with upgrade.staged() as binary:
        return version.read(binary, user, account)


def _application_flags(member: Member, encoded: str | None) -> list[str]:
    if encoded:
        return list(json.loads(base64.b64decode(encoded)))
    members = member.cluster["members"]
    return [rewrite_for_member(word, member.name, members) for word in member.profile["application_flags"]]
