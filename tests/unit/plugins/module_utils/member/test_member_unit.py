# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import re
import stat
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import mode as _mode
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import unit as member_unit
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import unit_file, unit_writer
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from tests.unit.plugins.conftest import GROUP, USER, systemd_reply, write_script

LIVE = b"# by hand\nnode:\n  block_time: 1s\n"


class Tree:
    """A host's directories under a temporary directory."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.home = root / "srv" / "node"
        (self.home / "config").mkdir(parents=True)
        (root / "systemd").mkdir()
        self.yaml = self.home / "config" / "evnode.yaml"
        self.profile: dict[str, t.Any] = {
            "unit": "chain",
            "binary": "/opt/chain/bin/node",
            "home": str(self.home),
            "db_path": str(self.home / "data"),
            "yaml_path": str(self.yaml),
            "user": USER,
            "group": GROUP,
            "working_directory": "/srv",
            "environment": ["PLAIN=<hidden>"],
            "environment_files": ["-/etc/default/chain", "/etc/more"],
            "member_environment_files": ["-/etc/default/chain", "/etc/more"],
            "limit_nofile": "65536",
            "timeout_stop_s": 10.0,
            "after": ["el.service"],
            "application_flags": ["--kv-endpoint=0.0.0.0:1"],
            "passphrase_file": "/etc/chain/pass",
            "jwt_file": None,
            "signer": {"type": "file", "path": str(self.home / "config" / "signer.json")},
        }

    def plan(self, role: str, **changes: t.Any) -> Member:
        given: dict[str, t.Any] = {
            "profile": self.profile, "cluster": {"raft_dir": str(self.root / "raft")}, "name": "node-2", "role": role,
            "environment": ["PLAIN=plain"], "config_dir": str(self.root / "etc"),
            "state_dir": str(self.root / "state"), "unit_dir": str(self.root / "systemd"),
        }  # fmt: skip
        return Member(**{**given, **changes})

    def stage(self, mode: str, text: bytes = LIVE) -> None:
        directory = self.root / "etc" / "chain" / mode
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "args.env").write_text(unit_writer.arguments_file(["start"]))
        (directory / "evnode.yaml").write_bytes(text)

    def snapshot(self) -> dict[str, t.Any]:
        """Return the type, mode, owner and content of everything under the home and systemd directories."""
        found = {}
        for top in (self.home, self.root / "systemd"):
            for path in sorted(top.rglob("*")):
                info = path.lstat()
                content = os.readlink(path) if path.is_symlink() else path.read_bytes() if path.is_file() else ""
                found[str(path)] = (stat.S_IFMT(info.st_mode), info.st_mode & 0o7777, info.st_uid, info.st_gid, content)
        return found


@pytest.fixture
def tree(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Tree:
    """A host whose systemctl shows the operator's unit, which is empty unless a test writes it."""
    (tmp_path / "operators.service").touch()
    tools = write_script(
        tmp_path / "bin" / "systemctl", f'[ "$1 $2" = "cat --" ] && exec cat {tmp_path}/operators.service'
    ).parent
    monkeypatch.setenv("PATH", f"{tools}:{os.environ['PATH']}")
    return Tree(tmp_path)


@pytest.fixture
def sequencer(tree: Tree) -> Tree:
    tree.yaml.write_bytes(LIVE)
    tree.yaml.chmod(0o640)
    tree.stage("single")
    _mode.switch(str(tree.root / "etc"), "chain", "single")
    return tree


def values_of(text: str, key: str) -> list[str]:
    """Return the values of a key in a unit's files, after the last empty assignment that resets it."""
    found = re.findall(rf"^{key}=(.*)$", text, re.MULTILINE)
    return found[max([0, *(index for index, value in enumerate(found, 1) if not value)]) :]


def read_unit(plan: Member) -> str:
    with open(plan.unit_path, encoding="utf-8") as handle:
        return handle.read()


def test_a_unit_for_a_script_starts_the_node_as_the_script_did(sequencer: Tree, tmp_path: Path) -> None:
    operators = (
        "[Service]\nType=forking\nPIDFile=/run/x\nRemainAfterExit=yes\nKillMode=process\nWorkingDirectory=/opt\n"
    )
    (tmp_path / "operators.service").write_text(operators)
    sequencer.profile["wrapper_variables"] = ["TOKEN"]
    plan = sequencer.plan("sequencer", environment=["PLAIN=plain", "TOKEN=hush"])
    member_unit.install(plan)
    text = read_unit(plan)
    expected = {"Type": "exec", "RemainAfterExit": "no", "KillMode": "control-group", "WorkingDirectory": "/srv"}
    assert {name: values_of(text, name) for name in expected} == {name: [value] for name, value in expected.items()}
    with open(plan.environment_path, encoding="utf-8") as file:
        assert file.read() == 'TOKEN="hush"\n'
    assert f"EnvironmentFile={plan.environment_path}\n" in text and "hush" not in text
    # Later runs read the current unit, which no longer has a script.
    del sequencer.profile["wrapper_variables"]
    assert not member_unit.install(sequencer.plan("sequencer")).changed


