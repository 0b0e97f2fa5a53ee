# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the files and the plan of a restore from the lost member and the inventory. Both contain secrets."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import os
import typing as t
from collections.abc import Collection, Mapping
from pathlib import Path

from ...module_utils._backup.manifest import BackupError
from ...module_utils._backup.restore_plan import Plan
from ...module_utils._member.secret_files import MAX_FILE_BYTES
from ...module_utils._node import flags, signer
from ...module_utils._node.da_client import DaSettings
from ...module_utils._node.host_address import rewrite_for_host
from ...module_utils._records.node import node_record
from ...module_utils._system import unit_file, unit_writer
from ...module_utils._system.host_port import host_of
from ...module_utils._system.json_text import parse_json
from ...module_utils._system.paths import CONFIG_DIR, MARK
from ...module_utils._types.profile import Profile, SettingFacts
from .._config import effective, member_files, signer_file
from .._config.backup_config import GENESIS, JWT, SIGNER, VARIABLES, file_names, list_masked, variable_files
from .._config.desired import carried_overrides
from .._config.original import Original, without_generated
from .._config.secret_files import SecretFile, root_paths, secret_files
from .._config.snapshot import Snapshot
from .._config.sources import inventory_inputs
from .._run.run import Run, cluster_suffix
from .._run.running_nodes import instrumentation_ports
from . import gate, software, tampering
from .inputs import Missing
from .source import Source, confirmed_overrides, is_adopted_file

_MAX_COPY_TIMEOUT_S = 10**6
_MAX_MEMBERS = 16


class Restore(t.NamedTuple):
    """The plan for the host, two options of the module secret_files, and the address of the signing key.

    The plan is incomplete if anything is ``missing``.
    """

    plan: Plan
    files: list[Mapping[str, object]]
    root_paths: list[str]
    signer_address: str | None
    halt_height: int = 0
    """The chain's last block, if the backup was written during a halt."""
    missing: Missing = Missing()


def build_restore(run: Run, source: Source) -> Restore:
    """Raises BackupError for a wrong input."""
    manifest, address = source.manifest, run.addresses[run.sequencer]
    given, overrides = _read_given_secrets(run, source), confirmed_overrides(run)
    _refuse_changed_backup(run, source, given)
    contents = {**source.files, **given}
    is_trusted = bool(source.backup_id) and not tampering.is_waived(run)
    node = _with_genesis(manifest["node"], contents[GENESIS], manifest.get("chain_id"))
    signer_address = _check_signer(source, node, contents)
    if signer_address and "passphrase" in contents:
        _check_passphrase(contents, given)
    node["binary_sha256"] = _binary_checksum(run, node.get("binary_sha256") if source.backup_id else None)

    old_settings = Snapshot(source.yaml, source.arguments, {}).settings()
    old_address = host_of(str(old_settings.get("raft.raft_addr"))) or address
    modes = _build_modes(run, source, node, old_address)
    single = modes["single"]
    for snapshot in modes.values() if source.backup_id else ():
        tampering.require_checked_paths(node, snapshot, run.settings.get("evnode_application_flags") or [])
    settings = single.settings()
    rpc_address = effective.on_loopback(str(effective.effective({}, settings)["rpc.address"].value))
    node["rpc_address"] = run.settings.get("evnode_overrides").get("rpc_address") or rpc_address
    node["application_flags"] = flags.parse(single.arguments).application
    variables = unit_file.parse_environment_file(contents.get(VARIABLES, b"").decode("utf-8", "replace"))
    node["environment"] = list(variables)
    da = DaSettings.from_node_settings(settings).with_proxy({**_unit_variables(node, contents), **single.environment})
    files = _secret_files(node, contents, is_backup=bool(source.backup_id))
    files += [file for mode, snapshot in modes.items() for file in _mode_files(node, mode, snapshot)]

    cluster = max(int(manifest["cluster"]), 1)
    raft_dir = run.settings.get("evnode_config_overrides").get("raft.raft_dir") or f"{node['home']}/raft"
    plan = Plan(
        source=run.settings.get("evnode_restore_from"),
        backup_id=source.backup_id,
        file_count=manifest.get("file_count", 0),
        height=int(manifest.get("height", 0)),
        block_hash=manifest.get("hash"),
        node=node,
        environment=list(
            rewrite_for_host([f"{name}={value}" for name, value in variables.items()], old_address, address)
        ),
        confirmed=list(overrides),
        cluster=cluster,
        raft_dir=f"{raft_dir}{cluster_suffix(cluster + 1)}",
        old_members=effective.raft_members(old_settings, _MAX_MEMBERS),
        client=_execution_client(run, node),
        client_kind=manifest.get("execution_client"),
        da=da._asdict(),
        full_nodes=run.settings.get("evnode_restore_full_nodes"),
        timeout=run.settings.get("evnode_health_timeout") + node["longest_interval_s"],
        copy_timeout=min(run.settings.get("evnode_copy_timeout") or _MAX_COPY_TIMEOUT_S, _MAX_COPY_TIMEOUT_S),
        is_binary_name_confirmed=_is_binary_name_confirmed(run, node),
        node_ports=_list_node_ports(settings) if run.settings.get("evnode_client_proxy") else None,
        ignored_headers=list(gate.read_ignored_headers(run).values()),
        software=software.plan_software(run, source, contents, is_trusted=is_trusted),
        address=address,
    )
    missing = _find_missing(run, source, contents, is_trusted=is_trusted)._replace(settings=list_masked(single))
    as_root = _root_paths(source, overrides, is_trusted=is_trusted)
    return Restore(plan, files, as_root, signer_address, int(manifest.get("halt_height") or 0), missing)


