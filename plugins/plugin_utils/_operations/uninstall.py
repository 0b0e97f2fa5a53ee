# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the sequencer can do without the collection, and list what an uninstall removes and keeps."""

from __future__ import annotations

import typing as t

from ...module_utils._member.client_proxy import HEALTH_PATH
from ...module_utils._system.errors import HaError
from ...module_utils._system.paths import STATE_DIR
from ...module_utils._types.mode import Mode
from .._clients.hosts import is_installed
from .._config.desired import carried_overrides
from .._findings.typed_command import typed_command
from .._preflight.sequencer_problems import (
    UNIT_CHANGED,
    UNIT_INACTIVE,
    UNIT_NOT_LOADED,
    YAML_MISSING,
    YAML_UNREADABLE,
    findings_of,
)
from .._run.registered import Result
from .._run.run import Run

# With one of these, the next start of the unit may not be that of the running node.
_OTHER_START = {rule.id for rule in (UNIT_CHANGED, UNIT_INACTIVE, UNIT_NOT_LOADED, YAML_MISSING, YAML_UNREADABLE)}


class Uninstall(t.TypedDict):
    """``notice`` is printed before the first change, and ``kept`` after the last."""

    notice: t.Sequence[str]
    kept: t.Sequence[str]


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
    installed = run.results.parts(Result.DISCOVERY_SELF, "installed").get(run.sequencer) or {}
    lines = [f"Uninstall the collection from {', '.join(run.names)}. The sequencer on {run.sequencer} keeps running."]
    if port := installed.get("watch_port"):
        lines.append(f"/leader and /metrics on port {port} will disappear. Load balancers must no longer check them.")
    if port and installed.get("client_proxy"):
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
