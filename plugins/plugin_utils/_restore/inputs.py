# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name all inputs that a restore lacks in one error, so that the operator does not find them one run at a time."""

from __future__ import annotations

import typing as t
from collections.abc import Sequence

from ...module_utils._backup.manifest import BackupError
from ...module_utils._system.errors import printable
from .._config.backup_config import JWT
from .source import Source


class Missing(t.NamedTuple):
    """What the controller lacks. ``files`` and ``settings`` are secrets, and ``others`` complete descriptions.

    ``client_files`` are needed only to install the backup's execution client. ``jwt`` is needed only for a client that
    the operator has installed. ``why_no_client`` is the reason why the backup's client cannot be installed.
    """

    others: Sequence[str] = ()
    files: Sequence[str] = ()
    settings: Sequence[str] = ()
    client_files: Sequence[str] = ()
    jwt: bool = False
    why_no_client: str = ""


class HostInputs(t.TypedDict):
    """See ``inspect`` in ``module_utils/_backup/restore_checks.py``."""

    missing: Sequence[str]
    installs_client: bool
    client_problem: str | None


def require_inputs(source: Source, missing: Missing, host: HostInputs | None = None) -> None:
    """Raise BackupError if anything is missing. Without ``host``, only what every host needs counts."""
    items, files = [*missing.others, *(host["missing"] if host else ())], list(missing.files)
    if host and host["installs_client"]:
        files += missing.client_files
    elif host and missing.jwt:
        files.append(JWT)
    secrets = [f"the value of {setting}" for setting in missing.settings]
    if files:
        origins = source.manifest.get("secret_origins", {})
        listed = [f"{name} ({printable(str(origins[name]), 1000)})" if name in origins else name for name in files]
        secrets.insert(0, f"a directory on the controller in evnode_restore_secrets, with {'; '.join(listed)}")
    if secrets and source.lock:
        secrets = [f"{source.lock}. If it is lost: {', and '.join(secrets)}"]
    items += secrets
    if host and host["client_problem"]:
        items.append(
            f"an execution client on this host, started with the chain's genesis and JWT secret"
            f"{missing.why_no_client}. If one is running, set evnode_execution_service. Found: {host['client_problem']}"
        )
    if items:
        lines = "".join(f"\n  {number}. {item}." for number, item in enumerate(items, 1))
        raise BackupError(f"Nothing was changed. The restore also needs:{lines}")
