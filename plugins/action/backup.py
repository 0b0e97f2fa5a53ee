# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of backup: masks the secrets in the member's configuration here, where PyYAML is installed."""

from __future__ import annotations

import base64
import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._backup.manifest import CONFIG, SECRETS
from ..module_utils._node import flags
from ..module_utils._system import unit_file, unit_writer
from ..module_utils._system.paths import CONFIG_DIR, MODE_FILES
from ..module_utils._types.backup import HaltedBlock, Manifest
from ..plugin_utils._action.remote import call, secrets_hidden
from ..plugin_utils._config import backup_config, node_yaml
from ..plugin_utils._config.secret_files import root_paths, sources
from ..plugin_utils._run.run import Run

_T = t.TypeVar("_T")


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        run, variables = Run(task_vars), task_vars or {}
        name = str(variables["inventory_hostname"])
        arguments = {"profile": run.profiles[name], "run": run.chain["run"], **self._task.args}
        with secrets_hidden(run):
            if arguments["state"] == "finished":
                arguments["manifest"], arguments["files"] = self._describe(run, name, variables)
            answer = call(self, "backup", arguments, variables)
        returned = ("changed", "estimate", "seconds", "path", "height", "sha256")
        result.update({key: answer[key] for key in returned if key in answer})
        if "path" in answer:
            contents = (
                "It contains the signing key and other secrets, so encrypt every copy."
                if arguments["manifest"]["contains_secrets"]
                else "It does NOT contain the signing key or other secrets, which a restore needs: keep them elsewhere."
            )
            result["summary"] = (
                f"Wrote the backup of height {answer['height']} to {name}:{answer['path']}. {contents} Keep "
                f"evnode_restore_sha256={answer['sha256']} apart from the backup, so that a restore can detect changes."
            )
            result["summary"] += _describe_halt(arguments.get("halted_block"))
            stats = {"evnode_last_backup": f"{name}:{answer['path']}", "evnode_last_backup_sha256": answer["sha256"]}
            result["ansible_stats"] = {"data": stats, "per_host": False, "aggregate": False}
        return result

    def _describe(self, run: Run, name: str, variables: dict[str, t.Any]) -> tuple[Manifest, dict[str, str]]:
        """Return the manifest and, in Base64, the files with which this member runs in the cluster."""
        profile, with_secrets = run.profiles[name], bool(run.settings.get("evnode_backup_secrets"))
        mode_files = {f"{CONFIG_DIR}/{profile['unit']}/raft/{file}": file for file in MODE_FILES}
        names = {**dict(zip(sources(profile), backup_config.file_names(profile).values(), strict=True)), **mode_files}
        request = {
            "state": "read",
            "paths": list(names),
            "root_paths": root_paths(profile),
            "user": profile["user"],
            "group": profile["group"],
        }
        read = call(self, "secret_files", request, variables)["files"]
        contents = {names[file["path"]]: base64.b64decode(file["content"]) for file in read if file["present"]}
        if profile["environment"]:
            raw = call(self, "sequencer_info", {"unit": profile["unit"]}, variables)["raw"]
            assignments = unit_writer.variables_from(raw["unit_settings"]["environment"])
            contents[backup_config.VARIABLES] = unit_writer.environment_file(assignments).encode()
        secrets = backup_config.secret_values(profile, contents)

        def hide(data: _T) -> _T:
            return t.cast("_T", backup_config.mask_values(run.settings.hide(data), secrets))

        command_line = unit_file.read_arguments_file(contents["args.env"].decode("utf-8", "surrogateescape"))
        document = flags.mask_settings(hide(node_yaml.load(backup_config.drop_polling(contents["evnode.yaml"]))))
        files = {
            f"{CONFIG}/{backup_config.GENESIS}": contents.pop(backup_config.GENESIS),
            f"{CONFIG}/evnode.yaml": node_yaml.dump(document).encode(),
        }
        if with_secrets:
            files.update({f"{SECRETS}/{file}": content for file, content in contents.items()})
        node = backup_config.unit_profile(profile)
        node["application_flags"] = hide(node["application_flags"])
        # The next release may already be installed on a halted member.
        if checksum := (self._task.args.get("halted_block") or {}).get("binary_sha256"):
            node["binary_sha256"] = checksum
        manifest: Manifest = {
            "member": name,
            "cluster": profile["cluster"],
            "unit": profile["unit"],
            "command_line": [profile["binary"], *flags.mask_arguments(hide(command_line))],
            "contains_secrets": with_secrets,
            "required_secrets": sorted(contents.keys() - set(MODE_FILES)),
            "node": node,
        }
        return manifest, {file: base64.b64encode(content).decode() for file, content in files.items()}


def _describe_halt(block: HaltedBlock | None) -> str:
    if not block:
        return ""
    last = block["halt_height"]
    if block["height"] == last:
        return " It has the last block before the halt."
    if not last:
        return " WARNING: Neither its real height nor the last block before the halt is known."
    found = "It lacks the last blocks before the halt" if block["height"] else "Its real height is unknown"
    return f" WARNING: {found}. A restore has to reach block {last}, if necessary from the DA layer or a full node."
