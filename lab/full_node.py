# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A full node outside the cluster. It shows which blocks became public, so that others may have built on them."""

from __future__ import annotations

import re

from lab import chain, execution, machine
from lab.errors import LabError
from lab.settings import Host, Settings
from lab.testkit.playbook import Controller

_PEERS = re.compile(r"p2p.peers for other full nodes of the chain: ([^\s\"']+)")


def start(lab: Settings, host: Host, controller: Controller) -> None:
    """Set up a full node that follows the members, on a host that is not a member, as an operator would."""
    peers = _PEERS.search(controller.run("peers", "--tags", "status").text)
    if not peers:
        raise LabError("--tags status names no p2p.peers for other full nodes")
    layout, root = lab.layout, machine.root(host)
    application = execution.flags(execution.wait_until_ready(host), host.address) if execution.is_enabled() else ""
    names = layout.names(address=host.address, da_address=chain.da_address(lab), application=application)
    chain.install(lab, host, chain.binary(lab), names)
    config = layout.home.lstrip("/") + "/config"
    (root / config / "genesis.json").write_bytes((machine.root(lab.hosts[0]) / config / "genesis.json").read_bytes())
    yaml = root / config / "evnode.yaml"
    yaml.write_text(chain.edit_yaml(yaml.read_text(encoding="utf-8"), {"p2p.peers": peers[1]}), encoding="utf-8")
    unit = root / "etc/systemd/system" / f"{layout.unit}.service"
    text = unit.read_text(encoding="utf-8").replace("--evnode.node.aggregator=true", "--evnode.node.aggregator=false")
    unit.write_text(text, encoding="utf-8")
    machine.execute(host, ["systemctl", "daemon-reload"])
    machine.execute(host, ["systemctl", "start", f"{layout.unit}.service"])
    chain.wait_for_blocks(lab, host, above=1)
