# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the lost node from a backup's manifest, or from a member's home.

Root creates an account and writes files at the paths in a manifest, which anyone with access to the backup storage
could have changed. So every value is validated. Without the backup's checksum, unusual paths need a confirmation.
"""

from __future__ import annotations

import base64
import hashlib
import posixpath
import re
import typing as t
from collections.abc import Collection, Mapping, Sequence

from ...module_utils._backup.manifest import CHECKSUMS, CONFIG, FORMAT, MANIFEST, SECRETS, VAULT, BackupError
from ...module_utils._execution_client.source import from_json
from ...module_utils._member.store import member_path, sibling_path
from ...module_utils._node import flags
from ...module_utils._system import bundled_libraries, unit_file, unit_writer
from ...module_utils._system.as_account import is_system_dir
from ...module_utils._system.expansion import EXPANDABLE, is_expandable
from ...module_utils._system.json_text import parse_json
from ...module_utils._types.backup import Manifest
from ...module_utils._types.profile import Profile
from ...module_utils._types.readings import Raw
from ...module_utils._upgrade.backups import convert_manifest
from .._config import node_yaml
from .._config.backup_config import GENESIS, SIGNER, VARIABLES, unit_profile, variable_files
from .._config.profile import ProfileBuilder
from .._run import backup_vault
from .._run.run import Run

_PATH = r"(/(?!\.\.?(/|$))[^/\x00-\x1f\x7f]{1,255}){1,32}"
_ACCOUNT = r"[A-Za-z_][A-Za-z0-9_.-]{0,31}"
_TEXT = r"[^\x00-\x1f\x7f]{0,4096}"
_SHA256 = r"[0-9a-f]{64}"
_MAX_ITEMS = 1000
# Files in these directories grant a login, or name commands to run.
_ACCOUNT_CONFIG = re.compile(r"/\.(ssh|aws)(/|$)")


class _Field(t.NamedTuple):
    """A text that matches ``pattern``, or a list of them. Without a pattern, a number that is not negative."""

    pattern: str | None = None
    is_list: bool = False
    is_optional: bool = False

    def accepts(self, value: object) -> bool:
        if value is None:
            return self.is_optional
        if self.pattern is None:
            return isinstance(value, (int, float)) and 0 <= value < 2**63
        items = value if isinstance(value, list) else [value]
        is_valid = all(isinstance(item, str) and re.fullmatch(self.pattern, item) for item in items)
        return isinstance(value, list) == self.is_list and len(items) <= _MAX_ITEMS and is_valid


_FIELDS = {
    "chain_id": _Field(_TEXT),
    "height": _Field(),
    "hash": _Field(_SHA256, is_optional=True),
    "halt_height": _Field(is_optional=True),
    "next_proposer": _Field(_TEXT, is_optional=True),
    "cluster": _Field(),
    "unit": _Field(_TEXT),
    "command_line": _Field(_TEXT, is_list=True),
    "execution_client": _Field(_TEXT, is_optional=True),
    "required_secrets": _Field(r"[^/\x00-\x1f\x7f]{1,255}", is_list=True),
    "empty_files": _Field(_TEXT, is_list=True),
    "file_count": _Field(),
    "node.user": _Field(_ACCOUNT),
    "node.group": _Field(_ACCOUNT),
    "node.binary": _Field(_PATH),
    "node.binary_sha256": _Field(_SHA256),
    "node.home": _Field(_PATH),
    "node.db_path": _Field(_PATH),
    "node.signer.type": _Field(_TEXT),
    "node.signer.path": _Field(rf"{_PATH}(?<=/signer\.json)", is_optional=True),
    "node.passphrase_file": _Field(_PATH, is_optional=True),
    "node.jwt_file": _Field(_PATH, is_optional=True),
    "node.working_directory": _Field(f"/{_TEXT}"),
    "node.environment": _Field(_TEXT, is_list=True),
    "node.environment_files": _Field(f"-?{_PATH}", is_list=True),
    "node.member_environment_files": _Field(f"-?{_PATH}", is_list=True),
    "node.limit_nofile": _Field(r"infinity|[0-9]{1,20}"),
    "node.timeout_stop_s": _Field(is_optional=True),
    "node.after": _Field(_TEXT, is_list=True),
    "node.longest_interval_s": _Field(),
}
_SOFTWARE_FIELDS = {
    "software.machine": _Field(_TEXT),
    "software.files": _Field(_TEXT, is_list=True),
    "software.timestamp": _Field(),
    "software.left_out": _Field(r"[^\0]*", is_list=True),
}


class Source(t.NamedTuple):
    """A lost member. ``files`` are named as in a backup's ``secrets``. A home has no ``backup_id`` and no height.

    ``decrypted`` lists the files that were encrypted. ``lock`` names the password with which they could not be read.
    ``unusual`` has the paths that need a confirmation, unless the backup has the right checksum.
    """

    backup_id: str | None
    manifest: Manifest
    yaml: bytes
    arguments: Sequence[str]
    files: Mapping[str, bytes]
    decrypted: Collection[str] = ()
    lock: str | None = None
    unusual: Sequence[str] = ()


def confirmed_overrides(run: Run) -> dict[str, str]:
    """Return ``evnode_overrides`` without its empty values, which confirm nothing."""
    return {name: str(value) for name, value in run.settings.get("evnode_overrides").items() if value}


def from_backup(backup_id: str, files: Mapping[str, bytes], unit: str, overrides: Mapping[str, str]) -> Source:
    """Return the member in a backup, whose small ``files`` have been verified. Raises BackupError."""
    manifest = _parse_manifest(files[MANIFEST])
    if manifest["unit"] != unit:
        raise BackupError(f"The backup is of the unit {manifest['unit']!r}, not of {unit}. Correct evnode_service")
    for name in (GENESIS, "evnode.yaml"):
        if f"{CONFIG}/{name}" not in files:
            raise BackupError(f"The backup is incomplete: {CONFIG}/{name} is missing. Use another backup")
    node, genesis = manifest["node"], files[f"{CONFIG}/{GENESIS}"]
    if hashlib.sha256(genesis).hexdigest() != node.get("genesis_sha256"):
        raise BackupError(f"{CONFIG}/{GENESIS} in the backup is not the genesis of its blocks. Use another backup")
    node["unit"] = unit
    unusual = _list_unusual_paths(node, overrides)
    _refuse_overwritten_binary(node)
    config = f"{node['home']}/config"
    node.update({"yaml_path": f"{config}/evnode.yaml", "genesis_path": f"{config}/{GENESIS}"})
    # systemd would log their lines as invalid assignments.
    if keys := sorted({SIGNER, "passphrase", "jwt"}.intersection(variable_files(node))):
        raise BackupError(f"The backup's {MANIFEST} uses {keys[0]} as an environment file. Use another backup")
    secrets = {name.partition("/")[2]: content for name, content in files.items() if name.startswith(f"{SECRETS}/")}
    decrypted, lock = {}, None
    try:
        decrypted = backup_vault.decrypt(files[VAULT]) if VAULT in files else {}
    except backup_vault.LockedError as exc:
        lock = exc.message
    empty = dict.fromkeys({*manifest["empty_files"]}.intersection(variable_files(node)), b"")
    secrets = {**empty, **secrets, **decrypted}
    arguments = manifest["command_line"][1:]
    if "args.env" in secrets:
        arguments = unit_file.read_arguments_file(secrets["args.env"].decode("utf-8", "replace"))
    if (flags.parse(arguments).subcommand or "start") not in flags.SUBCOMMANDS:  # "keys" can print the signing key
        raise BackupError("The command line in the backup does not start a node. Use another backup")
    yaml = secrets.get("evnode.yaml", files[f"{CONFIG}/evnode.yaml"])
    return Source(backup_id, manifest, yaml, arguments, {**secrets, GENESIS: genesis}, list(decrypted), lock, unusual)


def _parse_manifest(content: bytes) -> Manifest:
    try:
        manifest = parse_json(content)
    except ValueError:
        manifest = None
    if not isinstance(manifest, dict) or manifest.get("format") != FORMAT:
        raise BackupError(
            f"The backup's {MANIFEST} is damaged, or from a later version of the collection. Upgrade the collection, "
            "or use another backup"
        )
    manifest = convert_manifest(manifest)
    for name, field in {**_FIELDS, **(_SOFTWARE_FIELDS if manifest["software"] is not None else {})}.items():
        *sections, key = name.split(".")
        section: object = manifest
        for part in sections:
            section = section.get(part) if isinstance(section, dict) else None
        if not isinstance(section, dict) or key not in section or not field.accepts(section[key]):
            raise BackupError(f"{name} in the backup's {MANIFEST} is missing or invalid. Use another backup")
        if _PATH in (field.pattern or "") and is_expandable(str(section[key])):
            raise BackupError(
                f"{name} in the backup's {MANIFEST} is invalid, because it contains {EXPANDABLE}. If the node really "
                f"had that path, replace it in the backup's manifest and configuration, and update {CHECKSUMS}"
            )
    _require_valid_client(manifest)
    return t.cast("Manifest", {**manifest, "node": unit_profile(manifest["node"])})


def _require_valid_client(manifest: Mapping[str, t.Any]) -> None:
    """Only its form is checked, because nothing is installed from it unless the backup has the right checksum."""
    software = manifest["software"] or {"client": None, "mounted": {}}
    try:
        if software["client"] is not None:
            from_json(software["client"])
        is_valid = isinstance(software["mounted"], dict) and isinstance(manifest["secret_origins"], dict)
    except (KeyError, TypeError):
        is_valid = False
    if not is_valid:
        raise BackupError(
            f"The execution client in the backup's {MANIFEST} is invalid, or from a later version of the collection. "
            "Upgrade the collection, or use another backup"
        )


def is_adopted_file(node: Profile, path: str) -> bool:
    """Return whether this is where ``adopt`` puts a file that was outside the container's home."""
    return node["home"] == f"/var/lib/{node['unit']}/home" and posixpath.dirname(path) == f"{node['home']}-files"


