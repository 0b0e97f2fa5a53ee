# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the sequencer can do without the collection, and list what an uninstall removes and keeps."""

from __future__ import annotations

import typing as t

from ...module_utils._adopt.record import RETURNED
from ...module_utils._proxy.client_proxy import HEALTH_PATH
from ...module_utils._system.errors import HaError
from ...module_utils._system.paths import STATE_DIR
from ...module_utils._types.mode import Mode
from ...module_utils._types.profile import Profile
from .._clients.hosts import is_installed
from .._config.desired import carried_overrides
from .._findings.typed_command import typed_command
from .._preflight.sequencer_home import YAML_MISSING, YAML_UNREADABLE
from .._preflight.sequencer_problems import findings_of
from .._preflight.sequencer_unit import UNIT_CHANGED, UNIT_INACTIVE, UNIT_MISSING, UNIT_NOT_LOADED
from .._run.registered import Result
from .._run.run import Run

# With one of these, the next start of the unit may not be that of the running node.
_OTHER_START = {rule.id for rule in (UNIT_CHANGED, UNIT_INACTIVE, UNIT_NOT_LOADED, YAML_MISSING, YAML_UNREADABLE)}


class Uninstall(t.TypedDict):
    """``notice`` is printed before the first change, and ``kept`` after the last."""

    notice: t.Sequence[str]
    kept: t.Sequence[str]


class Removal(t.TypedDict):
    """``is_undone``: whether the sequencer is back in its container or terminal. ``lines`` are printed at the end."""

    is_undone: bool
    lines: t.Sequence[str]


def plan_removal(run: Run) -> Removal:
    """Raise HaError, with the commands in their order, if an adoption is in the way."""
    phase = (run.results.discovered.get(run.sequencer) or {}).get("adoption")
    profile, uninstalls = run.find_sequencer_profile(), run.settings.get("evnode_uninstall")
    undo = typed_command("adopt", evnode_adopt_undo="true")
    commands = [typed_command("remove"), undo, typed_command("remove", evnode_uninstall="true")]
    if phase == RETURNED and profile and _has_no_unit(profile):
        if left := [
            name for name, each in run.profiles.items() if name != run.sequencer and each["mode"] != Mode.ABSENT
        ]:
            raise HaError(
                f"Nothing was changed, because {', '.join(left)} can only be removed while the sequencer runs in its "
                "unit: that is how the copies of its keys are identified. Run these commands. Each move causes a short "
                f"downtime.{_format_commands([typed_command('adopt'), *commands[: 3 if uninstalls else 2]])}"
            )
        return {"is_undone": True, "lines": _list_kept_after_undo(run) if uninstalls else ["No joiner has a unit."]}
    if phase in (None, RETURNED) or run.chain["state"] != "single":
        return {"is_undone": False, "lines": []}
    if uninstalls:
        raise HaError(
            f"Cannot uninstall, so nothing was changed: the adopt playbook has written the sequencer's unit on "
            f"{run.sequencer}, so you have no unit of your own. To run the sequencer as before and uninstall, run "
            f"these commands.{_format_commands(commands)}"
        )
    return {"is_undone": False, "lines": [f"To run the sequencer as before its adoption, run {undo}"]}


def _has_no_unit(profile: Profile) -> bool:
    return any(finding.id == UNIT_MISSING.id for finding in findings_of(profile))


def _format_commands(commands: t.Sequence[str]) -> str:
    return "".join(f"\n  {number}. {command}" for number, command in enumerate(commands, 1))


def _list_kept_after_undo(run: Run) -> list[str]:
    unit = run.sequencer_profile["unit"]
    adopted = f"  the binaries in /usr/local/lib/{unit}*, the files in /var/lib/{unit}*, and their accounts"
    return [*_list_kept(run), adopted]


def check_uninstall(run: Run) -> Uninstall:
    """Raise HaError unless the operator's own unit and files start the node that is running."""
    if reason := _find_dependency(run):
        raise HaError(f"Cannot uninstall, so nothing was changed: {reason}")
    return {"notice": _describe_loss(run), "kept": _list_kept(run)}


def _find_dependency(run: Run) -> str | None:
    name, profile = run.sequencer, run.sequencer_profile
    service = f"{profile['unit']}.service"
    if profile["provisioned"]:
        return (
            f"the collection has written {service} on {name}, as it does for a restored or replaced sequencer host, so "
            "the node starts from the collection's files. To clean only the joiners, omit evnode_uninstall."
        )
    if profile["mode"] != Mode.UNMANAGED:
        return f"{service} on {name} still has the collection's drop-in. Run {typed_command('rollback')} first."
    if overrides := run.settings.get("evnode_overrides", name):
        return (
            f"evnode_overrides sets {', '.join(overrides)}, so it cannot be checked that {service} starts the same "
            "node by itself. Make the unit pass these values, and delete the setting from the inventory."
        )
    if carried := carried_overrides(run.settings.get("evnode_config_overrides", name)):
        return (
            f"evnode_config_overrides sets {', '.join(carried)}. Check that {profile['yaml_path']} on {name}, and any "
            "tool that writes it, has these values. Then delete them from the inventory."
        )
    for finding in findings_of(profile):
        if finding.id in _OTHER_START:
            return (
                f"{service} on {name} may not start the node that runs now: {finding.found.rstrip('.')}. For the "
                f"remedy, run {typed_command('preflight')}"
            )
    return None


def _describe_loss(run: Run) -> list[str]:
    installed = run.results.parts(Result.DISCOVERY_SELF, lambda each: each["installed"]).get(run.sequencer)
    lines = [f"Uninstall the collection from {', '.join(run.names)}. The sequencer on {run.sequencer} keeps running."]
    if not installed or not (port := installed.get("watch_port")):
        return lines
    lines.append(f"/leader and /metrics on port {port} will disappear. Load balancers must no longer check them.")
    if installed.get("client_proxy"):
        lines.append(
            f"So will the proxy, with {HEALTH_PATH} and its own port (by default {port + 1}). Open client connections "
            f"are reset once, and only {run.sequencer} serves clients afterwards."
        )
    return lines


def _list_kept(run: Run) -> list[str]:
    kept = [
        f"{STATE_DIR}/{run.sequencer_profile['unit']}: the journal, the number of the last cluster, which another "
        "migration needs, and a copy of the original evnode.yaml, which may contain a DA token",
        "the package haproxy, if it was installed for the proxy",
        f"any backups, by default in {run.settings.get('evnode_backup_dir')}",
    ]
    if is_installed(run, "peers"):
        kept.append(
            "the execution client's peers until its next restart, and evnode-peers.toml in geth's data directory"
        )
    return ["The collection is uninstalled. Every host keeps:", *(f"  {line}" for line in kept)]