@pytest.mark.parametrize("role", ["sequencer", "joiner"])
def test_only_the_noise_of_the_raft_log_is_filtered_and_only_if_systemd_can(sequencer: Tree, role: str) -> None:
    plan = sequencer.plan(role)

    def install_filters(version: int) -> list[str]:
        write_script(sequencer.root / "bin" / "systemctl", f'[ "$1" != --version ] || echo systemd {version}')
        member_unit.install(plan)
        with open(plan.last_drop_in, encoding="utf-8") as file:
            return values_of(file.read(), "LogFilterPatterns")

    assert install_filters(252) == []
    (denied,) = install_filters(253)
    noise = "2026/01/02 03:04:05 Rollback failed: tx closed"
    lines = [noise, f"Error: {noise}", noise.replace("tx closed", "input/output error"), "INF produced block height=7"]
    assert denied[0] == "~" and [line for line in lines if re.search(denied[1:], line)] == [noise]


def test_the_drop_in_resets_the_command_and_takes_it_from_the_mode(sequencer: Tree) -> None:
    plan = sequencer.plan("sequencer")
    outcome = member_unit.install(plan)
    base = "[Service]\nExecStart=/opt/chain/bin/node start --old\nTimeoutStopSec=10\nRestart=no\n"
    merged = base + read_unit(plan)
    assert outcome.reload is True
    assert values_of(merged, "ExecStart") == ["/opt/chain/bin/node $EVNODE_HA_ARGS $EVNODE_HA_DA_ARGS"]
    assert values_of(merged, "EnvironmentFile")[-2:] == [
        f"{plan.config_dir}/chain/current/args.env",
        f"-{plan.config_dir}/chain/current/da-start.env",
    ]
    assert values_of(merged, "TimeoutStopSec")[-1:] == ["30"]
    assert values_of(merged, "Restart")[-1:] == ["always"]
    assert values_of(merged, "ConditionPathExists") == [
        "!/run/evnode-ha/chain/frozen",
        f"!{sequencer.root}/state/chain/.copying",
    ]
    assert os.path.basename(plan.unit_path).startswith("zz-")


def test_a_drop_in_is_predicted_in_check_mode_installed_once_and_removed_cleanly(sequencer: Tree) -> None:
    plan = sequencer.plan("sequencer")
    before = sequencer.snapshot()
    predicted = member_unit.install(plan, check=True)
    assert sequencer.snapshot() == before and not os.path.exists(plan.saved_dir)
    done = member_unit.install(plan)
    assert (predicted.changed, predicted.reload, predicted.diffs) == (done.changed, done.reload, done.diffs)
    assert os.readlink(sequencer.yaml) == plan.yaml_target
    assert sequencer.yaml.read_bytes() == LIVE
    installed = sequencer.snapshot()
    again = member_unit.install(plan)
    assert (again.changed, again.reload, sequencer.snapshot()) == (False, False, installed)
    removed = member_unit.remove(plan, active=True)
    assert (removed.changed, removed.reload, sequencer.snapshot()) == (True, True, before)
    assert member_unit.remove(plan, active=True).changed is False


# The drop-ins written by commits cc0d223 and a86c42b, in that order.
RELEASED = """\
# Written by evnode.sequencer_ha: which command line the node gets is decided by {etc}/chain/current.
# Changes here are overwritten. Rollback removes this file; the unit itself was not changed.
[Unit]
ConditionPathExists=!/run/evnode-ha/chain/frozen
ConditionPathExists=!{state}/chain/.copying
StartLimitIntervalSec=300
StartLimitBurst=50

[Service]
ExecStart=
{delay}EnvironmentFile={etc}/chain/current/args.env
EnvironmentFile=-{etc}/chain/current/da-start.env
ExecStart=/opt/chain/bin/node $EVNODE_HA_ARGS $EVNODE_HA_DA_ARGS
Restart=on-failure
RestartSec=2
KillSignal=SIGTERM
TimeoutStopSec=30
"""
DELAY = """\
ExecStartPre=+/bin/sh -c 'if grep -qs "^# The first leader, until the stage finalize has run." \
{etc}/chain/current/evnode.yaml; then test -d /run/evnode-ha/chain && \
test "$$(systemctl show --property=NRestarts --value %n)" = 0 || sleep 25; fi'
TimeoutStartSec=infinity
"""


