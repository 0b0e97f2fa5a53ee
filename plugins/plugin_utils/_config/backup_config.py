# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's configuration in a backup."""

from __future__ import annotations

import re
import typing as t
from collections.abc import Collection, Iterable, Mapping

from ...module_utils._node import flags
from ...module_utils._node.da_polling import without_polling
from ...module_utils._system import unit_file
from ...module_utils._types.profile import Profile
from .secret_files import secret_files
from .snapshot import APPLICATION_FLAGS, Snapshot

GENESIS, SIGNER, JWT, VARIABLES = "genesis.json", "signer.json", "jwt", "variables.env"

_T = t.TypeVar("_T")
# Not a path, a URL, or a short word such as "true", which other settings contain too.
_SECRET_VALUE = re.compile(r"(?!/|\w+://).{8,}")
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
        profile.get("jwt_file"): JWT,
        profile.get("genesis_path"): GENESIS,
    }
    paths = [file["path"] for file in secret_files(profile)]
    return {path: known.get(path) or path.lstrip("/").replace("/", "-") for path in paths}


def variable_files(profile: Profile) -> list[str]:
    """Return the names in a backup of the files from which the unit gets its variables."""
    names = file_names(profile)
    return [VARIABLES, *(names[file["path"]] for file in secret_files(profile) if file.get("environment_file"))]


def read_variables(profile: Profile, contents: Mapping[str, bytes]) -> dict[str, dict[str, str]]:
    """Return the variables in each of ``variable_files`` that exists."""
    return {
        name: unit_file.parse_environment_file(contents[name].decode("utf-8", "replace"))
        for name in variable_files(profile)
        if name in contents
    }


def secret_values(variables: Iterable[tuple[str, str]]) -> list[str]:
    """Return the values of the variables that are named like a secret, longest first."""
    values = [value for name, value in variables if flags.is_secret(name) and _SECRET_VALUE.match(value)]
    return sorted(values, key=len, reverse=True)


def list_masked(snapshot: Snapshot) -> list[str]:
    """Return each masked setting, and where the operator has to set it for a restore."""
    return [
        f"{key} in {'evnode_application_flags' if key == APPLICATION_FLAGS else 'evnode_config_overrides'}"
        for key, value in sorted(snapshot.values().items())
        if flags.HIDDEN in value
    ]


def drop_polling(yaml: bytes) -> bytes:
    """Return evnode.yaml with the operator's DA address. The user name for polling would be masked like a secret."""
    return without_polling(yaml.decode("utf-8", "surrogateescape")).encode("utf-8", "surrogateescape")


def mask_values(data: _T, secrets: Collection[str]) -> _T:
    """Mask ``secrets`` in every text."""
    if isinstance(data, dict):
        return t.cast("_T", {key: mask_values(value, secrets) for key, value in data.items()})
    if isinstance(data, list):
        return t.cast("_T", [mask_values(value, secrets) for value in data])
    if not isinstance(data, str):
        return data
    text: str = data
    for secret in secrets:
        text = text.replace(secret, flags.HIDDEN)
    return t.cast("_T", text)