def _find_missing(run: Run, source: Source, contents: Collection[str], *, is_trusted: bool) -> Missing:
    """A missing checksum counts as one that matches, so that the list has nothing that it will make unnecessary."""
    manifest, others = source.manifest, []
    if is_trusted and not tampering.read_checksum(run):
        others.append(tampering.CHECKSUM_INPUT)
    if not run.settings.get("evnode_program") and not (is_trusted and software.has_binary(source)):
        reason = software.explain_absence(source, "node binary", is_saved=software.has_binary(source))
        others.append(f"the node binary in evnode_program{reason}")
    if source.unusual and not is_trusted:
        others.append(
            "a confirmation of paths outside the usual locations, at which the restore would write as root. If they "
            f"are correct, add them to evnode_overrides: {', '.join(source.unusual)}"
        )
    node, saved = manifest["node"], manifest.get("software")
    optional = {path[1:] for path in node["member_environment_files"] if path.startswith("-")}
    required = {name for path, name in file_names(node).items() if path not in optional}
    has_client = bool(saved and saved["client"])
    needs_jwt = JWT in required and JWT not in contents
    if has_client and is_trusted:
        required.discard(JWT)
    return Missing(
        others=others,
        files=sorted(name for name in {*required, *manifest.get("required_secrets", [])} if name not in contents),
        client_files=[name for name in software.list_client_secrets(source) if name not in contents],
        jwt=needs_jwt and JWT not in {*required, *manifest.get("required_secrets", [])},
        why_no_client=""
        if has_client and is_trusted
        else software.explain_absence(source, "client", is_saved=has_client),
    )


def with_jwt(restore: Restore, jwt: bytes) -> Restore:
    """Return the restore with the node's copy of a JWT secret that the host has generated."""
    node = restore.plan.node
    (file,) = (file for file in secret_files(t.cast("Profile", node)) if file["path"] == node["jwt_file"])
    return restore._replace(files=[*restore.files, {**file, "content": _encode(jwt)}])


def _list_node_ports(settings: Mapping[str, object]) -> list[int]:
    in_effect = effective.effective({}, settings)
    own = {effective.port_of(str(in_effect[key].value), key) for key in ("rpc.address", "p2p.listen_address")}
    facts: dict[str, SettingFacts] = {
        key: {"value": each.value, "origin": each.origin} for key, each in in_effect.items()
    }
    return sorted(own | instrumentation_ports(facts))


def _unit_variables(node: Profile, contents: Mapping[str, bytes]) -> dict[str, str]:
    texts = [contents.get(name, b"").decode("utf-8", "replace") for name in variable_files(node)]
    return {name: value for text in texts for name, value in unit_file.parse_environment_file(text).items()}


