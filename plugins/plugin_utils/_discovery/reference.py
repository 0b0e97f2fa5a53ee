# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the member that has the role of the sequencer host in this run. Everything else reads ``Run.sequencer``."""

from __future__ import annotations

from collections.abc import Mapping

from ...module_utils._system.errors import HaError
from .._config.sources import configs_of
from .._run.actions import select_actions
from .._run.chain import SequencerChoice
from .._run.members import Host, hosts_from
from .._run.run import Run
from .._run.sequencer_host import describe_inventory_edit, find_recorded_sequencer, list_stand_ins, needs_stand_in
from .._run.vault import Verbatim


def choose_reference(run: Run) -> Verbatim[SequencerChoice]:
    """Return that member. Raises HaError if the run must wait for an edit of the inventory."""
    # A run that reads the hosts again is about to roll back, and must keep its coordinator.
    if run.chain or len(run.sequencers) > 1 or not run.sequencer:
        return {"name": run.sequencer, "kind": run.sequencer_choice["kind"], "notice": ""}
    if run.mix_up:  # the next task refuses the run, or starts stopped members first
        return {"name": run.sequencer, "kind": "inventory", "notice": ""}
    profiles, listed, tags = run.profiles, run.inventory_sequencer, run.tags.selected
    hosts = hosts_from({name: profiles.get(name) for name in run.names})
    target = run.settings.rollback_target if "rollback" in tags else ""
    if recorded := find_recorded_sequencer(hosts, run.ids, target or listed):
        return _follow_records(run, recorded, target)
    if target and target != listed:
        return {
            "name": target,
            "kind": "target",
            "notice": f"{target} takes the place of {listed}, the sequencer host.",
        }
    # A stand-in must not become the single sequencer: no run picks that host by itself.
    if "rollback" not in tags and (found := _find_stand_in(run, hosts)):
        return found
    return {"name": listed, "kind": "inventory", "notice": ""}


def _follow_records(run: Run, recorded: str, target: str) -> SequencerChoice:
    fact = f"A rollback has made {recorded} the single sequencer."
    if target:
        raise HaError(f"{fact} A rollback to {target} could fork the chain. Nothing was changed.")
    if not select_actions(run.tags.selected, lambda action: action.before_inventory_edit):
        edit = describe_inventory_edit(run.inventory_sequencer, recorded)
        raise HaError(f"{fact} Nothing was changed. Update the inventory first: {edit} or remove it.")
    return {"name": recorded, "kind": "recorded", "notice": fact}


def _find_stand_in(run: Run, hosts: Mapping[str, Host]) -> SequencerChoice | None:
    listed = run.inventory_sequencer
    host = hosts.get(listed, Host())
    if not needs_stand_in(host, is_wiped=run.settings.get("evnode_wiped") == listed):
        return None
    records = {name: on_disk["original"] for name, on_disk in configs_of(run).items() if on_disk["original"]}
    names = list_stand_ins(hosts, run.ids, records, listed)
    if not names:
        return None
    reason = "could not be queried" if host.mode is None else "is not set up as a member"
    notice = f"NOTE: {listed} {reason}, so this run takes the chain's settings from the records of {names[0]}."
    return {"name": names[0], "kind": "stand-in", "notice": notice}