@pytest.mark.parametrize("delay", ["", DELAY], ids=["cc0d223", "a86c42b"])
def test_the_drop_in_of_a_released_version_is_replaced_in_a_running_cluster(sequencer: Tree, delay: str) -> None:
    plan = sequencer.plan("sequencer")
    member_unit.install(plan)
    sequencer.stage("raft")
    _mode.switch(plan.config_dir, "chain", "raft")
    current = sequencer.snapshot()
    directories = {"etc": plan.config_dir, "state": plan.state_dir}
    with open(plan.unit_path, "w", encoding="utf-8") as handle:
        handle.write(RELEASED.format(delay=delay.format(**directories), **directories))
    predicted = member_unit.install(plan, check=True)
    done = member_unit.install(plan)
    assert (
        (predicted.changed, predicted.reload, predicted.diffs)
        == (done.changed, done.reload, done.diffs)
        == (True, True, predicted.diffs)
    )
    assert sequencer.snapshot() == current
    assert member_unit.install(plan).changed is False


def test_a_lost_record_of_the_original_is_never_recreated(sequencer: Tree) -> None:
    plan = sequencer.plan("sequencer")
    member_unit.install(plan)
    original = os.path.join(plan.saved_dir, member_unit.ORIGINAL)
    os.unlink(original)
    os.chmod(plan.unit_path, 0o600)
    assert member_unit.install(plan).changed is True
    assert not os.path.exists(original)
    with pytest.raises(member_unit.MemberUnitError, match=r"Copy .*/single/evnode\.yaml to .* by hand"):
        member_unit.remove(plan, active=False)
    assert sequencer.yaml.read_bytes() == LIVE and os.path.exists(plan.unit_path)


def test_an_operators_symlink_is_restored_as_a_symlink(sequencer: Tree) -> None:
    real = sequencer.root / "etc-evnode.yaml"
    real.write_bytes(LIVE)
    sequencer.yaml.unlink()
    sequencer.yaml.symlink_to(real)
    plan = sequencer.plan("sequencer")
    member_unit.install(plan)
    member_unit.remove(plan, active=False)
    assert os.readlink(sequencer.yaml) == str(real)


def test_an_install_killed_after_writing_the_unit_is_completed_by_the_next_run(sequencer: Tree) -> None:
    plan = sequencer.plan("sequencer")
    member_unit.install(plan)
    sequencer.yaml.unlink()
    sequencer.yaml.write_bytes(LIVE)
    assert member_unit.install(plan).reload is False
    assert os.readlink(sequencer.yaml) == plan.yaml_target


def test_other_drop_ins_stay_and_keep_their_directory(sequencer: Tree) -> None:
    directory = sequencer.root / "systemd" / "chain.service.d"
    directory.mkdir()
    (directory / "10-own.conf").write_text("[Service]\nNice=5\n")
    plan = sequencer.plan("sequencer")
    member_unit.install(plan)
    member_unit.remove(plan, active=False)
    assert os.listdir(directory) == ["10-own.conf"]


def test_arming_is_refused_when_the_live_file_was_changed_since(sequencer: Tree) -> None:
    sequencer.yaml.write_bytes(LIVE + b"# changed\n")
    with pytest.raises(member_unit.MemberUnitError, match="run the config stage again"):
        member_unit.install(sequencer.plan("sequencer"))
    assert not (sequencer.root / "systemd" / "chain.service.d").exists()


def test_arming_without_a_mode_is_refused_but_predicted_in_check_mode(tree: Tree) -> None:
    tree.yaml.write_bytes(LIVE)
    plan = tree.plan("sequencer")
    before = tree.snapshot()
    predicted = member_unit.install(plan, check=True)
    assert [diff["after_header"] for diff in predicted.diffs] == [plan.unit_path, str(tree.yaml)]
    with pytest.raises(member_unit.MemberUnitError, match="set mode single first"):
        member_unit.install(plan)
    assert tree.snapshot() == before


def test_a_raft_member_keeps_its_unit_running_or_not(sequencer: Tree) -> None:
    plan = sequencer.plan("sequencer")
    member_unit.install(plan)
    sequencer.stage("raft")
    _mode.switch(plan.config_dir, "chain", "raft")
    for active in (True, False):
        with pytest.raises(member_unit.MemberUnitError, match="Only a rollback, which switches the mode first"):
            member_unit.remove(plan, active=active)
    assert os.path.exists(plan.unit_path)


