# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A unit that starts a script. As a member the node runs without the script, and rollback restores it.

The unit has no ``User=``, so the node runs as root on all members. It listens only on the private address,
and the hosts have the oldest supported Debian release.
"""

from __future__ import annotations

from collections.abc import Callable

from lab import machine
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import history, listeners, power
from lab.testkit.playbook import Controller

LAYOUT = "script"
HOSTS = 3
DEBIAN = "11"


def main_process(lab: Settings, host: Host, name: str) -> str:
    """Return the link or the file of a unit's main process in /proc."""
    show = f"pid=$(systemctl show --property=MainPID --value {lab.layout.unit}); cd /proc/$pid"
    return machine.execute(host, ["sh", "-c", f"{show}; readlink {name} || tr '\\0' '\\n' < {name}"]).stdout


def test_the_hosts_have_a_split_usr(lab: Settings) -> None:
    root = machine.root(lab.hosts[0])
    assert (root / "etc/debian_version").read_text(encoding="ascii").startswith(f"{DEBIAN}.")
    assert not (root / "bin").is_symlink()


def test_members_start_the_node_as_the_script_did(
    lab: Settings, controller: Controller, note: Callable[[str], None]
) -> None:
    listeners.bind(lab, "private")
    first = history.height(lab, lab.hosts[0]) or 0
    outcome = controller.run("migrate", "-e", "evnode_seed=copy")
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []
    for host in lab.hosts:
        assert main_process(lab, host, "exe").strip() == lab.layout.binary
        assert "SET_BY_SCRIPT=a b" in main_process(lab, host, "environ").splitlines()
    assert main_process(lab, lab.hosts[0], "cwd").strip() == lab.layout.home
    note(f"downtime: {history.max_block_gap_s(lab, lab.hosts[0], max(1, first)):.1f} s")


def test_each_member_listens_on_its_own_address(lab: Settings) -> None:
    assert listeners.find_problems(lab, "private") == []


def test_systemd_accepts_every_unit_setting(lab: Settings) -> None:
    for host in lab.hosts:
        log = machine.execute(host, ["journalctl", "--no-pager", "--output=cat", "_PID=1"]).stdout
        assert [line for line in log.splitlines() if "Unknown key" in line or "Failed to parse" in line] == []


def test_the_guard_finds_a_node_that_runs_as_root(lab: Settings) -> None:
    def missing() -> str | None:
        for host in lab.hosts:
            assert "Uid:\t0\t" in main_process(lab, host, "status")
            pid = main_process(lab, host, "stat").split()[0]
            unit = f"--unit=evnode-guard-{lab.layout.unit}.service"
            log = machine.execute(host, ["journalctl", "--output=cat", "--no-pager", unit]).stdout
            assert "ALERT" not in log, f"{host.name}: {log}"
            if f"Guarding the node's process {pid}." not in log:
                return f"{host.name} has not logged process {pid}: {log}"
        return None

    wait_for("every guard has found its node", missing, timeout=120, interval=1)


def test_killed_first_leader_waits_until_another_member_leads(lab: Settings) -> None:
    first, unit = lab.hosts[0], lab.layout.unit
    # Only the guard can end the start delay early, so without it the delay lasts long enough to be seen.
    machine.execute(first, ["systemctl", "stop", f"evnode-guard-{unit}"])
    machine.execute(first, ["systemctl", "kill", "--signal=KILL", unit])

    def not_waiting() -> str | None:
        return (
            "no timeout process" if machine.execute(first, ["pgrep", "-x", "timeout"], check=False).returncode else None
        )

    wait_for("the start delay", not_waiting, timeout=60)
    machine.execute(first, ["systemctl", "start", f"evnode-guard-{unit}"])
    power.wait_for_leader(lab)
    receipt = history.receipt(lab, first)
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []


def test_rollback_restores_the_script(lab: Settings, controller: Controller) -> None:
    sequencer = lab.hosts[0]
    blocks = history.blocks(lab, sequencer, 1, history.height(lab, sequencer) or 0)
    outcome = controller.run("back", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.single_problems(lab, blocks, cluster=True) == []
    machine.execute(sequencer, ["systemctl", "restart", lab.layout.unit])
    assert "sequencer.sh" in main_process(lab, sequencer, "cmdline")
    assert history.single_problems(lab, blocks, cluster=True) == []
