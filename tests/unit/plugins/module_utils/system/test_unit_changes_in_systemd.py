# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""If systemd sets NeedDaemonReload on all units, a unit's own files decide whether it has changed."""

from __future__ import annotations

import shutil
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import packed
from tests.unit.plugins.module_utils.private_systemd import PrivateSystemd

# The flag is set here, as systemd 255 sets it after an enable without a reload, so that any version can run the test.
READ = """\
import re, sys
sys.path.insert(0, "/collection")
from evnode_ha._facts import discovery
from evnode_ha._system.process import run
def run_outdated(argv, **options):
    result = run(argv, **options)
    flag = r'(NeedDaemonReload":{"type":"b","data":)false'
    text = re.sub(flag, r"\\1true", result.stdout).replace("NeedDaemonReload=no", "NeedDaemonReload=yes")
    return result._replace(stdout=text)
raw = discovery.read("ev-node", "/etc/evnode-ha", {}, host=discovery.Host(run=run_outdated))
print(raw["properties"]["NeedDaemonReload"])
"""
CHANGES = {
    "true": False,
    "touch snap-core-1.mount other.service && mkdir other.service.d": False,
    "echo >> ev-node.service": True,
    "echo >> ev-node.service.d/a.conf": True,
    "echo > ev-node.service.d/b.conf": True,
    "rm -r ev-node.service.d": True,
    "mkdir ev-.service.d && echo > ev-.service.d/c.conf": True,
    "mkdir /run/systemd/system/service.d && echo > /run/systemd/system/service.d/d.conf": True,
    "rm ev-node.service": True,
}


def test_only_a_change_of_the_units_own_files_counts(private_systemd: PrivateSystemd) -> None:
    private_systemd.write(
        {
            "/etc/systemd/system/ev-node.service": "[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=sleep 900\n",
            "/etc/systemd/system/ev-node.service.d/a.conf": "[Service]\nNice=1\n",
            "/read.py": READ,
        }
    )
    shutil.copytree(Path(packed.__file__).parents[1], private_systemd.root / "collection/evnode_ha")
    private_systemd.boot()
    assert private_systemd.run("systemctl", "start", "ev-node") == ""
    for change, is_changed in CHANGES.items():
        assert private_systemd.run("sh", "-ec", f"cd /etc/systemd/system; {change}") == ""
        assert private_systemd.run("/usr/bin/python3", "/read.py") == f"{is_changed}\n", change
        private_systemd.run("systemctl", "daemon-reload")
