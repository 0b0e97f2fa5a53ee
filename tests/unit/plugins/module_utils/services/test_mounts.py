# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.disks import Directories
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import mounts

DIRECTORIES = Directories(["/srv/100% raft", "/srv/a\nb"], ["/mnt/reth"], ["/var/lib/x"], "reth")


def read_drop_ins():
    paths = Path(mounts.MOUNTS_UNITS).glob("*/*")
    return {path.parent.name: path.read_text().splitlines()[-1] for path in paths}


def test_the_node_and_its_client_wait_for_their_own_directories(host):
    assert len(mounts.install("chain", DIRECTORIES, check=True, run=host)) == 2 and read_drop_ins() == {}
    mounts.install("chain", DIRECTORIES, check=False, run=host)
    assert read_drop_ins() == {
        "chain.service.d": "RequiresMountsFor='/srv/100%% raft' /var/lib/x",
        "reth.service.d": "RequiresMountsFor=/mnt/reth",
    }
    assert mounts.install("chain", DIRECTORIES, check=False, run=host) == [] and host.commands == [["daemon-reload"]]

    assert len(mounts.remove("chain", "reth", check=False, run=host)) == 2
    assert not Path(mounts.MOUNTS_UNITS).parent.exists()
    assert mounts.remove("chain", "reth", check=False, run=host) == []
