# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that a host can use the chain's key in a KMS, with the provider's own command line tool.

The check reads the public key, which is also the first thing that a node does with such a signer. It does not prove the
permission to sign, because the chain's key must not sign anything for a test.
"""

from __future__ import annotations

import os
import pwd
import re
import shlex
import shutil
import typing as t

from .._system.as_user import AsUserError, UserRunner, run_as, temporary_home
from .._system.errors import printable
from .._system.masking import mask_log_line

# The directories into which the providers' installers and packages put their tools.
_SEARCH_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin"
_NOBODY = "nobody"
_TIMEOUT_S = 15.0
_TOOLS = {"aws": "aws", "gcp": "gcloud"}
# The name comes from evnode.yaml, which the node's account may write, and aws would read a file:// or http:// URL.
_NAMES = {
    "aws": re.compile(r"(arn:aws[a-z-]*:kms:[a-z0-9-]+:[0-9]+:(key|alias)/)?[A-Za-z0-9_][A-Za-z0-9/_-]*"),
    "gcp": re.compile(r"projects/[A-Za-z0-9/_.:-]+"),
}


class Key(t.NamedTuple):
    """A key as configured for the node: ``provider`` is aws or gcp, and ``key`` its ID, ARN or resource name."""

    provider: str
    key: str = ""
    region: str = ""
    profile: str = ""
    credentials_file: str = ""


def public_key_command(key: Key) -> list[str]:
    """Return the command that reads the public key, empty for a provider without a known tool."""
    if key.provider == "aws":
        flags = {"--key-id": key.key, "--region": key.region, "--profile": key.profile}
        limits = ["--cli-connect-timeout", "3", "--cli-read-timeout", "5"]
        options = [word for option, value in flags.items() if value for word in (option, value)]
        return ["aws", "kms", "get-public-key", *options, *limits]
    if key.provider == "gcp":
        credentials = [f"CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE={key.credentials_file}"] if key.credentials_file else []
        command = ["gcloud", "kms", "keys", "versions", "get-public-key", key.key, "--quiet"]
        return ["env", *credentials, *command] if credentials else command
    return []


def check_access(key: Key, user: str, *, run: UserRunner = run_as, search_path: str = _SEARCH_PATH) -> dict[str, t.Any]:
    """Return ``command`` (to repeat the check by hand), the ``user`` that ran it, ``readable`` and ``reason``.

    ``readable`` is None if the check could not run. It runs as ``nobody`` if the user is root, or a joiner's account
    that does not exist yet.
    """
    result: dict[str, t.Any] = {"command": "", "user": user, "readable": None, "reason": None}
    pattern = _NAMES.get(key.provider)
    if pattern and not pattern.fullmatch(key.key):
        reason = f"{key.key!r} is not a key id, ARN, alias or resource name; correct signer.kms"
        return {**result, "readable": False, "reason": reason}
    command = public_key_command(key)
    result["command"] = shlex.join(command)
    tool = _TOOLS.get(key.provider, "")
    tool_path = shutil.which(tool, path=search_path) if tool else None
    if tool_path is None:
        return {**result, "reason": f"{tool} is not installed" if tool else f"no tool is known for {key.provider!r}"}
    command[command.index(tool)] = tool_path
    try:
        account = pwd.getpwnam(user if user != "root" else _NOBODY)
    except KeyError:
        account = pwd.getpwnam(_NOBODY)
    result["user"] = account.pw_name
    try:
        if key.provider == "gcp":  # gcloud writes logs below its home
            with temporary_home(account.pw_name) as home:
                completed = run(command, account.pw_name, home=home, timeout=_TIMEOUT_S)
        else:
            home = account.pw_dir if os.path.isdir(account.pw_dir) else "/"
            completed = run(command, account.pw_name, home=home, timeout=_TIMEOUT_S)
    except AsUserError as exc:
        return {**result, "readable": False, "reason": exc.message}
    if completed.rc == 0:
        return {**result, "readable": True}
    errors = [mask_log_line(line) for line in completed.stderr.splitlines() if line.strip()]
    return {**result, "readable": False, "reason": printable(errors[-1]) if errors else f"exit code {completed.rc}"}
