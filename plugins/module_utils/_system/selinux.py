# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give files the SELinux labels that systemd needs to execute or read them.

A new file inherits the label of its directory. In RHEL's policy, systemd may not execute what is below ``/home``,
``/var/lib`` or ``/data``. Labels are set through their extended attribute, as ``chcon`` does, so policycoreutils is
not needed. ``restorecon`` resets such a label unless ``semanage fcontext`` has a rule for the path, which preflight
checks.
"""

from __future__ import annotations

import ctypes
import errno
import os
import stat
import typing as t
from collections.abc import Iterable

from .as_account import Account, as_account, rights_for
from .errors import HaError
from .files import closing_fd

ENFORCE_FILE = "/sys/fs/selinux/enforce"
_XATTR = "security.selinux"


class LabelError(HaError):
    """A file cannot get the label that it needs."""


class Use(t.NamedTuple):
    """What systemd does with a file: the types that allow it, and the type to set if the file has another one."""

    new_type: str
    types: tuple[str, ...]
    suffixes: tuple[str, ...]

    def allows(self, label: str) -> bool:
        file_type = _type_of(label)
        return file_type in self.types or file_type.endswith(self.suffixes)


# A type named *_exec_t starts the service in a domain of its own, and replacing it would remove that confinement.
EXECUTE = Use("bin_t", ("bin_t", "usr_t"), ("_exec_t",))
READ = Use("etc_t", ("etc_t", "usr_t", "var_lib_t", "systemd_unit_file_t", "systemd_unit_t"), ("_etc_t", "_conf_t"))


def is_enabled() -> bool:
    """Return whether a policy is loaded. A permissive host gets labels too, because it may be enforcing later."""
    return os.path.exists(ENFORCE_FILE)


def label_of(path: str) -> str | None:
    """Return the label of a file, or None if the file or its label does not exist."""
    try:
        return os.getxattr(path, _XATTR).rstrip(b"\0").decode("ascii", "replace")
    except OSError as exc:
        if exc.errno in (errno.ENOENT, errno.ENODATA, errno.EOPNOTSUPP):
            return None
        raise


def copy_label(source: str, target: str) -> None:
    """Give ``target`` the label of ``source``."""
    label = label_of(source) if is_enabled() else None
    if label and label != label_of(target):
        _set_label(target, label)


def ensure_label(path: str, use: Use, *, check: bool = False) -> bool:
    """Change the type of a file if systemd could not use it; return whether that was necessary."""
    label = label_of(path) if is_enabled() else None
    if label is None or use.allows(label):
        return False
    user, role, _type, *level = label.split(":")
    return check or _set_label(path, ":".join([user, role, use.new_type, *level]))


def label_binary(path: str, account: Account, *, check: bool = False) -> list[str]:
    """Let systemd execute the binary of a service, and return the changes."""
    if is_enabled() and as_account(rights_for(path, account), lambda: ensure_label(path, EXECUTE, check=check)):
        return [f"set the SELinux type of {path} to {EXECUTE.new_type}"]
    return []


def label_binaries(directory: str, *, check: bool = False) -> list[str]:
    """Do the same for all executable files below a directory that only root can change, such as a dynamic loader."""
    changed = False
    for parent, _directories, names in os.walk(directory) if is_enabled() else ():
        for path in (os.path.join(parent, name) for name in names):
            mode = os.lstat(path).st_mode
            if stat.S_ISREG(mode) and mode & stat.S_IXUSR:
                changed |= ensure_label(path, EXECUTE, check=check)
    return [f"set the SELinux type of the binaries in {directory} to {EXECUTE.new_type}"] if changed else []


def missing_rules(binary: str | None, environment_files: Iterable[str]) -> list[dict[str, str]]:
    """Return the files that systemd could no longer use after ``restorecon``, with their default and needed types."""
    if not is_enabled():
        return []
    missing = []
    uses = [(binary, EXECUTE), *((path.removeprefix("-"), READ) for path in environment_files)]
    for path, use in ((os.path.realpath(path), use) for path, use in uses if path):
        default = default_label(path)
        if default and not use.allows(default):
            missing.append({"path": path, "default_type": _type_of(default), "needed_type": use.new_type})
    return missing


def default_label(path: str) -> str | None:
    """Return the label that ``restorecon`` gives a regular file at this path, or None if there is no rule."""
    try:
        library = ctypes.CDLL("libselinux.so.1")
    except OSError:
        return None
    label = ctypes.c_char_p()
    if library.matchpathcon(os.fsencode(path), stat.S_IFREG, ctypes.byref(label)) != 0:
        return None
    text = (label.value or b"").decode("ascii", "replace")
    library.freecon(label)
    return text if _type_of(text) else None


def _type_of(label: str) -> str:
    return "".join(label.split(":")[2:3])


def _set_label(path: str, label: str) -> bool:
    """Set a label durably; False if the file system has one label for all files, as NFS does."""
    try:
        os.setxattr(path, _XATTR, label.encode() + b"\0")
        with closing_fd(os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)) as fd:
            os.fsync(fd)
    except OSError as exc:
        if exc.errno == errno.EOPNOTSUPP:
            return False
        raise LabelError(
            f"Cannot set the SELinux label {label} on {path}: {exc.strerror}. systemd needs that label. Check the "
            "owner of the file, and look for a denial with 'ausearch -m avc -ts recent'."
        ) from exc
    return True
