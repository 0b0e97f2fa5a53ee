# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the errors that prevent a sequencer's migration, and the warnings about it."""

from __future__ import annotations

from ...module_utils._types.profile import Problem, Profile
from ...module_utils._types.readings import NO_ANSWER, Probed, ProbeResult
from .._config.profile import ProfileBuilder, proposer_of
from .._findings.finding import ALL, RULES, Finding
from .sequencer_binary import check_binary, check_running_binary
from .sequencer_blocks import check_chain
from .sequencer_home import check_files, check_home, check_restored_home, has_home
from .sequencer_secrets import check_framework, check_secret_permissions, check_signer
from .sequencer_settings import check_argument_text, check_settings
from .sequencer_unit import check_environment_files, check_unit, check_wrapper, lacks_variables


def findings_of(profile: Profile | None, member: str = ALL) -> list[Finding]:
    """Return the problems in a profile as findings."""
    return [_as_finding(problem, member) for problem in profile["problems"]] if profile else []


def _as_finding(problem: Problem, member: str) -> Finding:
    rule, restarts = RULES[problem["id"]], problem.get("ends_with_restart", False)
    return rule(
        member, "a sequencer that can be migrated", problem["found"], problem["remedy"], ends_with_restart=restarts
    )


def checked_profile(builder: ProfileBuilder, result: ProbeResult) -> Profile:
    """Return the sequencer's profile with its problems."""
    probed = builder.with_files(result)
    _find_problems(builder, probed, proposer_of(probed))
    return builder.profile(result)


def _find_problems(builder: ProfileBuilder, probed: Probed, proposer: str | None) -> None:
    """Add the sequencer's problems to ``builder``. ``probed``: the result of the probe.

    One cause gives one problem: a check is skipped if its input is missing for a reason that is already reported.
    """
    if check_home(builder) or check_restored_home(builder):
        return
    if check_running_binary(builder, probed) or check_framework(builder, probed):
        return
    check_unit(builder, probed)
    # The other checks use the unit's command line, which has to be that of a node.
    if builder.raw["properties"]["LoadState"] == "not-found" or not builder.is_node:
        return
    paths = probed.get("paths") or {}
    check_wrapper(builder)
    check_binary(builder, probed)
    check_environment_files(builder, paths)
    if lacks_variables(builder, probed):
        builder.flags_known = False
        return
    check_argument_text(builder)
    is_home_known = has_home(builder, probed)
    if is_home_known:
        check_files(builder, probed)
    else:
        builder.yaml_known = False
    check_settings(builder, probed)
    check_chain(builder, probed.get("node", NO_ANSWER))
    # A full node needs no signer, and ``not-aggregator`` is reported for it.
    is_full_node = builder.is_alone and builder.knows("node.aggregator") and not builder.is_on("node.aggregator")
    if is_home_known and not is_full_node:
        check_signer(builder, probed.get("signer") or {"present": False, "address": None}, proposer, probed)
    check_secret_permissions(builder, paths)
