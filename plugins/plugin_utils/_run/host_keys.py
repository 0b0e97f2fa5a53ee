# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuse to send secrets to a new host whose SSH host key is not checked."""

from __future__ import annotations

import shlex
import subprocess
import typing as t
from collections.abc import Mapping, Sequence

from ansible import constants as C
from ansible import context
from ansible.plugins.loader import connection_loader

from ...module_utils._system.errors import HaError
from .run import Run

_SSH = frozenset({"ssh", "ansible.builtin.ssh", "ansible.legacy.ssh"})
_CHECKING = frozenset({"true", "ask"})
"""The values of StrictHostKeyChecking, as ssh prints them, with which it accepts no unknown key by itself."""
_TIMEOUT_S = 30


def require_verified_joiners(run: Run) -> None:
    """Raise HaError unless SSH checks the host key of every host that is about to become a member."""
    require_verified(run, run.chain["joining"])


def require_verified(run: Run, names: Sequence[str]) -> None:
    """Raise HaError unless SSH checks the host keys of these hosts, or the operator has accepted the risk."""
    if run.settings.get("evnode_accept_unverified_hosts"):
        return
    remedies = {name: remedy for name in names if (remedy := find_remedy(run.host_variables(name)))}
    if remedies:
        raise HaError(
            f"SSH does not check the host key of {', '.join(remedies)}, so whoever answers at that address would get "
            f"the signing key. To turn the check on, {', and '.join(dict.fromkeys(remedies.values()))}. SSH may "
            "just have added unverified keys to known_hosts, so compare them with each host's own, and wait a minute "
            "for its connections to close. For AWX, see awx/README.md#host-keys. Or accept that risk with "
            "evnode_accept_unverified_hosts: true. No secret was sent to a new host."
        )


def find_remedy(variables: Mapping[str, t.Any]) -> str:
    """Return how to turn on the check of a host's key. Empty if it is on, or if the host is not reached by SSH."""
    if (variables.get("ansible_connection") or context.CLIARGS.get("connection") or C.DEFAULT_TRANSPORT) not in _SSH:
        return ""
    connection_loader.get("ssh", class_only=True)  # declares the options

    def read(option: str) -> t.Any:
        return C.config.get_config_value(option, plugin_type="connection", plugin_name="ssh", variables=variables)

    # The order is Ansible's, because ssh uses the first value that it gets.
    argv = [read("ssh_executable"), "-G", *shlex.split(read("ssh_args") or "")]
    if not read("host_key_checking"):
        argv += ["-o", "StrictHostKeyChecking=no"]
    for key, option in (("Port", "port"), ("User", "remote_user")):
        argv += ["-o", f"{key}={read(option)}"] if read(option) else []
    argv += shlex.split(f"{read('ssh_common_args') or ''} {read('ssh_extra_args') or ''}")
    value = _read_checking([*argv, "--", read("host")])
    if value in _CHECKING:
        return ""
    if not read("host_key_checking"):
        return "set ansible_host_key_checking: true in the inventory"
    return f"remove StrictHostKeyChecking={value.replace('false', 'no')} from the SSH arguments and from ~/.ssh/config"


def _read_checking(argv: Sequence[str]) -> str:
    """Ask ssh, which also knows its configuration files. It opens no connection."""
    try:
        output = subprocess.run(
            argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=_TIMEOUT_S, check=True
        ).stdout
        return dict(line.partition(" ")[::2] for line in output.splitlines())["stricthostkeychecking"]
    except (OSError, subprocess.SubprocessError, KeyError):
        # Without the exception, which quotes the arguments. They may contain a proxy's password.
        raise HaError(
            f"Cannot tell whether SSH checks the host key of {argv[-1]}, because {argv[0]} -G has failed. Check the "
            "SSH arguments of that host, or accept the risk with evnode_accept_unverified_hosts: true. No secret was "
            "sent to a new host."
        ) from None
