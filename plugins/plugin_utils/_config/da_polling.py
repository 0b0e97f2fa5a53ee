# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a member polls its DA node. A single sequencer never does."""

from __future__ import annotations

import urllib.parse
from http import HTTPStatus

from ...module_utils._node.da_polling import with_polling
from ...module_utils._system.errors import HaError
from ...module_utils._types.config import OnDisk
from ...module_utils._types.da import DaReading
from ...module_utils._types.mode import Mode
from .._run.registered import Result
from .._run.run import Run
from .desired import Applied, Inputs, desired
from .original import Original
from .snapshot import Snapshot


def has_new_binary(run: Run, name: str) -> bool:
    """Return whether a member has the binary in evnode_program by now."""
    upgrade, joined = run.find_result(Result.RESTART_UPGRADE), run.results.get(Result.RESTART_JOINED, name) or {}
    if not upgrade or joined.get("failed"):
        return False
    return name in upgrade["upgraded"] or (name in upgrade["due"] and bool(joined.get("restart_reason")))


def _could_poll(run: Run, name: str, on_disk: OnDisk | None) -> bool:
    """Return whether the binary that a member had before this run can poll. A new member gets the sequencer's."""
    profile = run.profiles.get(name)
    if not profile or not profile.get("binary_sha256") or profile["mode"] != Mode.RAFT:
        profile = run.find_sequencer_profile()
    # Without a reading of the binary, as in ``status``, a member's own record tells.
    return profile["can_poll_da"] if profile and profile.get("binary_sha256") else has_polled(on_disk)


def _can_poll(run: Run, name: str, on_disk: OnDisk | None) -> bool:
    """Return whether the binary that a member has after this run can poll."""
    upgrade = run.find_result(Result.RESTART_UPGRADE)
    if upgrade and name in upgrade["due"] and upgrade["can_poll"] is not None:
        return bool(upgrade["can_poll"])
    return _could_poll(run, name, on_disk)


def has_changed_support(run: Run, name: str, on_disk: OnDisk | None) -> bool:
    """Return whether a member's previous polling does not suit the binary that this run has installed."""
    return has_new_binary(run, name) and _can_poll(run, name, on_disk) != _could_poll(run, name, on_disk)


def wants_polling(run: Run, name: str, original: Original, inputs: Inputs, on_disk: OnDisk | None = None) -> bool:
    """Return whether polling is turned on, and possible with a member's binary and these settings."""
    if not _can_poll(run, name, on_disk) or not run.settings.get("evnode_da_polling"):
        return False
    try:
        settings = desired(original, inputs, original.address).settings()
    except HaError:
        return False  # other checks report the setting
    address = str(settings.get("da.address") or "")
    if _has_token_in_query(address) and not settings.get("da.auth_token") and not _polls_address(on_disk, address):
        return False  # the user name would be sent as an Authorization header, which Celestia prefers to ?token=
    # With forced inclusion, block production depends on reading the DA layer, and polling is untested.
    return with_polling(address) != address and not settings.get("da.forced_inclusion_namespace")


def may_poll(run: Run, name: str, on_disk: OnDisk | None) -> bool:
    """Return whether a member that should poll does so after this run. ``on_disk`` is None before the cutover."""
    if has_polled(on_disk):
        return True
    test = find_size_test(run, name)
    if on_disk and on_disk["mode"] == Mode.RAFT:
        # The member has recorded that it does not poll. An earlier test may have failed, so this one has to pass.
        return "restart" in run.tags.selected and (test is None or large_request_status(test) == HTTPStatus.OK)
    if test is None:
        return not (on_disk and Applied.of(on_disk))
    return test.get("polling") == "on" or not is_size_limited(test)


def find_size_test(run: Run, name: str) -> DaReading | None:
    """Return this run's result of da_info for a member, None if it has not run."""
    return run.results.get(Result.VERIFICATION_DA_ACCESS, name) or run.results.get(Result.PREFLIGHT_DA, name)


def large_request_status(test: DaReading) -> int | None:
    return test["access"].get("large_request_status") if "access" in test else None


def is_size_limited(test: DaReading) -> bool:
    return large_request_status(test) == HTTPStatus.REQUEST_ENTITY_TOO_LARGE


def has_polled(on_disk: OnDisk | None) -> bool:
    applied = Applied.of(on_disk) if on_disk else None
    return bool(applied and applied.inputs.polls_da)


def _has_token_in_query(address: str) -> bool:
    return "token" in urllib.parse.parse_qs(address.partition("?")[2])


def _polls_address(on_disk: OnDisk | None, address: str) -> bool:
    """Return whether a member already polls this address without da.auth_token, so that its server accepts that."""
    applied = Applied.of(on_disk) if on_disk else None
    if not applied or not applied.inputs.polls_da:
        return False
    settings = Snapshot.from_texts(applied.files).file_settings()
    return settings.get("da.address") == address and not settings.get("da.auth_token")
