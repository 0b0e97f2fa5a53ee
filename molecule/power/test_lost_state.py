# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member boots with an older copy of its data, before its volume is mounted, or as one of the last two hosts."""

from __future__ import annotations

import re

import pytest

from lab import fleet, machine
from lab.settings import Settings
from lab.testkit import history, lost_state, power
from lab.testkit.ledger import Ledger
from lab.testkit.playbook import Controller

pytestmark = pytest.mark.extended

HOSTS = 3


@pytest.fixture(scope="module")
def ledger(lab: Settings, controller: Controller) -> Ledger:
    controller.run_tags("all", "--skip-tags", "preflight,plan,verify")
    return Ledger(lab)


@pytest.mark.parametrize("part", [lost_state.RAFT, lost_state.STORE])
def test_an_older_copy_forks_nothing(lab: Settings, controller: Controller, ledger: Ledger, part: str) -> None:
    assert lost_state.lose_state(lab, controller, ledger, lost_state.Loss(part, is_older_copy=True)).problems == []


def test_a_node_waits_for_the_volume_with_its_raft_directory(
    lab: Settings, controller: Controller, ledger: Ledger
) -> None:
    """The volume takes ten seconds to attach. As with `nofail` in fstab, the boot does not wait for its mount."""
    host, raft = power.wait_for_following_joiner(lab), lost_state.find_directory(lab, lost_state.RAFT)
    units = machine.root(host) / "etc/systemd/system"
    (units / "attach.service").write_text(
        "[Service]\nType=oneshot\nExecStart=sleep 10\nExecStart=test ! -e /srv/detached\n", encoding="utf-8"
    )
    (units / machine.execute(host, ["systemd-escape", "--path", "--suffix=mount", raft]).stdout.strip()).write_text(
        "[Unit]\nDefaultDependencies=no\nRequires=attach.service\nAfter=attach.service\n"
        f"[Mount]\nWhat=/srv/volume\nWhere={raft}\nOptions=bind\n",
        encoding="utf-8",
    )
    script = f"systemctl stop {lab.layout.unit}; mv $1 /srv/volume; mkdir $1; sync --file-system /"
    machine.execute(host, ["sh", "-ec", script, "sh", raft])
    machine.power_cut(host)
    fleet.power_on(lab, [host])
    power.wait_for_leader(lab)
    assert lost_state.count_refusals(lab, host) == 0

    machine.execute(host, ["sh", "-ec", "touch /srv/detached; sync --file-system /"])
    machine.power_cut(host)
    fleet.power_on(lab, [host])
    power.wait_for_leader(lab, [other for other in lab.hosts if other != host])
    failed = controller.run("detached", "--tags", "repair")
    assert failed.code != 0 and "cannot be mounted" in failed.text, failed.tail()
    assert machine.execute(host, ["ls", "-A", raft]).stdout == ""

    machine.execute(host, ["rm", "/srv/detached"])
    assert "write a new Raft log" not in controller.run_tags("repair", "-v").text
    power.wait_for_leader(lab)
    assert ledger.find_second_blocks() == []

    script = f"""systemctl stop {lab.layout.unit}; umount $1; rm /etc/systemd/system/*raft.mount; rmdir $1
        mv /srv/volume $1; systemctl daemon-reload; systemctl start {lab.layout.unit}"""
    machine.execute(host, ["sh", "-ec", script, "sh", raft])


def test_a_forced_rollback_to_the_member_without_a_raft_log_keeps_every_block(
    lab: Settings, controller: Controller, ledger: Ledger
) -> None:
    """The old leader never returns. This must be the last test: it ends the cluster."""
    outage = lost_state.boot_without(lab, ledger, lost_state.Loss(lost_state.RAFT, is_older_copy=False))
    host = outage.victim
    message = controller.run_status().reasons()["state-lost", host.name]
    assert int(re.findall(r"had reached block (\d+)", message)[0]) > outage.cut_at

    options = ["-e", f"evnode_rollback_trust={host.name}", "-e", f"evnode_rollback_lost={outage.leader.name}"]
    controller.run_tags("rollback", *options)
    history.wait_for_height(lab, outage.served + history.PROGRESS_BLOCKS, [host])
    ledger.read_stores([host, outage.lagging], 1)
    # The leader's very last block may not have reached the member's store.
    assert [height for height, times in ledger.published.items() if len(times) > 1 and height < outage.served] == []
