# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the node's binary as its service user, with a temporary home directory."""

from __future__ import annotations

import contextlib
import functools
import os
import pwd
import subprocess
import tempfile
import typing as t
from collections.abc import Iterator, Sequence

from .errors import HaError
from .namespaces import NamespaceError
from .process import ProcessError, run, run_bounded

if t.TYPE_CHECKING:
    from .as_account import Account


class AsUserError(HaError):
    """A command could not be run as the service user."""


class Outcome(t.NamedTuple):
    """Exit code and output of a command; the output is empty with ``keep_output`` off."""

    rc: int
    stderr: str
    stdout: str = ""


class UserRunner(t.Protocol):
    """Interface of ``run_as``. Tests pass a fake that returns recorded results."""

    def __call__(
        self,
        argv: Sequence[str],
        user: str,
        *,
        home: str,
        keep_output: bool = True,
        timeout: float = 60,
        rights: Account | None = None,
    ) -> Outcome:
        """Run ``argv`` as ``user`` for at most ``timeout`` seconds."""


def _user_entry(user: str) -> pwd.struct_passwd:
    try:
        return pwd.getpwnam(user)
    except KeyError:
        raise AsUserError(f"The user {user} does not exist on this host. Create it first") from None


def run_as(
    argv: Sequence[str],
    user: str,
    *,
    home: str,
    keep_output: bool = True,
    timeout: float = 60,
    rights: Account | None = None,
    contained: bool = True,
) -> Outcome:
    """Run ``argv`` as ``user`` with a minimal environment, and ``home`` as HOME and working directory.

    Without ``keep_output``, stdout and stderr go to /dev/null, for commands that print secrets. Pass ``rights`` if a
    unit gives the user other groups than the user database. With ``contained``, all child processes are killed when the
    command exits.
    """
    account = _user_entry(user)
    switch: dict[str, t.Any] = {}
    if account.pw_uid != os.geteuid():
        gid = rights.gid if rights else account.pw_gid
        groups = rights.groups if rights else os.getgrouplist(user, gid)
        switch = {"user": account.pw_uid, "group": gid, "extra_groups": groups}
    # Minimal, because the node reads undotted flags from variables of the same name (HEIGHT, OUTPUT, …).
    environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": home, "LC_ALL": "C", "NO_COLOR": "1"}
    try:
        result = run_bounded(
            argv,
            timeout=timeout,
            keep_output=keep_output,
            contained=contained,
            cwd=home,
            env=environment,
            **switch,
        )
    except (ProcessError, NamespaceError) as exc:
        raise AsUserError(exc.message) from exc
    except (OSError, subprocess.SubprocessError) as exc:
        text = exc.strerror if isinstance(exc, OSError) and exc.strerror else str(exc)
        raise AsUserError(
            f"{argv[0]} cannot be run as {user}: {text}; run this with become, and check the binary"
        ) from exc
    return Outcome(result.rc, result.stderr, result.stdout)


run_engine_as = functools.partial(run_as, contained=False)
"""Run the client of a rootless container engine, which needs the host's PID namespace to see its containers."""


@contextlib.contextmanager
def temporary_home(user: str, *, prefer: Sequence[str] = ("/run", "/dev/shm")) -> Iterator[str]:
    """Create a temporary directory that only ``user`` can enter, on tmpfs if possible, and remove it at the end."""
    base = next((path for path in prefer if os.access(path, os.W_OK)), None)
    account = _user_entry(user)
    path = tempfile.mkdtemp(prefix="evnode-ha-", dir=base)
    try:
        os.chown(path, account.pw_uid, account.pw_gid)
        yield path
    finally:
        # shutil.rmtree fails on directories that are nested a thousand levels deep.
        run(["rm", "-rf", "--", path])
