# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepare a unit for the execution client of a sequencer, while both go on in their containers."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from .._system import tree, trust
from .._system.trusted_path import TrustedPath
from . import install, old_process
from .record import AdoptError, OldClient, OldHelper

if t.TYPE_CHECKING:
    from collections.abc import Sequence

    from .._facts.origin import Origin
    from .._system.process import Runner
    from .record import OldProcess


@dataclasses.dataclass(frozen=True)
class ClientPlan(install.Moving):
    """The part of the plan that concerns the client."""

    url: str
    """Where the unit will answer on this host."""
    helpers: Sequence[install.Moving]
    """Programs between node and client, which keep no data."""

    @property
    def account_home(self) -> str:
        """Return the data directory: reth ends where it cannot write below its account's home."""
        return self.home


def check(plan: ClientPlan, folder: TrustedPath, *, run: Runner) -> tuple[Origin, OldProcess]:
    """Refuse what would fail after the stop, or would stop the way back, and change nothing."""
    origin, old = install.check(plan, folder, run=run)
    helpers = [install.check(helper, folder, run=run) for helper in plan.helpers]
    if not install.loses_mount(origin, plan):
        # Podman starts the client together with any container that shares its network.
        for process in (old, *(helper_old for _origin, helper_old in helpers)):
            old_process.refuse_start_at_boot(process, run=run)
    data = plan.home_before
    install.prove_user(plan.pid, data, "the execution client")
    weakness = trust.exposure(data, None, content=False) if data == plan.home else None
    if weakness:
        raise AdoptError(
            f"{data} stays in place, but an account other than root could replace it: {weakness.reason}. To fix it: "
            f"{weakness.remedy}"
        )
    # In a container of root, the client writes what it likes beside the files of another account.
    trouble = tree.unsuitable_entry(data, [os.lstat(data).st_uid, old.uid])
    if trouble:
        raise AdoptError(
            f"The execution client's data directory {data} cannot be adopted, because it contains {trouble}"
        )
    install.assignments(origin, plan, (), run=run)
    for helper, (helper_origin, _old) in zip(plan.helpers, helpers):
        install.assignments(helper_origin, helper, (), run=run)
    return origin, old


def prepare(plan: ClientPlan, folder: TrustedPath, *, run: Runner) -> OldClient:
    """Install everything that the unit needs. After an error the caller removes what was written."""
    origin, old = check(plan, folder, run=run)
    old, owner, written = install.install(origin, old, plan, (), question="--version", run=run)
    helpers = tuple(_prepare_helper(helper, folder, run) for helper in plan.helpers)
    install.write_unit(plan, run=run)
    return OldClient(plan.unit, old, install.home_of(origin, plan), owner.uid, owner.gid, plan.url, written, helpers)


def _prepare_helper(plan: install.Moving, folder: TrustedPath, run: Runner) -> OldHelper:
    origin, old = install.check(plan, folder, run=run)
    old, _owner, written = install.install(origin, old, plan, (), question="", run=run)
    install.write_unit(plan, run=run)
    return OldHelper(plan.unit, old, written)
