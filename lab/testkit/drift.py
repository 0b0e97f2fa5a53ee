# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration drift: changes that other tools, backups and operators make to the hosts of a running cluster.

The scripts use the shell variables of `lab.testkit.fence`, such as UNIT, FILE, YAML, HOME_ and OLD.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from lab.settings import Host, Settings
from lab.testkit import fence

# The files of the Ansible role that originally installed the sequencer. It runs nightly on all hosts of its group.
_UNIT = """
cat > $FILE <<END
[Unit]
Description=ev-node sequencer
After=network-online.target
[Service]
User=$USER_
Group=$GROUP_
ExecStart=$OLD
Restart=on-failure
[Install]
WantedBy=multi-user.target
END
"""
_YAML = """
rm -f $YAML
cat > $YAML <<END
db_path: data
node: {aggregator: true, block_time: 1s}
da: {address: "@da_address@", block_time: 1s, namespace: lab-header, data_namespace: lab-data}
signer: {signer_path: $HOME_/config}
rpc: {address: "127.0.0.1:@rpc_port@"}
p2p: {listen_address: /ip4/0.0.0.0/tcp/@p2p_port@}
END
chown $USER_:$GROUP_ $YAML
"""
# A role that copies the key replaces whatever is at its path.
_KEY = """
cp --preserve $HOME_/config/signer.json /root/signer.json
rm $HOME_/config/signer.json
cp --preserve /root/signer.json $HOME_/config/signer.json
"""
_RESTART = "systemctl daemon-reload; systemctl restart $UNIT || true\n"


class Change(NamedTuple):
    """`keeps_running`: whether the host keeps running as a member. If not, it stays down until a run without tags."""

    name: str
    script: str
    keeps_running: bool

    def __str__(self) -> str:
        return self.name


ROLE = Change("a role writes unit, evnode.yaml and key", f"{_UNIT}{_YAML}{_KEY}{_RESTART}", True)
THOROUGH_ROLE = Change(
    "a role that also removes unknown drop-ins", f"{_UNIT}{_YAML}{_KEY}rm -rf $FILE.d\n{_RESTART}", False
)
BACKUP = Change("/etc from a backup of before the cluster", f"rm -rf /etc/evnode-ha $FILE.d\n{_UNIT}{_RESTART}", False)
LOST_DIRECTORY = Change("/etc/evnode-ha deleted", f"rm -rf /etc/evnode-ha\n{_RESTART}", False)
PACKAGE = Change(
    "a package upgrade reinstalls the unit and the binary",
    f"{_UNIT}cp --preserve $BINARY /root/program\ncp --preserve --remove-destination /root/program $BINARY\n{_RESTART}",
    True,
)


def apply(lab: Settings, hosts: Iterable[Host], change: Change) -> None:
    """Apply a change to these hosts in quick succession."""
    for host in hosts:
        fence.execute(lab, host, change.script)
