# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""New flags and binaries for a reth that is installed directly, while a wallet sends to one member."""

from __future__ import annotations

import json
import shutil
import threading

import pytest

from lab import execution, machine
from lab.execution import reth
from lab.shell import wait_for
from lab.testkit import history, operator, power
from lab.testkit.client_upgrade import EXITS_AT_ONCE, Clients, write_build
from lab.testkit.ledger import Ledger
from lab.testkit.wallet import Wallet

pytestmark = [
    pytest.mark.extended,
    pytest.mark.skipif(not execution.IS_RETH, reason="not applicable: RETH_BINARY is not set"),
]

HOSTS = 3
EXECUTION = "geth on node-1"


@pytest.fixture(scope="module")
def clients(lab, controller):
    controller.run_tags("all")
    controller.run_tags("restart")  # for the final Raft timeouts
    return Clients(lab, execution.UNIT)


@pytest.fixture
def wallet(request, lab, clients, note):
    first = history.height(lab, lab.hosts[0])
    with Wallet(lab, lab.hosts[1], rate=1) as running:
        yield running
        audit = running.finish(power.wait_for_leader(lab))
    note(f"{request.node.name}: {audit}; longest gap {history.max_block_gap_s(lab, lab.hosts[0], first):.1f} s")
    assert audit.lost == [] and Ledger(lab).find_second_blocks(first) == []


def upgrade(controller, name, binary, *arguments):
    return operator.run(controller, name, "--tags", "restart", "-e", f"evnode_execution_program={binary}", *arguments)


def list_reasons(controller):
    return {reason for reason, _member in controller.run_status().reasons()}


@pytest.mark.usefixtures("wallet")
def test_a_changed_flag_reaches_all_members(controller, clients):
    before = clients.read_all()
    clients.edit_units("max-account-slots", "max-acount-slots")
    refused = operator.run(controller, "mistyped", "--tags", "restart")
    assert refused.code and "--txpool.max-acount-slots" in refused.text, refused.tail()
    assert clients.read_all() == before
    clients.edit_units("max-acount-slots 2048", "max-account-slots 4096")
    status = operator.run(controller, "status", "--tags", "status")
    assert status.text.count("has changed since its execution client started") == HOSTS and "slots" not in status.text
    operator.follow(controller, status, r"client started\.\s+Run ")
    assert all("max-account-slots 4096" in process.command for process in clients.read_all())
    assert "Nothing to apply" in controller.run_tags("restart").text


@pytest.mark.parametrize("fault", ["archive", "flag"])
def test_a_binary_that_cannot_start_is_refused_before_any_restart(controller, clients, directory, fault):
    before, binary = clients.read_all(), directory / "reth"
    if fault == "archive":
        binary = shutil.make_archive(str(directory / "release"), "gztar", EXITS_AT_ONCE.parent, EXITS_AT_ONCE.name)
    else:
        write_build(reth.find_binary(), binary, b"max-account-slots", b"max-account-items")
    refused = upgrade(controller, fault, binary)
    cause = "unpack it" if fault == "archive" else "unexpected argument '--txpool.max-account-slots'"
    assert refused.code and cause in refused.text and "No member was restarted" in refused.text, refused.tail()
    assert clients.read_all() == before and clients.list_leftovers() == []


@pytest.mark.parametrize(
    ("method", "cause"),
    [
        (None, "exits after each start"),
        (b"testing_buildBlockV1", "did not catch up"),
        (b"txpool_content", "would include no transactions"),
    ],
    ids=["exits", "executes no block", "has no pool"],
)
@pytest.mark.usefixtures("wallet")
def test_a_binary_that_fails_later_is_reverted(controller, clients, directory, method, cause):
    before, binary = clients.read_all(), directory / "reth" if method else EXITS_AT_ONCE
    if method:
        write_build(reth.find_binary(), binary, method, method.upper())
    failed = upgrade(controller, "fails", binary)
    assert failed.code and cause in failed.text and "rolled back to its previous binary" in failed.text, failed.tail()
    assert clients.list_checksums() == {before[0].sha256}
    assert len(set(clients.read_all()) - set(before)) == 1, "the run has stopped at the first member"
    operator.wait_until_healthy(controller)
    assert "unfinished-change" not in list_reasons(controller) and clients.list_leftovers() == []