def test_a_joiner_cannot_start_before_a_mode_is_chosen(tree: Tree) -> None:
    plan = tree.plan("joiner")
    member_unit.install(plan)
    settings = read_unit(plan)
    assert values_of(settings, "AssertPathExists")[-1:] == [f"{plan.config_dir}/chain/current"]
    assert values_of(settings, "ConditionPathExists") == [
        "!/run/evnode-ha/chain/frozen",
        f"!{tree.root}/state/chain/.copying",
    ]
    assert values_of(settings, "After") == ["network-online.target el.service"]
    assert values_of(settings, "ExecStart")[-1:] == ["/opt/chain/bin/node $EVNODE_HA_ARGS $EVNODE_HA_DA_ARGS"]
    assert values_of(settings, "LimitNOFILE")[-1:] == ["65536"]
    # A file is optional here only if it is optional on the sequencer.
    assert values_of(settings, "EnvironmentFile")[1:3] == ["-/etc/default/chain", "/etc/more"]
    assert os.readlink(tree.yaml) == plan.yaml_target


def test_a_file_that_the_sequencers_account_can_write_loads_no_code_on_a_joiner(tree: Tree) -> None:
    plan = tree.plan("joiner")
    member_unit.install(plan)
    assert values_of(read_unit(plan), "UnsetEnvironment") == []
    tree.profile["environment_files"] = ["-/home/chain/node.env", "/etc/more"]
    member_unit.install(plan)
    assert values_of(read_unit(plan), "UnsetEnvironment") == ["LD_PRELOAD LD_LIBRARY_PATH LD_AUDIT GCONV_PATH"]


def test_every_variable_is_in_a_file_that_only_root_reads(tree: Tree) -> None:
    values = {"PLAIN": "50% of it", "SENTRY_DSN": 'hu"sh$', "LATER": "two\nlines"}
    tree.profile["environment"] = [f"{name}=<hidden>" for name in values]
    variables = ["LATER=first", *(f"{name}={value}" for name, value in values.items())]
    plan = tree.plan("joiner", environment=variables)
    outcome = member_unit.install(plan)
    settings = read_unit(plan)
    assert values_of(settings, "Environment") == []
    # Listed before the operator's files, which also override Environment= on the sequencer.
    assert values_of(settings, "EnvironmentFile")[:2] == [plan.environment_path, "-/etc/default/chain"]
    with open(plan.environment_path, encoding="utf-8") as handle:
        assert unit_file.parse_environment_file(handle.read()) == values
    assert os.stat(plan.environment_path).st_mode & 0o777 == 0o600
    assert not any(value in str(outcome.diffs) for value in values.values())
    assert member_unit.install(plan).changed is False


def test_a_masked_value_is_never_written(tree: Tree) -> None:
    tree.profile["environment"].append("DB_PWD=<hidden>")
    with pytest.raises(member_unit.MemberUnitError, match="sets DB_PWD, but no values were passed"):
        member_unit.install(tree.plan("joiner"))
    assert not os.path.exists(tree.plan("joiner").unit_path)


def test_an_existing_unit_is_restored_and_not_shown_in_diffs(tree: Tree) -> None:
    path = tree.root / "systemd" / "chain.service"
    path.write_text("[Service]\nExecStart=/bin/true --token=canary\nEnvironment=TOKEN=canary\n")
    tree.yaml.write_bytes(b"log:\n  level: info\n")
    before, plan = tree.snapshot(), tree.plan("joiner")
    shown = [*member_unit.install(plan, check=True).diffs, *member_unit.install(plan).diffs]
    assert path.read_text().startswith(member_unit.MARK)
    shown += member_unit.remove(plan, active=False).diffs
    assert tree.snapshot() == before
    stranger, ours = "(a unit that is not the collection's)\n", member_unit.unit_text(plan)
    predicted = [(diff["before"], diff["after"]) for diff in shown if diff["after_header"] == plan.unit_path]
    assert predicted == [(stranger, ours), (stranger, ours), (ours, stranger)]
    assert "canary" not in str(shown)


def test_a_running_joiner_is_not_removed(tree: Tree) -> None:
    plan = tree.plan("joiner")
    member_unit.install(plan)
    with pytest.raises(member_unit.MemberUnitError, match="Stop it before"):
        member_unit.remove(plan, active=True)


