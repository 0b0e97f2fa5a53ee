# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's configuration in a backup."""

from __future__ import annotations

import typing as t

from ...module_utils._types.profile import Profile
from .secret_files import secret_files

GENESIS, SIGNER, VARIABLES = "genesis.json", "signer.json", "variables.env"

_UNIT_KEYS = (
    "unit", "user", "group", "working_directory", "environment", "environment_files", "member_environment_files",
    "limit_nofile", "timeout_stop_s", "after", "binary", "binary_sha256", "home", "yaml_path", "genesis_path",
    "genesis_sha256", "db_path", "chain_id", "proposer_address", "signer", "passphrase_file", "jwt_file",
    "application_flags", "rpc_address", "longest_interval_s",
)  # fmt: skip


def unit_profile(profile: Profile) -> Profile:
    """Return the part of a profile from which a host and its unit can be set up again."""
    return t.cast("Profile", {key: value for key, value in profile.items() if key in _UNIT_KEYS})


def file_names(profile: Profile) -> dict[str, str]:
    """Return the name in a backup for each path in ``secret_files``."""
    known = {
        (profile.get("signer") or {}).get("path"): SIGNER,
        profile.get("passphrase_file"): "passphrase",
        profile.get("jwt_file"): "jwt",
        profile.get("genesis_path"): GENESIS,
    }
    paths = [file["path"] for file in secret_files(profile)]
    return {path: known.get(path) or path.lstrip("/").replace("/", "-") for path in paths}
