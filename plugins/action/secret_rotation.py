# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import re
import typing as t
from pathlib import Path

from ansible.parsing.vault import is_encrypted
from ansible.plugins.action import ActionBase

from ..module_utils._system.errors import HaError
from ..plugin_utils._action.remote import call, member_options, secrets_hidden
from ..plugin_utils._config.signer_file import reencrypt, trim
from ..plugin_utils._run.registered import Result
from ..plugin_utils._run.run import Run

_MAX_BYTES = 1 << 16
_JWT_SECRET = re.compile(rb"(0x)?[0-9a-fA-F]{64}")


class ActionModule(ActionBase):
    """Reads the new secret on the controller, re-encrypts the signing key for it, and runs the module.

    The secrets are added here and not in the task, because everything that prints a task's arguments would print them.
    """

    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        run, arguments = Run(variables), dict(self._task.args)
        arguments["member"] = member_options(run)
        with secrets_hidden(run):
            if arguments.get("src"):
                path = Path(arguments["src"]).expanduser()
                secret = self._read_secret(path)
                if arguments.get("secret") == "passphrase":
                    key, secret = _key_and_passphrase(run, secret)
                    arguments["signing_key"] = base64.b64encode(key).decode()
                elif not _JWT_SECRET.fullmatch(secret.strip()):
                    raise HaError(f"{path} must contain 64 hex digits. Create it with: openssl rand -hex 32")
                arguments["content"] = base64.b64encode(secret).decode()
            answer = call(self, "secret_rotation", arguments, variables)
        answer.pop("invocation", None)
        return {**result, **answer}

    def _read_secret(self, path: Path) -> bytes:
        try:
            if path.stat().st_size > _MAX_BYTES:
                raise HaError(f"{path} is too large for a secret. Check that it is the right file")
            content = path.read_bytes()
        except OSError as exc:
            raise HaError(f"{path} cannot be read on the controller: {exc.strerror}") from exc
        # The loader's public method for this writes the decrypted content to a temporary file.
        secret = bytes(self._loader._vault.decrypt(content)) if is_encrypted(content) else content
        if not trim(secret):
            raise HaError(f"{path} is empty. Write the new secret to it")
        return secret


def _key_and_passphrase(run: Run, new_passphrase: bytes) -> tuple[bytes, bytes]:
    """Return the re-encrypted signer.json and the passphrase file. A sequencer that is already rotated keeps both."""
    profile = run.sequencer_profile
    read = run.results.get(Result.SECRETS_READ, run.sequencer) or {}
    files = {file["path"]: base64.b64decode(file["content"]) for file in read["files"]}
    key, passphrase = files[str(profile["signer"]["path"])], files[str(profile["passphrase_file"])]
    is_same = trim(passphrase) == trim(new_passphrase)
    return reencrypt(key, passphrase, new_passphrase), passphrase if is_same else new_passphrase