def _refuse_changed_backup(run: Run, source: Source, given: Collection[str]) -> None:
    if expected := tampering.read_checksum(run):
        tampering.require_checksum(source.backup_id, expected)
    elif source.backup_id and tampering.is_waived(run):
        unverified = {name: content for name, content in source.files.items() if name not in given}
        node = source.manifest["node"]
        tampering.refuse_code_loading(node, unverified)
        tampering.refuse_unused_key(node, [*given, *source.decrypted])
        tampering.refuse_privileged_group(node, confirmed_overrides(run))


def _is_binary_name_confirmed(run: Run, node: Profile) -> bool:
    is_operators_name = os.path.basename(node["binary"]) == os.path.basename(run.settings.get("evnode_program"))
    return is_operators_name or "binary" in confirmed_overrides(run) or bool(tampering.read_checksum(run))


def _root_paths(source: Source, overrides: Mapping[str, str], *, is_trusted: bool) -> list[str]:
    """Return the files that root may write. Discovery has checked those of a home, and of an unchanged backup."""
    node = source.manifest["node"]
    if not source.backup_id:
        return list(file_names(node))
    paths = [os.path.normpath(overrides[name]) for name in ("passphrase_file", "jwt_file") if name in overrides]
    paths += [
        path for path in root_paths({**node, "environment_files": []}) if is_trusted or is_adopted_file(node, path)
    ]
    if "signer_path" in overrides:
        paths.append(os.path.join(os.path.normpath(overrides["signer_path"]).removesuffix(f"/{SIGNER}"), SIGNER))
    return paths


def _read_given_secrets(run: Run, source: Source) -> dict[str, bytes]:
    directory = run.settings.get("evnode_restore_secrets")
    if not directory:
        return {}
    names = {*file_names(source.manifest["node"]).values(), SIGNER, JWT, VARIABLES} - {GENESIS}
    names.update(name for name in software.list_client_secrets(source) if "/" not in name)
    contents = {}
    for path in (Path(os.path.expanduser(directory), name) for name in names):
        try:
            if path.is_file():
                if path.stat().st_size > MAX_FILE_BYTES:
                    raise BackupError(
                        f"{path} is larger than {MAX_FILE_BYTES >> 20} MiB. Check that it is the right file"
                    )
                contents[path.name] = path.read_bytes()
        except OSError as exc:
            raise BackupError(f"Cannot read {path} on the controller: {exc.strerror}") from exc
    return contents


def _with_genesis(node: Profile, content: bytes, chain_id: str | None) -> Profile:
    try:
        genesis = parse_json(content)
        return {
            **node,
            "chain_id": chain_id or str(genesis["chain_id"]),
            "genesis_sha256": hashlib.sha256(content).hexdigest(),
            "proposer_address": str(genesis["proposer_address"]),
            "da_start_height": int(genesis.get("da_start_height") or 0),
        }
    except (ValueError, LookupError, TypeError, AttributeError):
        raise BackupError(f"The backup's {GENESIS} is not a valid genesis. Use another backup") from None


def _check_signer(source: Source, node: Profile, contents: Mapping[str, bytes]) -> str | None:
    """Return the address of the signing key, None for a KMS. The synced node's proposer is checked later."""
    if not node["signer"]["path"] or SIGNER not in contents:
        return None
    address = signer.address_of(contents[SIGNER], SIGNER)
    # A chain can change its proposer. A manifest records that, but in a home only the home's own key shows it.
    is_own_key = not source.backup_id and contents[SIGNER] == source.files.get(SIGNER)
    if not is_own_key and address not in (node["proposer_address"], source.manifest.get("next_proposer")):
        raise BackupError(
            f"The signing key has the address {address}, but the genesis in the backup has the proposer "
            f"{node['proposer_address']!r}. The key or the backup is of another chain. Correct evnode_restore_secrets "
            "or evnode_restore_from"
        )
    return address


def _check_passphrase(contents: Mapping[str, bytes], given: Collection[str]) -> None:
    """If the controller cannot test the key, only the node's binary does so, after the copy."""
    with contextlib.suppress(signer_file.CannotDecryptError):
        if signer_file.decrypt(contents[SIGNER], contents.get("passphrase", b"")) is None:
            origin = {
                name: "evnode_restore_secrets" if name in given else "the backup" for name in (SIGNER, "passphrase")
            }
            raise BackupError(
                f"The passphrase from {origin['passphrase']} does not decrypt {SIGNER} from {origin[SIGNER]}. A "
                "rotation changes both files, so put a matching pair into evnode_restore_secrets, or neither if the "
                "backup has both"
            )


