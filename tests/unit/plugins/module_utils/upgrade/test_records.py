# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of every released format, as real runs of those commits have left them, give the current records."""

from __future__ import annotations

import json
import re
import shutil

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._adopt.record import read_phase
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._da.da_config import read_da_settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._execution_client.install import (
    find_installed_service,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts import installed
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.client_path import list_installed
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.last_cluster import read_last_cluster
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.protections import STORE_LINK_PROBLEM
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._facts.raft_peers import read_peers
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.settings import busy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import (
    binary_history,
    disks,
    halt,
    incomplete_copy,
    maintenance,
    seal,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.receipt import read_receipt
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.node import RAFT_STATE, find_settings
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.rebuild import REBUILD, is_rebuilding
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.services import SERVICES
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import files, journal
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.playbook import playbook_command
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._upgrade import formats, records
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._upgrade.units import require_delay_file
from tests.unit.released.hosts import SAVED, UNIT, OldHost

RELEASES = "cc0d223 a86c42b 79788e7 0b49b61 06dca0a 2d1b2e4 e5f46b8 e0aeada dbba0b4 c77c4af".split()  # noqa: SIM905
NEWEST = RELEASES[-1]
PEERS = {"node-2": "12:5001", "node-3": "13:5001"}


@pytest.fixture
def old_host(tmp_path, monkeypatch):
    monkeypatch.setattr(installed, "nft_problem", lambda: None)
    return lambda release, *parts: OldHost(tmp_path, monkeypatch, release, *parts)


def read_all(host):
    """Return what discovery, status and a rollback read."""
    return {
        "node": {mode: find_settings(UNIT, host.config_dir, mode) for mode in ("single", "follower", "raft")},
        "raft": RAFT_STATE.find(str(host.config)),
        "installed": installed.read_installed_settings(UNIT, host.unit_dir, host.config_dir),
        "client_path": list_installed(UNIT),
        "proxy": client_proxy.read_proxy(UNIT),
        "halt": halt.read_halt(UNIT),
        "maintenance": maintenance.read_maintenance(UNIT),
        "adoption": read_phase(host.state_dir, UNIT),
        "standing": read_last_cluster(UNIT, "follower", host.config_dir, host.state_dir),
        "receipt": read_receipt(str(host.state)),
        "busy": busy(str(host.state)),
        "binaries": binary_history.read_recorded(str(host.state)),
        "directories": disks.read_directories(UNIT, host.config_dir),
    }


def test_every_format_is_saved():
    assert sorted(SAVED) == sorted(RELEASES) and len(RELEASES) == formats.UNNUMBERED


@pytest.mark.parametrize("release", RELEASES)
def test_a_host_is_read_without_a_write_and_the_same_after_its_upgrade(old_host, release):
    host, number = old_host(release), RELEASES.index(release) + 1
    before, in_memory = host.files(), read_all(host)
    assert host.files() == before

    node, settings = in_memory["node"]["raft"], in_memory["installed"]
    network = node.raft_address.removesuffix("11:5001")
    assert read_peers(UNIT, host.config_dir) == {name: network + rest for name, rest in PEERS.items()}
    assert (node.p2p_port, node.signs_by_kms, node.has_da_start_height) == (7676, False, False)
    assert read_da_settings(UNIT, host.config_dir).address.endswith(f"{network}1:7980")
    assert in_memory["raft"].finalized and in_memory["raft"].default_trailing_logs == 18000
    assert (in_memory["raft"].max_rtt_ms > 0) is (number > 1)
    assert settings["is_outdated"] and not settings["local_filters"]
    assert (settings["client_proxy"], settings["self_repair"]) == (number >= 6, number >= 7)
    assert settings["watch_port"] == (9310 if number >= 6 else 0)
    assert bool(client_proxy.read_current_proxy(UNIT)) is (number >= 7)
    assert number == 1 or seal.locate_log(host.state_dir, UNIT)[1] == "/home/evnode/.chain/raft/raft-log.db"

    assert records.upgrade(UNIT) and formats.read_format(UNIT) == formats.FORMAT
    assert read_all(host) == in_memory and records.upgrade(UNIT) == []
    # The running services and the node keep their files.
    changed = {name for name, file in before.items() if host.files()[name] != file}
    assert changed <= {f"etc/evnode-ha/{UNIT}/raft/raft-state.json"}
    assert host.files()[f"etc/evnode-ha/{UNIT}/raft/node.json"][1] == 0o640
    delay = int((host.config / "raft/restart-delay").read_text())
    assert (delay > 0) is in_memory["raft"].has_restart_delay


@pytest.mark.parametrize("release", RELEASES)
def test_an_upgraded_host_no_longer_depends_on_generated_files(old_host, release):
    host = old_host(release)
    records.upgrade(UNIT)
    expected = read_all(host)
    for pattern in ("evnode.yaml", "args.env", "haproxy.cfg", "evnode-*.service", "journal.jsonl"):
        for path in host.root.rglob(pattern):
            path.write_text("# edited\n")
    assert read_all(host) == expected
    (host.config / "raft/node.json").unlink()
    with pytest.raises(HaError, match=r"node\.json is missing"):
        read_da_settings(UNIT, host.config_dir)


@pytest.mark.parametrize("release", RELEASES)
def test_an_upgrade_may_be_interrupted_after_any_write(old_host, monkeypatch, release):
    host, write = old_host(release), files.write_atomic
    expected = read_all(host)

    def write_and_die(*arguments, **options):
        write(*arguments, **options)
        raise KeyboardInterrupt

    monkeypatch.setattr(files, "write_atomic", write_and_die)
    writes = 0
    while formats.read_format(UNIT) < formats.FORMAT:
        with pytest.raises(KeyboardInterrupt):
            records.upgrade(UNIT)
        writes += 1
        assert read_all(host) == expected and writes <= len(records.CONVERSIONS)
    assert writes >= 5


@pytest.mark.parametrize("release", [name for name in RELEASES if "halted" in SAVED[name]])
def test_a_halt_is_read(old_host, release):
    old_host(release, "halted")
    record = halt.read_halt(UNIT)
    assert record["stopped"] == ["node-1", "node-2", "node-3"] and record["height"] > 0 and record["checksums"]
    assert (record["stored_heights"] is None) is (release == "e5f46b8")
    records.upgrade(UNIT)
    assert halt.read_halt(UNIT) == record


def reverse_keys(text):
    """Reverse each section that has no further level."""
    section = r"(?m)(?<=:\n)(?:  \w+: .+\n)+(?! )"
    return re.sub(section, lambda found: "".join(found[0].splitlines(True)[::-1]), text)


EDITS = {
    "comments": lambda text: text.replace(":\n", ": # a section\n# at the margin\n").replace('"\n', '" # a value\n'),
    "blank lines": lambda text: text.replace("\n", "\n\n"),
    "CRLF and BOM": lambda text: "\ufeff" + text.replace("\n", "\r\n"),
    "order": reverse_keys,
    "indentation": lambda text: re.sub(r"(?m)^ +", r"\g<0>\g<0>", text),
    "single quotes": lambda text: text.replace('"', "'"),
}


@pytest.mark.parametrize("edit", EDITS)
@pytest.mark.parametrize("release", [RELEASES[0], NEWEST])
def test_an_edit_that_keeps_the_meaning_of_evnode_yaml_changes_nothing(old_host, release, edit):
    host = old_host(release)
    expected = read_all(host)
    path = host.config / "raft/evnode.yaml"
    text = path.read_text()
    assert EDITS[edit](text) != text
    path.write_bytes(EDITS[edit](text).encode())
    path.with_name("args.env").unlink()
    assert read_all(host) == expected


def test_the_comments_count_if_a_run_has_died_before_it_wrote_the_record(old_host):
    host = old_host(NEWEST)
    path = host.config / "raft/evnode.yaml"
    path.write_text("# For the first start of the cluster, until the stage finalize has run.\n" + path.read_text())
    assert not RAFT_STATE.read(str(host.config)).finalized
    path.write_text("".join(line for line in path.read_text().splitlines(True) if not line.startswith("#")))
    assert RAFT_STATE.read(str(host.config)) == (True, 60.0, True, 18000)


def test_the_records_of_unfinished_work_are_converted(old_host):
    host = old_host(NEWEST)
    state, config = str(host.state), host.root / f"etc/evnode-proxy/{UNIT}/haproxy.cfg"
    assert not is_rebuilding(UNIT, host.state_dir)
    journal.append(str(host.state / "journal.jsonl"), "r1", "emptying")
    config.write_text(config.read_text() + "\nbackend own-client\n")
    client = {"unit": "reth", "user": "u", "group": "g", "accounts": [], "paths": [], "directories": [], "root": "/r"}
    (host.state / "client.json").write_text(json.dumps(client))
    (host.state / ".copying").write_text('{"/b": {}, "/a": {}}')
    problem = {"reason": "busy", "remedy": f"run {playbook_command('migrate')}"}
    (host.state / "store-link-problem.json").write_text(json.dumps(problem))
    for _step in ("in memory", "on disk"):
        assert REBUILD.read(state).run == "r1" and client_proxy.has_local_filters(UNIT)
        assert incomplete_copy.list_directories(state) == ["/a", "/b"]
        assert STORE_LINK_PROBLEM.read(state).remedy == f"run {playbook_command('repair')}"
        assert find_installed_service(state, host.unit_dir) == "reth.service"
        records.upgrade(UNIT)
    assert json.loads((host.state / "client.json").read_text())["roots"] == ["/r"]
    REBUILD.remove(state)
    assert not is_rebuilding(UNIT, host.state_dir)


@pytest.mark.parametrize("damage", ["", "{", "null", "7", '["a"]', '{"a": []}', "\0" * 20])
@pytest.mark.parametrize("is_upgraded", [False, True])
def test_damaged_records_stop_neither_the_reading_of_a_host_nor_its_upgrade(old_host, damage, is_upgraded):
    host = old_host(NEWEST, "halted")
    if is_upgraded:
        records.upgrade(UNIT)
    (host.state / "adoption").mkdir()
    others = [host.state / name for name in ("client-peers.json", "maintenance.json", "adoption/record.json")]
    for path in [*host.root.rglob("*.json"), *others]:
        path.write_text(damage)
    assert read_all(host)["halt"]["stopped"] == []
    records.upgrade(UNIT)
    assert formats.read_format(UNIT) == formats.FORMAT
    # What the old files still tell is not lost.
    assert is_upgraded or RAFT_STATE.read(str(host.config)) == (True, 60.0, True, 18000)
    assert is_upgraded or (len(read_peers(UNIT, host.config_dir)), SERVICES.read(str(host.config)).watch_port) == (
        2,
        9310,
    )


def test_a_newer_format_is_refused_and_never_lowered(old_host):
    host = old_host(NEWEST)
    (host.state / "format").write_text("12\n")
    before = host.files()
    with pytest.raises(HaError, match=r"data format 12 .* Upgrade the collection"):
        formats.refuse_newer(UNIT)
    assert records.upgrade(UNIT) == [] and host.files() == before


def test_a_blank_host_keeps_its_number_only_beside_other_records(old_host):
    host = old_host(NEWEST)
    assert records.upgrade("other") == [] and formats.read_format("other") == formats.FORMAT
    records.upgrade(UNIT)
    for unit in ("other", UNIT):
        formats.remove_unused_format(unit)
    assert [path.parent.name for path in host.root.rglob("format")] == [UNIT]
    assert not host.state.with_name("other").exists()


@pytest.mark.parametrize("release", RELEASES[5:])
def test_a_member_that_has_lost_its_configuration_keeps_the_settings_of_its_services(old_host, release):
    host = old_host(release)
    shutil.rmtree(host.config_dir)
    records.upgrade(UNIT)
    assert formats.read_format(UNIT) == formats.FORMAT and SERVICES.read(str(host.config)).watch_port == 9310


@pytest.mark.parametrize("release", RELEASES)
def test_evnode_yaml_is_not_replaced_while_the_unit_searches_it_for_the_restart_delay(old_host, release):
    host = old_host(release)
    drop_in, path = f"{host.unit_dir}/{UNIT}.service.d/zz-evnode-ha.conf", host.config / "raft/evnode.yaml"
    path.write_text(f"# The first leader, until the stage finalize has run.\n{path.read_text()}")
    if release in RELEASES[1:3]:
        with pytest.raises(HaError, match="too old to start the node safely"):
            require_delay_file(drop_in, str(path))
        path.write_text("")
    assert require_delay_file(drop_in, str(path)) is None