def _list_unusual_paths(node: Profile, overrides: Mapping[str, str]) -> list[str]:
    """Return the lines that evnode_overrides lacks. Raises BackupError if it contradicts the backup."""
    home, key_file = node["home"], node["signer"]["path"]
    if key_file and not node["passphrase_file"]:
        raise BackupError(f"The backup's {MANIFEST} has a signing key without a passphrase file. Use another backup")
    paths = {
        "db_path": node["db_path"],
        "signer_path": posixpath.dirname(key_file) if key_file else None,
        "passphrase_file": node["passphrase_file"],
        "jwt_file": node["jwt_file"],
    }
    outside = {name: path for name, path in paths.items() if path and not f"{path}/".startswith(f"{home}/")}
    unusual = {name: path for name, path in outside.items() if not is_adopted_file(node, path)}
    unusual.update({name: path for name, path in paths.items() if path and _ACCOUNT_CONFIG.search(path)})
    # A hidden directory in the home of another account could hold that account's startup files or SSH keys.
    is_foreign = re.match(rf"/(root|var/lib/evnode-ha)(/|$)|/home/(?!{re.escape(node['user'])}(/|$))", home)
    if is_system_dir(home) or is_foreign:
        unusual["home"] = home
    usual = rf"/usr/(local/)?bin/|/usr/local/lib/(evnode|{re.escape(node['unit'])}/)|/opt/|{re.escape(home)}/"
    if not re.match(usual, node["binary"]):
        unusual["binary"] = node["binary"]
    values = {**paths, "home": home, "binary": node["binary"], "user": node["user"], "group": node["group"]}
    for name, value in values.items():
        if name in overrides and posixpath.normpath(overrides[name]).removesuffix("/signer.json") != value:
            raise BackupError(
                f"evnode_overrides sets {name} to {overrides[name]}, but the backup has {value}. A restore keeps the "
                "accounts and paths of the backup. Correct evnode_overrides"
            )
    return [f"{name}: {path}" for name, path in unusual.items() if name not in overrides]