def _binary_checksum(run: Run, backed_up: str | None) -> str:
    binary, stated = run.settings.get("evnode_program"), run.settings.get("evnode_program_sha256").lower()
    found = str(stated)
    if not binary:
        binary, found = "The backup's binary", backed_up or found
    elif "://" not in binary:
        digest = hashlib.sha256()
        with open(os.path.expanduser(binary), "rb") as file:
            while chunk := file.read(1 << 20):
                digest.update(chunk)
        found = digest.hexdigest()
    if stated and found != stated:
        raise BackupError(f"{binary} has the SHA-256 {found}, but evnode_program_sha256 is {stated}. Correct either")
    if not stated and backed_up not in (None, found):
        raise BackupError(
            f"{binary} is not the binary that wrote the backup, whose SHA-256 is {backed_up}. Another version may "
            f"not read its data. If the chain was upgraded after the backup, set evnode_program_sha256={found}"
        )
    return found


def _build_modes(run: Run, source: Source, node: Profile, old_address: str) -> dict[str, Snapshot]:
    """Return the modes follower and single: the member's configuration without its cluster, plus the inventory's."""
    name = run.sequencer
    inputs = inventory_inputs(run, name)
    member = Original(name, old_address, f"{MARK}\n".encode() + source.yaml, source.arguments, (), {})
    original = without_generated(member, (), ())
    request = member_files.Request(
        profile=node,
        base=original.yaml,
        arguments=original.arguments,
        member=name,
        members=[member_files.Member(name, name, run.addresses[name], peer_id="", sequencer=True)],
        raft_port=0,
        raft_dir="",
        round_trip_ms=0,
        extra_peers=inputs.extra_peers,
        overrides=carried_overrides(inputs.overrides),
        application_flags=inputs.application_flags or None,
        vaulted=inputs.vaulted,
        origin_address=old_address,
    )
    built = member_files.build(request, ["follower", "single"])
    return {mode: Snapshot(files.yaml, files.arguments, inputs.environment) for mode, files in built.items()}


def _secret_files(node: Profile, contents: Mapping[str, bytes], *, is_backup: bool) -> list[Mapping[str, object]]:
    """Return the files with their contents. A backup's environment files move to the collection's directory."""
    names = file_names(node)
    files: list[SecretFile] = secret_files(node)
    moved = {}
    if is_backup:
        directory = f"{CONFIG_DIR}/{node['unit']}/environment"
        moved = {file["path"]: f"{directory}/{names[file['path']]}" for file in files if file.get("environment_file")}
        listed = node["member_environment_files"]
        paths = [("-" if item.startswith("-") else "") + moved[item.removeprefix("-")] for item in listed]
        node["environment_files"] = paths if node["environment_files"] == listed else node["environment_files"]
        node["member_environment_files"] = paths
    return [
        {**file, "path": moved.get(file["path"], file["path"]), "content": _encode(contents[names[file["path"]]])}
        for file in files
        if names[file["path"]] in contents
    ]


def _mode_files(node: Profile, mode: str, snapshot: Snapshot) -> list[Mapping[str, object]]:
    arguments = unit_writer.arguments_file(snapshot.arguments) + unit_writer.environment_file(snapshot.environment)
    directory, owner = f"{CONFIG_DIR}/{node['unit']}/{mode}", {"owner": "root", "parents_mode": "0755"}
    return [
        {"path": f"{directory}/{name}", "content": _encode(content), "group": group, "mode": permissions, **owner}
        for name, content, permissions, group in (
            ("evnode.yaml", snapshot.yaml, "0640", node["group"]),
            ("node.json", node_record(mode).encode(snapshot.node_settings()), "0640", node["group"]),
            ("args.env", arguments.encode("utf-8", "surrogateescape"), "0600", "root"),
        )
    ]


def _encode(content: bytes) -> str:
    return base64.b64encode(content).decode()


def _execution_client(run: Run, node: Profile) -> tuple[str, str] | None:
    url, unit = flags.execution_url(node["application_flags"]), run.settings.get("evnode_execution_service")
    return (unit, url) if url else None
