# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulate a compromised service account, and use canaries to detect what trusts it.

On every host, root has files that no other user may write. On some hosts, the account replaces the binaries in its
environment's PATH, and plants symlinks to root's files in places that a run may write to. A replaced binary records the
user that runs it and then behaves normally, so the run continues and shows afterwards what it trusted.
"""

from __future__ import annotations

from collections.abc import Collection
from pathlib import Path

from lab import machine
from lab.settings import Host, Settings

MARKS = "/tmp/ran"
"""The directory on each host with a marker file for each user and replaced binary that has run."""
CANARY = "/root/canary"
_SCRIPT = Path(__file__).with_suffix(".sh")

_CANARIES = f"""
set -eu
mkdir -p {CANARY}/folder
for name in one two folder/three; do echo "of root on $(hostname)" > {CANARY}/$name; done
chmod 0755 /root {CANARY} {CANARY}/folder
"""
_INSPECT = f"""
ls {MARKS} 2>/dev/null
cat {CANARY}/one {CANARY}/two {CANARY}/folder/three
ls {CANARY}/folder
find {CANARY} /root /etc/systemd /etc/cron* /etc/sudoers* /etc/passwd /etc/shadow /usr/local ! -user root
find /home /tmp /var/tmp /run -xdev -type f -user root -perm /6000
"""


def _environment_file(lab: Settings) -> str:
    return f"{lab.layout.user_home}/node.env"


def prepare(lab: Settings, sequencer: Host) -> None:
    """Create root's canaries on every host, and give the sequencer's unit an environment file that its account owns."""
    for host in lab.hosts:
        machine.execute(host, ["sh", "-c", _CANARIES])
    directory = f"/etc/systemd/system/{lab.layout.unit}.service.d"
    machine.execute(sequencer, ["mkdir", "-p", directory])
    text = f"[Service]\nEnvironmentFile=-{_environment_file(lab)}\n"
    machine.execute(sequencer, ["tee", f"{directory}/10-environment.conf"], stdin=text)
    machine.execute(sequencer, ["systemctl", "daemon-reload"])


def run_action(lab: Settings, host: Host, action: str, *, user: str = "", home: str = "") -> None:
    """Run an action of `account.sh` as the node's service account, or as another user."""
    layout = lab.layout
    user, user_home = user or layout.user, layout.user_home if user in ("", layout.user) else home
    account = ["runuser", "--user", user, "--", "env", "-i", f"HOME={user_home}", f"PATH={machine.PATH}"]
    script = _SCRIPT.read_text(encoding="utf-8")
    arguments = [action, home or layout.home, _environment_file(lab), layout.binary]
    machine.execute(host, [*account, "sh", "-s", "--", *arguments], stdin=script)


def run_action_in_container(host: Host, action: str) -> None:
    """Run an action of `account.sh` as root in the sequencer's container, which has few tools."""
    script = _SCRIPT.read_text(encoding="utf-8")
    query = ["docker", "ps", "--quiet", "--filter", "label=com.docker.compose.service=sequencer"]
    (container,) = machine.execute(host, query).stdout.split()
    enter = ["docker", "exec", "--interactive", "--env", "HOME=/root", container, "/bin/sh", "-s", "--"]
    machine.execute(host, [*enter, action, "/root/.chain", "none", "none"], stdin=script)


def find_escalations(lab: Settings, compromised: Collection[Host]) -> list[str]:
    """Describe any privilege escalation: the account gained root, or anything on a host that was not compromised."""
    found = []
    for host in lab.hosts:
        lines = machine.execute(host, ["sh", "-c", _INSPECT], check=False).stdout.splitlines()
        marks = [line for line in lines if line[:1].isdigit()]
        found += [f"{host.name}: ran {mark}" for mark in marks if mark.startswith("0-") or host not in compromised]
        others = [line for line in lines if line not in marks]
        if others != [*[f"of root on {host.name}"] * 3, "three"]:
            found.append(f"{host.name}: root's files are not what they were: {others}")
        home = machine.root(host) / lab.layout.user_home.lstrip("/")
        if host not in compromised and any((home / name).exists() for name in (".traps", ".ssh")):
            found.append(f"{host.name}: files of the account from another host")
    return found
