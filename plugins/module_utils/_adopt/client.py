# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepare a unit for the sequencer's execution client, while node and client keep running in their containers."""

from __future__ import annotations

import dataclasses
import os
from collections.abc import Sequence

from .._facts.origin import Origin
from .._system import tree, trust
from .._system.process import Runner
from .._system.trusted_path import TrustedPath
from . import install, old_process
from .record import AdoptError, OldClient, OldHelper, OldProcess


@dataclasses.dataclass(frozen=True)
class ClientPlan(install.ProcessPlan):
    """The part of the plan that concerns the client."""

    url: str
    """The JSON-RPC URL of the new unit on this host."""
    helpers: Sequence[install.ProcessPlan]
    """Stateless sidecars between node and client."""

    @property
    def account_home(self) -> str:
        """The data directory, because reth exits if it cannot write below its account's home."""
        return self.home


def check(plan: ClientPlan, directory: TrustedPath, *, run: Runner) -> tuple[Origin, OldProcess]:
    """Raise AdoptError for anything that would fail after the stop or prevent a rollback. Changes nothing."""
    origin, old = install.check(plan, directory, run=run)
    helpers = [install.check(helper, directory, run=run) for helper in plan.helpers]
    if not install.loses_mount(origin, plan):
        # Podman starts the client together with any container that shares its network.
        for process in (old, *(helper_old for _origin, helper_old in helpers)):
            old_process.refuse_start_at_boot(process, run=run)
    data = plan.home_before
    install.verify_exclusive_use(plan.pid, data, "the execution client")
    exposed = trust.exposure(data, None, content=False) if data == plan.home else None
    if exposed:
        raise AdoptError(
            f"{data} stays in place, but an account other than root could replace it: {exposed.reason}. To fix it: "
            f"{exposed.remedy}"
        )
    # A client that runs as root in its container creates root's files next to those of the directory's owner.
    problem = tree.find_unsuitable_entry(data, [os.lstat(data).st_uid, old.uid])
    if problem:
        raise AdoptError(
            f"The execution client's data directory {data} cannot be adopted, because it contains {problem}"
        )
    install.assignments(origin, plan, (), run=run)
    for helper, (helper_origin, _old) in zip(plan.helpers, helpers):
        install.assignments(helper_origin, helper, (), run=run)
    return origin, old


def prepare(plan: ClientPlan, directory: TrustedPath, *, run: Runner) -> OldClient:
    """Install everything that the unit needs. After an error the caller removes what was written."""
    origin, old = check(plan, directory, run=run)
    old, owner, written = install.install(origin, old, plan, (), version_argument="--version", run=run)
    helpers = tuple(_prepare_helper(helper, directory, run) for helper in plan.helpers)
    install.write_unit(plan, run=run)
    return OldClient(plan.unit, old, install.home_of(origin, plan), owner.uid, owner.gid, plan.url, written, helpers)


def _prepare_helper(plan: install.ProcessPlan, directory: TrustedPath, run: Runner) -> OldHelper:
    origin, old = install.check(plan, directory, run=run)
    old, _owner, written = install.install(origin, old, plan, (), version_argument="", run=run)
    install.write_unit(plan, run=run)
    return OldHelper(plan.unit, old, written)
