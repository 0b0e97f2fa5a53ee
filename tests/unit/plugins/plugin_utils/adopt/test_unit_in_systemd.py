# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What systemd makes of a unit whose texts come from the command line of a process."""

from __future__ import annotations

import json

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._adopt import plan as _adopt
from tests.unit.plugins.module_utils.private_systemd import CHAIN, PrivateSystemd
from tests.unit.plugins.plugin_utils.adopt.test_plan import in_terminal

HOME = "/var/lib/chain/home"
# Characters that mean something in a unit, apart from those that are refused.
CHOSEN = [
    "--app.moniker=x ; ExecStartPre=+/evil",
    "--app.name='a' \"b\" \\",
    "--app.graffiti=%n %h $HOME ${HOME} $$",
    "--app.end=\\",
    "--app.program=+/evil",
]
NODE = """\
#!/usr/bin/python3
import json, os, sys, time
with open("/told.new", "w") as file:
    json.dump([os.getuid(), sys.argv[1:]], file)
os.rename("/told.new", "/told")
time.sleep(600)
"""


def test_the_unit_runs_only_the_node_with_exactly_its_arguments(private_systemd: PrivateSystemd) -> None:
    """And only where its blocks are: without them it would begin a new chain with the same key."""
    machine = private_systemd
    plan = _adopt.plan(in_terminal(*CHOSEN), _adopt.target("chain", {}, 60), "adopted")
    text = plan.unit_text.replace("/usr/local/lib/chain/evm", "/evm").replace("Wants=network-online.target\n", "")
    machine.write(
        {
            "/etc/systemd/system/chain.service": text.replace("[Unit]", "[Unit]\nDefaultDependencies=no"),
            "/evil": "#!/bin/sh\nid >/root/owned\n",
            "/evm": NODE,
            f"{HOME}/config/evnode.yaml": "",
        }
    )
    (machine.root / HOME.lstrip("/") / "data").mkdir()
    for name in ("evil", "evm"):
        (machine.root / name).chmod(0o755)
    machine.root.chmod(0o777)
    machine.boot()
    machine.run("systemctl", "start", "chain.service")
    assert machine.show("chain.service", "ConditionResult") == "no"
    # The store of a member is beside the path that the operator's configuration names.
    machine.write({f"{HOME}/data.store/MANIFEST": ""})
    machine.run("systemctl", "start", "chain.service")
    told = machine.root / "told"
    machine.wait(told.exists, "the node runs")
    uid, arguments = json.loads(told.read_text())
    assert uid == CHAIN
    assert arguments[-len(CHOSEN) :] == CHOSEN
    assert not (machine.root / "root" / "owned").exists()
