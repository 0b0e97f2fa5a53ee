# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report execution clients that need a restart, or whose versions or binaries differ."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from ...module_utils._types.status import Status
from .._findings.finding import ALL, Finding
from .._findings.typed_command import typed_command
from .._run.run import Run
from . import catalog

# The other parts of "reth/v2.5.0-189c0df/x86_64-unknown-linux-gnu" may be the host's name and platform.
_RELEASE = re.compile(r"([^/]+)/(?:.*?/)??(v\d[^/]*)")


def client_software_reasons(_run: Run, statuses: Mapping[str, Status], _producer: str | None) -> Iterator[Finding]:
    clients = {name: status["client_software"] for name, status in statuses.items() if status.get("client_software")}
    for name, client in clients.items():
        if client["restart_reason"]:
            message = f"{name} needs a restart: {client['restart_reason']}."
            remedy = f"Run {typed_command('restart')}"
            yield catalog.RESTART_PENDING(name, message, remedy, command="restart")
    releases = {name: _name_release(client["version"]) for name, client in clients.items() if client["version"]}
    if len(set(releases.values())) < 2:  # ev-reth reports only the version of reth
        checksums = {name: client.get("binary_sha256") for name, client in clients.items()}
        releases = {name: f"SHA-256 {checksum[:12]}" for name, checksum in checksums.items() if checksum}
    if len(set(releases.values())) > 1:
        listed = ", ".join(f"{name} has {release}" for name, release in releases.items())
        message = f"The execution clients have different versions ({listed}), and any member can lead."
        remedy = f"To install the same one on all, run {typed_command('restart', evnode_execution_program='FILE')}"
        yield catalog.EXECUTION_VERSION_DIFFERS(ALL, message, remedy, command="restart")


def _name_release(version: str) -> str:
    found = _RELEASE.match(version)
    return " ".join(found.groups()) if found else version
