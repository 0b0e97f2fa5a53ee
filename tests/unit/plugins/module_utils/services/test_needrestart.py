# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""needrestart leaves a member's units alone for as long as the member has its services."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Client
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._services import member_services, needrestart
from tests.unit.plugins.module_utils.services.fake_host import FakeHost

# The hash is filled by evaluating the file, and its keys are the patterns.
MATCH = r"""our %nrconf; eval join "", <STDIN>; die $@ if $@;
for my $unit (@ARGV) { print "$unit\n" if grep { $unit =~ /$_/ } keys %{$nrconf{override_rc}} }"""


def test_an_existing_member_gets_the_exclusion_without_a_restart_and_loses_it_with_its_services(
    host: FakeHost, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.install()
    host.commands.clear()
    directory = tmp_path_factory.mktemp("conf.d")
    monkeypatch.setattr(needrestart, "DIRECTORY", str(directory))
    path, own = directory / "evnode-ha-chain.conf", directory / "evnode.conf"
    own.touch()
    assert host.install(check=True) == [f"write {path}"] and not path.exists()
    assert host.install() == [f"write {path}"]
    assert host.install() == [] == host.commands
    assert f"remove {path}" in member_services.remove(host.member, check=False, run=host)
    assert list(directory.iterdir()) == [own]


def test_a_host_without_needrestart_gets_no_file(host: FakeHost) -> None:
    host.install()
    assert not Path(needrestart.DIRECTORY).exists()


@pytest.mark.skipif(not shutil.which("perl"), reason="needs perl")
def test_only_the_units_of_this_chain_are_excluded(host: FakeHost) -> None:
    member = host.member._replace(profile={"unit": "node@main.1"}, client=Client("ev-reth", "http://127.0.0.1:1"))
    excluded = ["node@main.1", "evnode-guard-node@main.1", "evnode-raft-port-node@main.1", "ev-reth"]
    others = ["node@main-1", "node.1", "evnode-guard-other", "evnode-testnet", "ev-reth2", "nginx"]
    argv = ["perl", "-e", MATCH, *(f"{unit}.service" for unit in (*excluded, *others))]
    done = subprocess.run(argv, input=needrestart.render_exclusion(member), capture_output=True, text=True, check=True)
    assert done.stdout.split() == [f"{unit}.service" for unit in excluded]