@pytest.mark.usefixtures("wallet")
def test_a_canary_that_cannot_lead_reverts_all_followers(lab, controller, clients, directory):
    """Leader and followers use their clients alike, so a setting of the node has to make the canary fail."""
    leader = power.wait_for_leader(lab)
    before = clients.read(leader)
    write_build(reth.find_binary(), directory / "reth")
    fails_on_leader = json.dumps({"evnode_config_overrides": {"node.scrape_interval": "0s"}})
    failed = upgrade(controller, "cannot-lead", directory / "reth", "-e", fails_on_leader)
    assert failed.code and failed.text.count("runs with its previous execution client again") >= 2, failed.tail()
    assert clients.read(leader) == before and clients.list_checksums() == {before.sha256}
    assert "unfinished-change" not in list_reasons(controller) and clients.list_leftovers() == []


@pytest.mark.usefixtures("wallet")
def test_a_new_binary_reaches_one_member_and_then_all(lab, controller, clients, directory):
    binary, first = directory / "reth", power.wait_for_following_joiner(lab)
    checksum = write_build(reth.find_binary(), binary, b"reth/v2.5", b"reth/v2.9")
    before = clients.read_all()
    assert upgrade(controller, "check", binary, "--check").code == 0
    assert clients.read_all() == before and clients.list_leftovers() == []
    machine.install_binary(first, binary, "/root/reth")
    by_url = ("-e", f"evnode_execution_program_sha256={checksum}", "-e", f"evnode_restart={first.name}")
    tried = upgrade(controller, "one", "file:///root/reth", *by_url)
    assert tried.code == 0 and clients.read(first).sha256 == checksum, tried.tail()
    assert "execution-version-differs" in list_reasons(controller)
    upgraded = upgrade(controller, "all", binary)
    assert upgraded.code == 0 and clients.list_checksums() == {checksum}, upgraded.tail()
    assert not {"execution-version-differs", "unfinished-change", "restart-pending"} & list_reasons(controller)
    again = controller.run_tags("restart", "-e", f"evnode_execution_program={binary}")
    assert again.count("changed") == 0 and clients.list_leftovers() == []


@pytest.mark.usefixtures("wallet")
def test_the_printed_rebuild_repairs_a_member_whose_data_was_converted(lab, controller, clients):
    """The member's previous binary is older than the others', so the rebuild has to bring theirs."""
    member, (current,) = power.wait_for_following_joiner(lab), clients.list_checksums()
    machine.install_binary(member, reth.find_binary(), execution.BINARY)
    only = ("-e", f"evnode_restart={member.name}")
    controller.run_tags("restart", *only)
    root = machine.root(member)

    def convert():
        binary = root / execution.BINARY.lstrip("/")
        wait_for("the new binary", lambda: "old" if binary.stat().st_size > 1 << 20 else None, timeout=600)
        (root / execution.HOME.lstrip("/") / "data" / "db" / "mdbx.dat").unlink()
        (root / execution.HOME.lstrip("/") / "data" / "db" / "mdbx.dat").write_bytes(b"another format" * 4096)

    converter = threading.Thread(target=convert)
    converter.start()
    failed = upgrade(controller, "converts", EXITS_AT_ONCE, *only)
    converter.join()
    assert failed.code and "may have converted its data" in failed.text, failed.tail()
    operator.follow(controller, failed, r"converted its data\. Run ")
    assert clients.list_checksums() == {current} and clients.list_leftovers() == []
    operator.wait_until_healthy(controller)
