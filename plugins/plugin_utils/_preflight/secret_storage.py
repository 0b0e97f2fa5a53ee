# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks of secrets that exist only at run time, which a copy cannot provide on new members."""

from __future__ import annotations

from collections.abc import Iterator

from .._findings.finding import BLOCK, Finding, declare_rule
from .evidence import Evidence

SECRET_CREDENTIAL = declare_rule(
    "secret-credential",
    BLOCK,
    why="The units of new members have no `LoadCredential=` or `LoadCredentialEncrypted=`, so their nodes could not "
    "read this secret. The collection does not write a decrypted credential to disk.",
    evidence="whether the path of the signing key, its passphrase or the JWT secret leads into `/run/credentials`.",
    message="{found} is a systemd credential, which new members would not have",
    remedy="put the secret into a file that only the service account can read, name that file in the unit, and "
    "restart the sequencer{downtime}. To keep it off the disks, create the file below /run at every boot of every "
    "member",
)
SECRET_IN_MEMORY = declare_rule(
    "secret-in-memory",
    BLOCK,
    why="A copy of a secret on a memory file system is lost at the next reboot, and the node then cannot start.",
    evidence="the file systems of the signing key, its passphrase, the JWT secret and the environment files, and "
    "whether a new member already has them. It cannot tell whether they return after a reboot.",
    message="{found}, and this host does not have that file",
    remedy="provide the same file on this host at every boot, for example with your secrets agent, or move it to a "
    "disk on the sequencer",
)


def check_secret_storage(evidence: Evidence) -> Iterator[Finding]:
    origin = evidence.sequencer_host
    if evidence.complete or not origin:
        return
    joining = {name: host for name, host in evidence.answering.items() if name in evidence.options["joining"]}
    for path, source in origin.get("secret_storage", {}).items():
        if source["kind"] == "credential" and joining:
            yield SECRET_CREDENTIAL(evidence.sequencers[0], "a secret in a regular file", path)
            continue
        for name, host in joining.items():
            own = host.get("secret_storage", {}).get(path)
            if own and source["present"] and not own["present"] and "memory" in (source["kind"], own["kind"]):
                where = "on the sequencer" if source["kind"] == "memory" else "here"
                yield SECRET_IN_MEMORY(name, f"{path} at every boot", f"{path} is on a memory file system {where}")
