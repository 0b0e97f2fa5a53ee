# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Divide a member's configuration into a backup's manifest, its public files and its secrets."""

from __future__ import annotations

import base64
import typing as t
from collections.abc import Mapping

from ...module_utils._backup.manifest import CONFIG
from ...module_utils._backup.software import Saved
from ...module_utils._execution_client.source import from_json
from ...module_utils._node import flags
from ...module_utils._system import unit_file
from ...module_utils._system.paths import MODE_FILES
from ...module_utils._types.backup import Manifest
from ...module_utils._types.profile import Profile
from .._run.vault import Hider
from . import backup_client, backup_config, node_yaml
from .backup_client import Secret
from .backup_config import GENESIS, JWT, SIGNER, VARIABLES
from .secret_files import sources
from .snapshot import Snapshot

_T = t.TypeVar("_T")
_ORIGINS = {SIGNER: "the signing key", "passphrase": "its passphrase", JWT: "the JWT secret"}


class Contents(t.NamedTuple):
    """``files`` are public, by their path in the backup. ``masked`` has the settings that are masked in them."""

    manifest: Manifest
    files: dict[str, bytes]
    secrets: dict[str, bytes]
    masked: list[str]


def divide(profile: Profile, files: Mapping[str, bytes], saved: Saved, hide_vaulted: Hider) -> Contents:
    """``files`` are the node's, by their names in a backup."""
    variables = backup_config.read_variables(profile, files)
    client = from_json(saved.software["client"]) if saved.software["client"] else None
    all_variables = [*variables.values(), backup_client.list_variables(client) if client else {}]
    values = backup_config.secret_values(pair for each in all_variables for pair in each.items())

    def hide(data: _T) -> _T:
        return t.cast("_T", backup_config.mask_values(hide_vaulted(data), values))

    secrets = _list_node_secrets(profile, files, variables)
    software = saved.software.copy()
    software["left_out"] = hide(software["left_out"])
    if client:
        masked_client, client_secrets = backup_client.split_secrets(client, hide)
        software["client"] = masked_client.as_json()
        secrets.update(client_secrets)
        secrets.setdefault(JWT, Secret(base64.b64decode(saved.jwt), _ORIGINS[JWT]))
        for unit, archive in saved.mounted.items():
            origin = f"a tar archive of these files of {unit}.service: {', '.join(software['mounted'][unit])}"
            secrets[backup_client.name_mounted(unit)] = Secret(base64.b64decode(archive), origin)
    mode_files = {name: files[name] for name in MODE_FILES}
    contents = {**{name: secret.content for name, secret in secrets.items()}, **mode_files}
    required = {name for name in secrets if name in files or name == JWT}
    if client and not _is_jwt_shared(contents):
        required.remove(JWT)

    arguments = unit_file.read_arguments_file(files["args.env"].decode("utf-8", "surrogateescape"))
    arguments = flags.mask_arguments(hide(arguments))
    document = flags.mask_settings(hide(node_yaml.load(backup_config.drop_polling(files["evnode.yaml"]))))
    yaml = node_yaml.dump(document).encode()
    node = backup_config.unit_profile(profile)
    node["application_flags"] = flags.mask_arguments(hide(node["application_flags"]))
    manifest: Manifest = {
        "cluster": profile["cluster"],
        "unit": profile["unit"],
        "command_line": [profile["binary"], *arguments],
        "required_secrets": sorted(required),
        "secret_origins": {name: secret.origin for name, secret in secrets.items()},
        "empty_files": [name for name, each in variables.items() if not each],
        "software": software,
        "node": node,
    }
    public = {f"{CONFIG}/{GENESIS}": files[GENESIS], f"{CONFIG}/evnode.yaml": yaml}
    return Contents(manifest, public, contents, backup_config.list_masked(Snapshot(yaml, arguments, {})))


def _list_node_secrets(
    profile: Profile, files: Mapping[str, bytes], variables: Mapping[str, Mapping[str, str]]
) -> dict[str, Secret]:
    paths = dict(zip(backup_config.file_names(profile).values(), sources(profile), strict=True))
    paths[VARIABLES] = f"{profile['unit']}.service"
    secrets = {name: Secret(files[name], f"{_ORIGINS[name]}, {paths[name]}") for name in _ORIGINS if name in files}
    for name, each in variables.items():
        if each:
            secrets[name] = Secret(files[name], backup_client.describe_variables(paths[name], each))
    return secrets


def _is_jwt_shared(secrets: Mapping[str, bytes]) -> bool:
    """Return whether a sidecar, a variable or a flag has a copy, which a generated secret would not match."""
    jwt = secrets[JWT].strip().removeprefix(b"0x")
    return any(jwt in content for name, content in secrets.items() if name != JWT)
