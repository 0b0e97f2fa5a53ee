# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report a DA address that refuses the HTTP requests in which a polling leader submits a large batch."""

from __future__ import annotations

import typing as t
from http import HTTPStatus

from ...module_utils._node.da_client import LARGE_REQUEST_MB
from ...module_utils._types.da import DaReading
from .._config.da_polling import is_size_limited, large_request_status
from .._findings.finding import WARN, Finding, as_sentence, declare_rule, merge_equal
from .._findings.typed_command import typed_command
from .._run.registered import Result
from .._run.run import Run
from .da import da_results
from .da_access import MANUAL

_RAISE_LIMIT = "raise the limit of the proxy in front of the DA node (nginx: client_max_body_size 16m;)"
_STAYS_OFF = "DA polling stays off, so DA-included heights can freeze within minutes under traffic, which stops pruning"
_SEE = f"See {MANUAL}#request-size"
_REQUEST = f"a request of {LARGE_REQUEST_MB} MB"

DA_REQUEST_SIZE = declare_rule(
    "da-request-size",
    WARN,
    why="A leader that polls its DA node submits over HTTP, and ev-node never splits a batch that a proxy refuses as "
    "too large. Polling is therefore not turned on.",
    evidence=f"a read call of {LARGE_REQUEST_MB} MB from each member that polls, or should.",
    remedy=f"{_RAISE_LIMIT}. {_SEE}",
)


def check_request_size(name: str, da_result: DaReading, *, is_migrated: bool) -> Finding | None:
    if not is_size_limited(da_result):
        return None
    if da_result.get("polling") == "on":
        cost = "DA polling is on, so the leader stops publishing as soon as its backlog exceeds the limit"
        remedy = f"{_RAISE_LIMIT}. No restart is needed"
    else:
        cost, restart = _STAYS_OFF, typed_command("restart")
        when = ", and run" if is_migrated else " before the migration. If you raise it later, run"
        remedy = f"{_RAISE_LIMIT}{when} {restart} to turn polling on"
    message = f"The DA node at {da_result['access']['node']} refuses {_REQUEST} (HTTP 413). {cost}"
    return DA_REQUEST_SIZE(name, "HTTP 200", "HTTP 413", f"{remedy}. {_SEE}", message=message)


def _check_inconclusive_test(name: str, da_result: DaReading) -> Finding | None:
    status = large_request_status(da_result)
    if da_result.get("polling") != "wanted" or status == HTTPStatus.OK:
        return None
    found = f"HTTP {status}" if status else "no response"
    message = f"It is unknown whether the DA node accepts {_REQUEST} ({found}). {_STAYS_OFF}"
    remedy = f"check the DA node and its proxy, and run {typed_command('restart')} again. {_SEE}"
    return DA_REQUEST_SIZE(name, "HTTP 200", found, remedy, message=message)


class SizeWarnings(t.TypedDict):
    lines: t.Sequence[str]


def report_request_size(run: Run) -> SizeWarnings:
    """Return the warnings of a run without preflight, as ``lines``."""
    findings = []
    for name, da_result in da_results(run, Result.VERIFICATION_DA_ACCESS).items():
        finding = check_request_size(name, da_result, is_migrated=run.chain["state"] != "single")
        if not finding and "restart" in run.tags.selected:
            finding = _check_inconclusive_test(name, da_result)
        if finding:
            findings.append(finding)
    lines = [
        f"WARNING: {each.member}: [{each.id}] {each.message} {as_sentence(each.remedy)}"
        for each in merge_equal(findings)
    ]
    return {"lines": lines}