def _refuse_overwritten_binary(node: Profile) -> None:
    """The binary gets the signing key, so no file of the backup may replace it or its libraries."""
    binary = node["binary"]
    libraries = posixpath.join(posixpath.dirname(binary), bundled_libraries.LIBRARY_DIR)
    secrets = (node["signer"]["path"], node["passphrase_file"], node["jwt_file"])
    for path in filter(None, (node["db_path"], member_path(node["db_path"]), sibling_path(node["db_path"]), *secrets)):
        if f"{binary}/".startswith(f"{path}/") or f"{path}/".startswith(f"{libraries}/"):
            raise BackupError(
                f"{path} from the backup would overwrite the binary {binary} or its libraries. Use another backup"
            )


def read_home(raw: Raw, yaml: bytes, overrides: Mapping[str, str]) -> Source:
    """Return the member whose home has this copy of its evnode.yaml, without its other files. Raises BackupError.

    The rest comes from the unit on this host, if there is one, and from ``evnode_overrides``.
    """
    content = base64.b64encode(yaml).decode()
    path = raw["yaml"]["path"]
    builder = ProfileBuilder(
        {**raw, "yaml": {"path": path, "content_path": path, "present": True, "content": content}}, overrides
    )
    for finding, remedy in builder.refused_paths():
        raise BackupError(f"{finding}; {remedy}")
    node = unit_profile(builder.profile(None))
    unknown = {"binary": not node["binary"], "passphrase_file": node["signer"]["path"] and not node["passphrase_file"]}
    if missing := [name for name, is_unknown in unknown.items() if is_unknown]:
        raise BackupError(
            f"A node home does not record its command line. Set {' and '.join(missing)} in evnode_overrides, and the "
            "application's flags in evnode_application_flags. Or restore the sequencer's original unit, disabled"
        )
    settings = node_yaml.flatten(node_yaml.load(yaml))
    suffix = re.search(r"-([0-9]{1,6})$", str(settings.get("raft.raft_dir")))
    number = int(suffix[1]) if suffix and str(settings.get("raft.node_id")).endswith(suffix[0]) else 1
    variables = unit_writer.environment_file(unit_writer.variables_from(raw["unit_settings"]["environment"]))
    manifest: Manifest = {"node": node, "cluster": number}
    # The copy of evnode.yaml has every setting, and is newer than the flags of the original unit.
    arguments = ["start", *flags.parse(raw["arguments"]).application]
    return Source(None, manifest, yaml, arguments, {VARIABLES: variables.encode()})
