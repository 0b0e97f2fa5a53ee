# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of restore: builds the node's configuration here, where PyYAML is installed.

Every task reads the backup again, so that its secrets are never registered.
"""

from __future__ import annotations

import base64
import json
import time
import typing as t
from collections.abc import Sequence

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._backup.manifest import NODE_BINARY, BackupError
from ..module_utils._member.store import yaml_copy_path
from ..module_utils._node.da_client import DaSettings, describe_node
from ..module_utils._types.backup import Sync
from ..module_utils._types.mode import Mode
from ..plugin_utils._action.remote import call, secrets_hidden, send
from ..plugin_utils._config.backup_config import file_names
from ..plugin_utils._config.secret_files import root_paths, sources
from ..plugin_utils._findings.typed_command import typed_command
from ..plugin_utils._output import live
from ..plugin_utils._restore import gate
from ..plugin_utils._restore.inputs import HostInputs, require_inputs
from ..plugin_utils._restore.plan import Restore, build_restore, with_jwt
from ..plugin_utils._restore.source import Source, confirmed_overrides, from_backup, read_home
from ..plugin_utils._restore.tampering import read_checksum
from ..plugin_utils._run.host_keys import require_verified
from ..plugin_utils._run.registered import Result
from ..plugin_utils._run.run import Run

_POLL_INTERVAL_S = 2.0


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        self._variables, self._run = task_vars or {}, Run(task_vars)
        state = self._task.args["state"]
        if state == "surveyed":
            return {**result, **send(self, module_args=self._task.args, task_vars=task_vars)}
        steps = {"copied": self._copy, "following": self._follow, "synced": self._sync, "producing": self._produce}
        with secrets_hidden(self._run):
            return {
                **result,
                "changed": False,
                **(self._check() if state == "checked" else steps[state](self._build())),
            }

    def _check(self) -> dict[str, t.Any]:
        if self._run.variable("ansible_limit") is not None:
            raise BackupError("--limit is not supported, because a restore checks every host. Run again without it")
        require_verified(self._run, [self._run.sequencer])
        gate.refuse_other_nodes(self._run)
        source = self._read_source()
        plan = (restore := build_restore(self._run, source)).plan
        host: HostInputs = t.cast("t.Any", self._call("inspected", restore))
        require_inputs(source, restore.missing, host)
        answer, node = self._call("checked", restore), plan.node
        origin = f"the backup of height {plan.height}" if plan.backup_id else "the member's home"
        summary = [
            f"Restore {node['chain_id']} on {self._run.sequencer} from {origin} in {plan.source}.",
            f"  Unit          {node['unit']}.service runs {node['binary']} as {node['user']}:{node['group']}",
            f"  Home          {node['home']}",
            f"  DA node       {self._run.settings.hide(describe_node(DaSettings(**plan.da)))}",
        ]
        is_saved = NODE_BINARY in plan.saved_files
        if plan.backup_id:
            summary.append(f"  Checksum      {'verified' if read_checksum(self._run) else 'not verified'}")
            summary.append(f"  Binary        from {'the backup' if is_saved else 'evnode_program'}")
        if plan.client:
            jwt = ", with a new JWT secret" if restore.missing.jwt else ""
            origin = f"from the backup{jwt}" if host["installs_client"] else "the one that is installed"
            summary.append(f"  Execution     {origin}")
        if answer["chain_file"]:
            summary.append(f"  Chain file    {answer['chain_file']}")
        return {"mode": answer["mode"], "needs_upload": not (answer["has_binary"] or is_saved), "summary": summary}

    def _copy(self, restore: Restore) -> dict[str, t.Any]:
        return {"changed": self._call("copied", restore)["changed"]}

    def _follow(self, restore: Restore) -> dict[str, t.Any]:
        node = restore.plan.node
        if restore.missing.jwt:
            restore = with_jwt(restore, base64.b64decode(self._call("generated", restore)["jwt"]))
        arguments = {
            "files": restore.files,
            "root_paths": restore.root_paths,
            "store": node["db_path"],
            **{key: node[key] for key in ("user", "group", "unit")},
        }
        written = call(self, "secret_files", arguments, self._variables)
        answer = self._call("following", restore)
        return {"changed": written["changed"] or answer["changed"]}

    def _sync(self, restore: Restore) -> dict[str, t.Any]:
        """Wait until the node has caught up, or has stopped making progress. The next task refuses the latter."""
        run = self._run
        started = progress_at = time.monotonic()
        progress, restarts, timeout = None, 0, run.settings.get("evnode_follow_timeout")
        while True:
            sync: Sync = self._call("synced", restore)["sync"]
            # A complete scan moves with the DA head, which is no progress.
            current = (sync["height"], None if gate.is_scanned(sync["da"]) else sync["da"]["next_height"])
            now = time.monotonic()
            if current != progress:
                progress, progress_at, restarts = current, now, sync["restarts"]
            is_stalled = now - progress_at > run.settings.get("evnode_health_timeout")
            if is_stalled and sync["restarts"] > restarts:
                raise BackupError(
                    f"The node keeps crashing at height {sync['height']}: {sync['last_exit']}. Check its journal, fix "
                    "the cause, and run again"
                )
            is_over = is_stalled or 0 < timeout < now - started
            is_behind = gate.da_problem(sync) or gate.nodes_ahead(sync) or sync["height"] < restore.halt_height
            # If unreadable blobs are blocks in a newer format, the node finds them, given the time.
            if is_over or not (is_behind or sync["da"]["unreadable_blobs"]):
                return {"summary": gate.describe_sync(run, sync)}
            if live.on:
                live.write(Display(), f"height {sync['height']}, DA layer read up to {sync['da']['next_height'] - 1}")
            time.sleep(_POLL_INTERVAL_S)

    def _produce(self, restore: Restore) -> dict[str, t.Any]:
        run, height = self._run, 0
        if run.results.parts(Result.RESTORE_CHECKED, lambda each: each["mode"])[run.sequencer] != Mode.SINGLE:
            sync: Sync = self._call("synced", restore)["sync"]
            gate.require_confirmation(run, sync, restore.signer_address, restore.halt_height)
            height = sync["height"]
        answer = self._call("producing", restore, height=height)
        summary = [
            f"{run.sequencer} was restored as the single sequencer at height {answer['height']}.",
            f"To create a new cluster, run {typed_command()}",
        ]
        return {"changed": answer["changed"], "summary": summary}

    def _call(self, state: str, restore: Restore | None = None, **options: object) -> dict[str, t.Any]:
        if restore:
            options["plan"] = base64.b64encode(json.dumps(restore.plan._asdict()).encode()).decode()
        return call(self, "restore", {"state": state, "unit": self._task.args["unit"], **options}, self._variables)

    def _build(self) -> Restore:
        source = self._read_source()
        restore = build_restore(self._run, source)
        require_inputs(source, restore.missing)
        return restore

    def _read_source(self) -> Source:
        run, unit = self._run, self._task.args["unit"]
        path = run.settings.get("evnode_restore_from")
        overrides = confirmed_overrides(run)
        answer = self._call("read", source=path)
        if answer["backup_id"]:
            files = {name: base64.b64decode(content) for name, content in answer["files"].items()}
            return from_backup(answer["backup_id"], files, unit, overrides)
        return self._read_home(unit, {**overrides, "home": path.rstrip("/")})

    def _read_home(self, unit: str, overrides: dict[str, str]) -> Source:
        raw = call(self, "sequencer_info", {"unit": unit, "overrides": overrides}, self._variables)["raw"]
        home, account = raw["home"], raw["account"]

        def read(paths: Sequence[str], *, as_root: Sequence[str]) -> dict[str, bytes]:
            request = {
                "state": "read",
                "paths": paths,
                "root_paths": as_root,
                "user": account["user"],
                "group": account["group"],
            }
            files = call(self, "secret_files", request, self._variables)["files"]
            return {file["path"]: base64.b64decode(file["content"]) for file in files if file["present"]}

        copy = yaml_copy_path(home)
        if account["uid"] is None or (raw["mode"] == Mode.ABSENT and "user" not in overrides):
            raise BackupError(
                f"{home} has no manifest.json, so it is not a backup. If it is a member's home, create the service "
                "account that owns it, and set user in evnode_overrides"
            )
        yaml = read([copy], as_root=[]).get(copy)
        if not yaml:
            raise BackupError(
                f"{home} is neither a backup nor a member's home: it has no manifest.json and no {copy}. Correct "
                "evnode_restore_from"
            )
        source = read_home(raw, yaml, overrides)
        node = source.manifest["node"]
        names = dict(zip(sources(node), file_names(node).values(), strict=True))
        files = {names[path]: data for path, data in read(list(names), as_root=root_paths(node)).items()}
        return source._replace(files={**source.files, **files})
