# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of binary_export: moves the export from the sequencer to the new members."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import tempfile
import time
import typing as t
from pathlib import Path

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..plugin_utils._action.remote import send

_PREFIX = "evnode-ha-program."
_STALE_S = 3600  # a younger directory may belong to a run for another chain


class ActionModule(ActionBase):
    _supports_check_mode = False

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        arguments = dict(self._task.args)
        if arguments.get("state") == "absent":
            _remove_downloads(arguments.get("src"))
            return {**result, "changed": False}
        if arguments.get("state") == "installed":
            # Ansible removes this directory when the task ends.
            upload = self._connection._shell.join_path(
                self._connection._shell.tmpdir or self._make_tmp_path(), "program"
            )
            self._transfer_file(arguments["src"], upload)
            return {**result, **send(self, module_args={**arguments, "src": upload}, task_vars=task_vars)}
        result.update(send(self, module_args={**arguments, "reader_uid": self._read_ssh_uid()}, task_vars=task_vars))
        return result if result.get("failed") else {**result, "download": self._download(result["export"])}

    def _read_ssh_uid(self) -> int:
        # With a marker, because a login may print other text.
        output = self._low_level_execute_command("echo evnode-uid=$(id -u)", sudoable=False)
        found = re.search(r"evnode-uid=(\d+)", output["stdout"])
        if not found:
            raise AnsibleActionFail(f"The SSH user cannot run 'id -u': {output['stderr']}. Check its shell and PATH.")
        return int(found[1])

    def _download(self, export: str) -> str:
        """Fetch an export as the SSH user, who owns it, and remove it from the sequencer."""
        download = os.path.join(tempfile.mkdtemp(prefix=_PREFIX), "program")
        try:
            try:
                self._connection.fetch_file(export, download)
            finally:
                self._low_level_execute_command(self._connection._shell.remove(export), sudoable=False)
        except BaseException:
            _remove_downloads(download)
            raise
        return download


def _remove_downloads(download: str | None) -> None:
    """Remove this download, and those of killed runs."""
    for directory in Path(tempfile.gettempdir()).glob(f"{_PREFIX}*"):
        with contextlib.suppress(FileNotFoundError):  # another run may clean up at the same time
            status = directory.lstat()
            is_stale = status.st_uid == os.geteuid() and time.time() - status.st_mtime > _STALE_S
            if is_stale or str(directory / "program") == download:
                shutil.rmtree(directory)
