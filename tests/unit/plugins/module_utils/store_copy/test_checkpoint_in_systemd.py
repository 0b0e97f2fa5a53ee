# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A checkpoint whose process is killed, or whose host loses power, before any of its steps, under a real systemd."""

from __future__ import annotations

import hashlib
import os
import shutil
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import packed
from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd

STORE = "/home/chain/data"
# Like a node, it continues from the last block in its store. It has no children: with cgroup v1, systemd can miss the
# exit of one in a container, and a stop then takes 90 s.
NODE = f"""\
import time
with open("{STORE}/log", "a+") as log:
    log.seek(0)
    height = len(log.readlines())
    while True:
        height += 1
        log.write(f"{{height}}\\n")
        log.flush()
        time.sleep(0.02)
"""
UNIT = """\
[Unit]
DefaultDependencies=no
[Service]
User=chain
ExecStart=/usr/bin/python3 /node.py
"""
RUN = f"""\
import os, sys
sys.path.insert(0, "/collection")
from evnode_ha._member import incomplete_copy
from evnode_ha._member import pause
from evnode_ha._store_copy import checkpoint, transfer as store_copy
store = store_copy.Directory("chain", "{STORE}", "chain", "chain")
if sys.argv[1] == "checkpoint":
    sys.executable = "/python"
    store_copy.write_cleanup(store, "/var/lib/evnode-ha/chain")
    os.makedirs(store_copy.server_directory("chain"))
    open(store_copy.server_directory("chain") + "/send", "w").close()
    print(checkpoint.take([store], checkpoint.StopPolicy(600), directory=store_copy.server_directory("chain")))
else:
    incomplete_copy.clean_up("/var/lib/evnode-ha/chain", "chain")
    if pause.is_paused("chain"):
        pause.resume("chain")
"""


class Sequencer:
    """A node that writes to its store continuously, on its own host."""

    def __init__(self, machine: PrivateSystemd) -> None:
        self.machine, self.store = machine, machine.root / STORE.lstrip("/")
        machine.write(
            {
                "/etc/systemd/system/chain.service": UNIT,
                "/node.py": NODE,
                "/run.py": RUN,
                f"{STORE}/log": "",
                f"{STORE}/000001.sst": "blocks" * 100_000,
            }
        )
        # The whole package, because the checkpoint packs itself and no zipapp has all that this test imports.
        shutil.copytree(Path(packed.__file__).parents[1], machine.root / "collection/evnode_ha")
        (machine.root / "etc/systemd/system/only.target.wants").mkdir()
        (machine.root / "etc/systemd/system/only.target.wants/chain.service").symlink_to("../chain.service")
        for path in (self.store, *self.store.iterdir()):
            os.chown(path, CHAIN, CHAIN)
        machine.boot()
        self.table = self._table()

    def checkpoint(self, step: int) -> bool:
        """Run a checkpoint whose process is killed before this step. Return False if it has fewer steps."""
        self.machine.kill_before(step)
        self.output = self.machine.run("/usr/bin/python3", "/run.py", "checkpoint", limit=900)
        return self.machine.was_killed

    def assert_produces_again(self) -> None:
        before = len(self._blocks())
        self.machine.wait(lambda: len(self._blocks()) > before + 2, "the node produces blocks again")
        blocks = self._blocks()
        assert blocks == [str(number) for number in range(1, len(blocks) + 1)]
        assert self._table() == self.table

    def has_cleaned_up(self) -> bool:
        checkpoint = self.store / ".evnode-checkpoint"
        is_incomplete = checkpoint.exists() and not (checkpoint / ".evnode-names").exists()
        return not is_incomplete and "evnode-pause" not in self.machine.run("systemctl", "list-units", "--type=timer")

    def leftovers(self) -> list[str]:
        """Return what remains after the next run's cleanup."""
        self.machine.run("/usr/bin/python3", "/run.py", "next")
        found = self.machine.run("find", "/run", "/var/lib/evnode-ha", "/home/chain", "-name", "*evnode-*").split()
        return [path for path in found if path != "/var/lib/evnode-ha" and "/systemd/" not in path]

    def _blocks(self) -> list[str]:
        return (self.store / "log").read_text().splitlines()

    def _table(self) -> str:
        return hashlib.sha256((self.store / "000001.sst").read_bytes()).hexdigest()


def test_node_resumes_whenever_its_checkpoint_is_interrupted(private_systemd: PrivateSystemd) -> None:
    """The process is killed before each step, and every second time the host also loses power."""
    sequencer, step = Sequencer(private_systemd), 1
    while sequencer.checkpoint(step):
        if step % 2 == 0:
            private_systemd.end()
            private_systemd.boot()
        else:
            private_systemd.wait(sequencer.has_cleaned_up, "the host has cancelled the timer and discarded the copy")
        sequencer.assert_produces_again()
        assert sequencer.leftovers() == [], f"step {step}"
        step += 1
    assert step > 7 and float(sequencer.output) < 600, sequencer.output
    sequencer.assert_produces_again()


def test_checkpoint_completes_without_the_run_that_started_it(private_systemd: PrivateSystemd) -> None:
    sequencer = Sequencer(private_systemd)
    private_systemd.kill_before(0)  # never
    service = "evnode-checkpoint-chain.service"
    private_systemd.run(
        "sh",
        "-c",
        f"python3 /run.py checkpoint & until systemctl is-active --quiet {service}; do :; done; "
        "kill -KILL $(pgrep -P $!) $!",
    )
    names = sequencer.store / ".evnode-checkpoint/.evnode-names"
    private_systemd.wait(names.exists, "the checkpoint is complete")
    sequencer.assert_produces_again()
    assert sequencer.leftovers() == []
