# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two chains of one operator on the same hosts, with the same account, migrated one after the other."""

from __future__ import annotations

import dataclasses
import re
from pathlib import Path

import yaml

from lab import chain, fleet, machine
from lab.settings import Settings
from lab.testkit import history
from lab.testkit.playbook import Controller

HOSTS = 3


def second_chain(lab: Settings) -> Settings:
    """Start another chain on the first host; the lab as this chain's operator sees it."""
    layout = dataclasses.replace(
        lab.layout,
        unit="ev-node-testnet",
        binary=f"{lab.layout.binary}-testnet",
        home=f"{lab.layout.user_home}/.testnet",
        passphrase_file=f"{lab.layout.user_home}/.testnet/passphrase",
        chain_id="lab-testnet-1",
        settings={**lab.layout.settings, "da.namespace": "testnet-header", "da.data_namespace": "testnet-data"},
        ports={"rpc": 7431, "p2p": 7776, "raft": lab.layout.ports["raft"], "app": 9190},
    )
    second, first = dataclasses.replace(lab, layout=layout), lab.hosts[0]
    names = layout.names(address=first.address, da_address=chain.da_address(lab))
    chain.install(second, first, chain.binary(lab), names)
    machine.execute(first, ["systemctl", "daemon-reload"])
    machine.execute(first, ["systemctl", "enable", "--quiet", "--now", f"{layout.unit}.service"])
    chain.wait_for_blocks(second, first, above=1)
    return second


def test_a_handover_is_aborted_before_it_kills_another_process(lab: Settings, controller: Controller) -> None:
    holder, port = lab.hosts[1], lab.layout.ports["raft"]
    height = history.height(lab, lab.hosts[0]) or 0
    made = history.blocks(lab, lab.hosts[0], 1, height)
    machine.execute(holder, ["systemd-run", "--unit=other-chain", "python3", "-m", "http.server", str(port)])
    outcome = controller.run("taken", "--skip-tags", "preflight,plan,verify,finalize")
    state = machine.execute(holder, ["systemctl", "is-active", "other-chain"], check=False).stdout.strip()
    machine.execute(holder, ["systemctl", "stop", "other-chain"])
    assert outcome.code != 0 and state == "active", outcome.tail()
    assert f"{holder.address}:{port} is in use by" in outcome.text and "of other-chain.service" in outcome.text
    assert history.single_problems(lab, made) == []


def test_each_chain_gets_ports_of_its_own(lab: Settings, controller: Controller, directory: Path) -> None:
    second = second_chain(lab)
    outcome = controller.run("first")
    assert outcome.code == 0, outcome.errors()
    receipt = history.receipt(lab, lab.hosts[0])
    path = directory / "second.yml"
    path.write_text(yaml.safe_dump(fleet.inventory(second)), encoding="utf-8")

    refused = controller.run("same-ports", inventory=path)
    assert refused.code != 0 and "port-taken" in refused.text, refused.tail()
    free = re.search(r"free on all members, (\d+) for example", refused.text)
    assert free, refused.tail()
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []

    outcome = controller.run("second", "-e", f"evnode_raft_port={free[1]}", inventory=path)
    assert outcome.code == 0, outcome.errors()
    made = history.receipt(second, lab.hosts[0])
    assert history.cluster_problems(second, made["n"], made["hash"]) == []
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []

    outcome = controller.run("back", "--tags", "rollback")
    assert outcome.code == 0, outcome.errors()
    assert history.cluster_problems(second, made["n"], made["hash"]) == []
