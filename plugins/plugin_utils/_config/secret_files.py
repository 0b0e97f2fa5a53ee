# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The files that members get from the sequencer, with their owner and mode."""

from __future__ import annotations

import typing as t
from collections.abc import Sequence

from ...module_utils._types.profile import Profile


class SecretFile(t.TypedDict, total=False):
    """A file that members get, as the module secret_files takes it.

    ``signs``: whether only a node that produces blocks reads it.
    """

    path: str
    signs: bool
    if_held: str
    owner: str
    group: str
    mode: str
    parents_mode: str
    environment_file: bool


def sources(profile: Profile) -> list[str]:
    """Return the path of each of ``secret_files`` on the sequencer."""
    member_paths = _paths(profile.get("member_environment_files"))
    source_paths = dict(zip(member_paths, _paths(profile.get("environment_files")), strict=True))
    return [source_paths.get(file["path"], file["path"]) for file in secret_files(profile)]


def root_paths(profile: Profile) -> list[str]:
    """Return those of ``sources`` and ``secret_files`` that root may read or write.

    Root's unit names the environment files. A profile has another path outside the home only if that unit or the
    inventory names it. Inside the home the service account may have chosen the path, so its own rights must suffice.
    """
    home = f"{profile.get('home')}/"
    named = [(profile.get("signer") or {}).get("path"), profile.get("passphrase_file"), profile.get("jwt_file")]
    return [*(path for path in named if path and not path.startswith(home)), *_paths(profile.get("environment_files"))]


def _paths(named: Sequence[str] | None) -> list[str]:
    """Return paths as systemd has them, where a dash marks a file that may be missing."""
    return [item.removeprefix("-") for item in named or []]


def secret_files(profile: Profile) -> list[SecretFile]:
    """Return path, owner and mode of each file that members get from the sequencer, without its content."""
    signer = profile.get("signer") or {}
    service_owned: SecretFile = {
        "owner": str(profile.get("user")),
        "group": str(profile.get("group")),
        "mode": "0600",
        "parents_mode": "0750",
    }
    # systemd reads environment files as root, whatever User= says. Other programs may use them too, such as
    # /etc/environment, so an identical file is kept as it is.
    root_owned: SecretFile = {"owner": "root", "group": "root", "mode": "0600", "parents_mode": "0755"}
    files: list[SecretFile] = [
        {"path": signer.get("path") or "", "signs": True, "if_held": "replace", **service_owned},
        {"path": profile.get("passphrase_file") or "", "signs": True, "if_held": "replace", **service_owned},
        # The host's execution client reads the JWT secret too.
        {"path": profile.get("jwt_file") or "", "signs": False, "if_held": "keep_closed", **service_owned},
        {"path": profile.get("genesis_path") or "", "signs": False, "if_held": "replace", **service_owned},
    ]
    files += [
        {"path": path, "signs": False, "if_held": "keep", "environment_file": True, **root_owned}
        for path in _paths(profile.get("member_environment_files"))
    ]
    return [file for file in files if file["path"]]