@pytest.mark.parametrize(
    ("changes", "protect_home", "writable"),
    [
        ({}, True, None),
        ({"passphrase_file": "/home/chain/pass"}, False, None),
        ({"application_flags": ["--evm.jwt-secret-file=/root/jwt"]}, False, None),
        ({"home": "/usr/local/chain", "db_path": "/usr/local/chain/data"}, True, "-/usr/local/chain"),
    ],
)
def test_hardening_keeps_the_paths_that_the_node_needs(
    tree: Tree, changes: dict[str, t.Any], protect_home: bool, writable: str | None
) -> None:
    # Paths outside the tree, because a temporary directory may be under a home directory.
    tree.profile.update(
        home="/srv/n",
        db_path="/srv/n/data",
        signer={"path": "/srv/n/config/signer.json"},
        yaml_path="/srv/n/config/evnode.yaml",
    )
    tree.profile.update(changes)
    settings = member_unit.unit_text(tree.plan("joiner", cluster={"raft_dir": "/srv/raft"}))
    assert (values_of(settings, "ProtectHome")[-1:] == ["yes"]) is protect_home
    assert values_of(settings, "NoNewPrivileges")[-1:] == ["yes"]
    assert [line.split()[0] for line in values_of(settings, "ReadWritePaths")] == ([writable] if writable else [])


@pytest.mark.parametrize(("given", "written"), [(10.0, "30"), (90.0, "90"), (None, "infinity")])
def test_the_node_gets_at_least_thirty_seconds_to_stop(tree: Tree, given: float | None, written: str) -> None:
    tree.profile["timeout_stop_s"] = given
    settings = member_unit.unit_text(tree.plan("sequencer"))
    assert values_of(settings, "TimeoutStopSec")[-1:] == [written]


def test_a_drop_in_that_overrides_the_collections_causes_a_warning(tree: Tree) -> None:
    directory = tree.root / "systemd" / "chain.service.d"
    directory.mkdir()
    for name in ("50-old.conf", "zzz.conf"):
        (directory / name).write_text("[Service]\nExecStart=\nExecStart=/bin/true\n")
    (warning,) = member_unit.install(tree.plan("joiner")).warnings
    assert "zzz.conf changes how chain is started" in warning


@pytest.mark.parametrize("setting", ["binary", "working_directory"])
def test_a_path_cannot_inject_a_setting_into_a_unit(tree: Tree, setting: str) -> None:
    tree.profile[setting] = "/srv/node\nUser=root"
    with pytest.raises(HaError, match=r"(ExecStart|WorkingDirectory)= of a unit contains a line break"):
        member_unit.unit_text(tree.plan("joiner"))


def test_a_rollback_restores_evnode_yaml_with_the_carried_settings(sequencer: Tree) -> None:
    plan, carried = sequencer.plan("sequencer"), LIVE + b"da: {auth_token: new}\n"
    sequencer.yaml.chmod(0o644)
    member_unit.install(plan)
    sequencer.stage("single", carried)
    member_unit.remove(plan, active=False)
    assert not sequencer.yaml.is_symlink() and sequencer.yaml.read_bytes() == carried
    assert stat.S_IMODE(sequencer.yaml.stat().st_mode) == 0o640


@pytest.mark.parametrize("started_with_it", [True, False])
def test_a_node_that_started_with_a_file_in_place_of_the_link_needs_a_restart(
    sequencer: Tree, started_with_it: bool
) -> None:
    plan, generated = sequencer.plan("sequencer"), sequencer.root / "etc" / "chain" / "raft" / "evnode.yaml"
    member_unit.install(plan)
    sequencer.stage("raft")
    _mode.switch(plan.config_dir, plan.unit, "raft")
    os.utime(generated, (0, 0))
    sequencer.yaml.unlink()
    sequencer.yaml.write_bytes(LIVE)
    started = time.clock_gettime(time.CLOCK_MONOTONIC) + 3600 if started_with_it else 0
    unit = {"ExecMainStartTimestampMonotonic": int(started * 1e6)}
    member_unit.install(plan, run=lambda argv, **_kwargs: systemd_reply(argv, unit))
    assert (generated.stat().st_mtime > 0) == started_with_it


def test_the_saved_configuration_is_the_one_that_was_checked(sequencer: Tree, monkeypatch: pytest.MonkeyPatch) -> None:
    """The account changes its file right after the comparison. A run that restores lost modes trusts the saved copy."""
    compare = member_unit._require_same_config

    def compare_then_change(plan: Member, *, check: bool) -> None:
        compare(plan, check=check)
        sequencer.yaml.write_text("db_path: /srv/chosen\n")

    monkeypatch.setattr(member_unit, "_require_same_config", compare_then_change)
    member_unit.install(sequencer.plan("sequencer"))
    assert (sequencer.root / "state/chain/original/evnode.yaml").read_bytes() == LIVE
