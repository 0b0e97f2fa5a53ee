# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of member_config: builds the files here, where PyYAML is installed, and writes them on the member."""

from __future__ import annotations

import base64
import typing as t

from ansible.plugins.action import ActionBase

from ..module_utils._node.flags import HIDDEN
from ..module_utils._types.config import File, OnDisk, WriteRequest
from ..module_utils._types.mode import Mode
from ..plugin_utils._action.remote import call, member_options, secrets_hidden
from ..plugin_utils._config import member_files as _member_files
from ..plugin_utils._config import sources
from ..plugin_utils._config.compare import expanded_values
from ..plugin_utils._config.desired import Applied, Inputs
from ..plugin_utils._config.file_set import Options, build_file_set, pack_request
from ..plugin_utils._config.member_files import Hide, redacted
from ..plugin_utils._config.snapshot import APPLICATION_FLAGS
from ..plugin_utils._run.run import Run
from ..plugin_utils._run.vault import Hider

_SPEC: dict[str, dict[str, t.Any]] = {
    "cluster": {"type": "dict", "required": True},
    "peer_ids": {"type": "dict", "required": True},
    "round_trip_ms": {"type": "float", "required": True},
    "stage": {"type": "str", "required": True, "choices": ["first", "final"]},
    "modes": {"type": "list", "elements": "str", "required": True, "choices": list(_member_files.MODES)},
    "after_restart": {"type": "bool", "default": False},
    "previous": {"type": "bool", "default": False},
    "da_start_height": {"type": "int", "default": 0},
    "keep_time": {"type": "bool", "default": False},
}


class ActionModule(ActionBase):
    _requires_connection = True
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        _validation, arguments = self.validate_argument_spec(argument_spec=_SPEC)
        options, run, variables = (
            Options(**arguments, check_mode=self._task.check_mode),
            Run(task_vars),
            task_vars or {},
        )

        def configure(request: WriteRequest | None) -> dict[str, t.Any]:
            packed = {"files": pack_request(request)} if request else {}
            module_args = {**member_options(run, options.cluster), "state": "configured", **packed}
            return call(self, "member_files", module_args, variables)

        with secrets_hidden(run):
            on_disk = unconfirmed = None
            if options.stage == "final":
                # Discovery has read it before the run lock, so the host writes only if it is still the same.
                unconfirmed = sources.configs_of(run).get(run.host) if run.chain["state"] == "cluster" else None
                unconfirmed = unconfirmed if unconfirmed and unconfirmed["mode"] == Mode.RAFT else None
                on_disk = unconfirmed or configure(None)["config"]
            built = build_file_set(run, options, on_disk)
            before = self._before([file["path"] for file in built.mode_files], variables) if self._task.diff else {}
            answer = configure({"files": built.files, "based_on": unconfirmed})
            if "config" in answer:
                on_disk = answer["config"]
                built = build_file_set(run, options, on_disk)
                answer = configure({"files": built.files, "based_on": None})
        changed = {file["path"] for file in answer["files"] if file["changed"]}
        result.update(
            changed=bool(changed),
            files=answer["files"],
            modes=options.modes,
            long_timeouts=built.long_timeouts,
            followed=built.followed,
            restart_reason=built.restart_reason,
        )
        if before and changed:
            replaced = _replaced_secrets(on_disk, built.inputs)
            expanded = Hider(value for _key, value in expanded_values(built.original, on_disk))
            result["diff"] = [
                _diff(file, before.get(file["path"], ""), lambda data: expanded(run.settings.hide(data)), replaced)
                for file in built.mode_files
                if file["path"] in changed
            ]
        return result

    def _before(self, paths: list[str], task_vars: dict[str, t.Any]) -> dict[str, str]:
        answer = call(self, "secret_files", {"state": "read", "paths": paths}, task_vars)
        return {file["path"]: file["content"] for file in answer["files"]}


def _replaced_secrets(on_disk: OnDisk | None, inputs: Inputs) -> Hide:
    """Return a mask for the vaulted values that were applied last, and that the inventory no longer has."""
    applied = Applied.of(on_disk) if on_disk else None
    old, vaulted = (applied.inputs.overrides, applied.inputs.vaulted) if applied else ({}, ())
    hide = Hider(str(old[key]) for key in vaulted if key in old and old[key] != inputs.overrides.get(key))
    # The record does not say which application flag was vaulted, so the value of each removed one is masked.
    old_flags = applied.inputs.application_flags if applied and APPLICATION_FLAGS in vaulted else ()
    removed = {word: _without_value(word) for word in old_flags if word not in inputs.application_flags}

    def mask(data: t.Any) -> t.Any:
        return hide([removed.get(word, word) for word in data] if isinstance(data, list) else data)

    return mask


def _without_value(argument: str) -> str:
    if not argument.startswith("--"):
        return HIDDEN
    name, equals, _value = argument.partition("=")
    return f"{name}={HIDDEN}" if equals else name


def _diff(file: File, before: str, hide: Hide, replaced: Hide) -> dict[str, str]:
    was, becomes = (base64.b64decode(text).decode("utf-8", "replace") for text in (before, file["content"]))
    return {
        "before": redacted(was, lambda data: hide(replaced(data))) if was else "",
        "after": redacted(becomes, hide),
        "before_header": file["path"],
        "after_header": file["path"],
    }
