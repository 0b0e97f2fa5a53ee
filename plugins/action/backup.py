# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of backup: masks and encrypts the secrets here, where PyYAML and the Vault password are."""

from __future__ import annotations

import base64
import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._backup.manifest import SECRETS, VAULT
from ..module_utils._backup.software import Saved
from ..module_utils._system import unit_writer
from ..module_utils._system.paths import CONFIG_DIR, MODE_FILES
from ..module_utils._types.profile import Profile
from ..plugin_utils._action.remote import call, secrets_hidden
from ..plugin_utils._config import backup_config, backup_contents
from ..plugin_utils._config.secret_files import root_paths, sources
from ..plugin_utils._output.backup_summary import describe_backup
from ..plugin_utils._run import backup_vault
from ..plugin_utils._run.backup_vault import Choice
from ..plugin_utils._run.run import Run


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        run, self._variables = Run(task_vars), task_vars or {}
        name = str(self._variables["inventory_hostname"])
        with secrets_hidden(run):
            arguments = {"profile": run.profiles[name], "run": run.chain["run"], "address": run.addresses[name]}
            arguments.update(self._task.args)
            if arguments["state"] == "finished":
                return {**result, **self._finish(run, name, arguments)}
            answer = call(self, "backup", arguments, self._variables)
        return {**result, **{key: answer[key] for key in ("changed", "estimate", "seconds") if key in answer}}

    def _finish(self, run: Run, name: str, arguments: dict[str, t.Any]) -> dict[str, t.Any]:
        profile, block, choice = run.profiles[name].copy(), arguments.get("halted_block"), backup_vault.read_choice(run)
        # The next release may already be installed on a halted member.
        if block and block["binary_sha256"]:
            profile["binary_sha256"] = block["binary_sha256"]
        answer = call(self, "backup", {**arguments, "state": "software", "profile": profile}, self._variables)
        saved = Saved(*(answer[field] for field in Saved._fields))
        contents = backup_contents.divide(profile, self._read_files(profile), saved, run.settings.hide)
        files = dict(contents.files)
        if choice is Choice.ENCRYPTED:
            files[VAULT] = backup_vault.encrypt(contents.secrets)
        elif choice is Choice.UNENCRYPTED:
            files.update({f"{SECRETS}/{file}": content for file, content in contents.secrets.items()})
        finished = {
            **arguments,
            "manifest": {"member": name, "contains_secrets": files != contents.files, **contents.manifest},
            "files": {file: base64.b64encode(content).decode() for file, content in files.items()},
        }
        answer = call(self, "backup", finished, self._variables)
        place = f"{name}:{answer['path']}"
        stats = {"evnode_last_backup": place, "evnode_last_backup_sha256": answer["sha256"]}
        return {
            **{key: answer[key] for key in ("changed", "path", "height", "sha256")},
            "summary": describe_backup(place, answer["height"], answer["sha256"], contents, choice, block),
            "ansible_stats": {"data": stats, "per_host": False, "aggregate": False},
        }

    def _read_files(self, profile: Profile) -> dict[str, bytes]:
        """Return the files with which this member's node runs in the cluster, by their names in a backup."""
        mode_files = {f"{CONFIG_DIR}/{profile['unit']}/raft/{file}": file for file in MODE_FILES}
        names = {**dict(zip(sources(profile), backup_config.file_names(profile).values(), strict=True)), **mode_files}
        request = {
            "state": "read",
            "paths": list(names),
            "root_paths": root_paths(profile),
            "user": profile["user"],
            "group": profile["group"],
        }
        read = call(self, "secret_files", request, self._variables)["files"]
        contents = {names[file["path"]]: base64.b64decode(file["content"]) for file in read if file["present"]}
        if profile["environment"]:
            raw = call(self, "sequencer_info", {"unit": profile["unit"]}, self._variables)["raw"]
            assignments = unit_writer.variables_from(raw["unit_settings"]["environment"])
            contents[backup_config.VARIABLES] = unit_writer.environment_file(assignments).encode()
        return contents
