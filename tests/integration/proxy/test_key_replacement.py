# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The role's steps on proxies of version 1.2.0. Only systemd and the accounts are mocked."""

from __future__ import annotations

import contextlib
import itertools
import os
import pwd
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import (
    key_replacement,
    nftables_service,
    proxy,
    proxy_host,
    states,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_key, proxy_probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import systemd, tools
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.service_names import PROXY, service_unit
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import proxy_files
from lab.shell import wait_for
from tests.integration.proxy.released import ask, make_released_world
from tests.integration.proxy.test_checks import read
from tests.integration.proxy.world import NODE_UID, OWN_PORT, PORTS, PROXY_UID, WATCH_PORT, get, post

TASKS = Path(__file__).parents[3] / "roles/clients/tasks"


def list_states(tasks):
    for task in tasks:
        yield from list_states(task.get("block", ()))
        if included := task.get("ansible.builtin.include_tasks") or task.get("ansible.builtin.import_tasks"):
            yield from list_states(yaml.safe_load((TASKS / included["file"]).read_text()))
        if (call := task.get("evnode.sequencer_ha.client_path")) and call["state"] != "leader_served":
            yield call["state"]


STEPS = ["read", *list_states(yaml.safe_load((TASKS / "proxy.yml").read_text()))]
BEFORE_SWITCH = STEPS[: STEPS.index("proxy_rekeyed")]


class Stage:
    def __init__(self, world, unit_dir):
        self.world, self.unit_dir, self.relays = world, str(unit_dir), {}
        self.recorded = {}
        self.old_keys = [proxy_key.read_key(name) for name in world.hosts]

    def run(self, steps=STEPS, names="abc", *, check=False):
        changes = []
        with ThreadPoolExecutor() as pool:
            for state in steps:
                if state == "read":
                    self.relays = {name: proxy_host.read_relay(name, OWN_PORT) for name in names}
                    self.recorded = {name: proxy_host.select_recorded(client_proxy.read_proxy(name)) for name in names}
                    continue
                for call in [pool.submit(self._call, state, name, check) for name in names]:
                    changes += call.result().get("changes", call.result().get("pending", []))
        return changes

    def _call(self, state, name, check):
        host = self.world.hosts[name]
        member = SimpleNamespace(
            name=name, unit=name, unit_dir=self.unit_dir, me={"address": host.address}, profile={"execution": True}
        )
        spec = {"ports": PORTS, "watch_port": WATCH_PORT, "members": host.proxy.members, "is_peered": False}
        reading = {
            "ports": None,
            "websocket_port": None,
            "recorded": self.recorded[name],
            "relay": self.relays[name],
            "local": {"can_route": True, "node_uid": NODE_UID},
        }
        request = states.Request(
            member,
            check,
            ["proxy"],
            "",
            (),
            (),
            True,
            list(self.relays),
            {**spec, "relays": self.relays, "has_local_filters": False},
            reading,
            None,
        )
        options = {
            "name": name,
            "profile": {"unit": name, "execution": True},
            "cluster": {"members": [{"name": name, "address": host.address}]},
        }
        texts = proxy_files.render_for_state(state, options, request._asdict())
        with host.inside():
            return states.STATES[state](request._replace(**texts))

    def assert_finished(self):
        for host in self.world.hosts.values():
            status, _is_serving = read(host)
            assert (status["has_open_cli"], status["admits_old_key"]) == (False, False)
            assert send(host) == 202
            for key in self.old_keys:
                relay = self.world.a.connect(host.address, OWN_PORT)
                assert get(relay, client_proxy.HEALTH_PATH, {client_proxy.KEY_HEADER: key})[0] == 403
        assert self.run([*STEPS, "inspected"]) == []


@pytest.fixture
def stage(make_world, monkeypatch, tmp_path):
    world = make_released_world(make_world)
    services = {service_unit(PROXY, name): host for name, host in world.hosts.items()}
    for service, host in services.items():
        files = proxy_files.render_files(host.name, host.proxy, world.routes)
        for name, text in (
            (service, files["service"].replace(client_proxy.HAPROXY_PLACEHOLDER, tools.find("haproxy"))),
            (client_proxy.socket_unit(host.name), files["socket"]),
        ):
            (tmp_path / name).write_text(text)
            (tmp_path / name).chmod(0o644)
    for name in ("start", "stop", "enable", "log_summary"):
        monkeypatch.setattr(systemd, name, lambda *_units: None)
    monkeypatch.setattr(systemd, "show", lambda *_a, **_k: {"ActiveState": "active", "UnitFileState": "enabled"})
    monkeypatch.setattr(systemd, "read_main_pid", lambda service: services[service].haproxy.pid)
    monkeypatch.setattr(nftables_service, "read_drop_in", lambda: None)
    monkeypatch.setattr(proxy, "create_account", lambda *_a, **_k: False)
    monkeypatch.setattr(pwd, "getpwnam", lambda _name: SimpleNamespace(pw_uid=PROXY_UID, pw_gid=PROXY_UID))
    return Stage(world, tmp_path)


def send(host, body=b"tx"):
    with contextlib.closing(host.connect("127.0.0.1", timeout=60)) as connection:
        return post(connection, body)


@contextlib.contextmanager
def failing_no_request(world):
    done, numbers = threading.Event(), itertools.count()

    def keep_sending(host):
        while not done.wait(0.02):
            assert send(host, b"%d" % next(numbers)) == 202

    with ThreadPoolExecutor() as pool:
        clients = [pool.submit(keep_sending, host) for host in world.hosts.values()]
        try:
            yield
        finally:
            done.set()
    for client in clients:
        client.result()
    assert world.received and sorted(int(each.body) for each in world.received) == list(range(next(numbers)))


def reboot(host):
    host.stop()
    host.start()
    host.world.elect("c")


def test_the_keys_are_replaced_once_without_a_failed_request(stage):
    def read_files():
        return {path: path.read_bytes() for path in Path(client_proxy.PROXY_DIR).rglob("*") if path.is_file()}

    before = read_files()
    assert stage.run(check=True) and read_files() == before
    with failing_no_request(stage.world):
        stage.run()
    stage.assert_finished()


@pytest.mark.parametrize("last", [n for n, state in enumerate(STEPS) if state not in ("read", "proxy_tested")])
def test_the_next_run_finishes_a_step_that_only_one_member_has_taken(stage, last):
    stage.run(STEPS[:last])
    stage.run([STEPS[last]], "a")
    reboot(stage.world.b)
    assert read(stage.world.b)[0]["admits_old_key"] and stage.run(["read", "inspected"])
    with failing_no_request(stage.world):
        stage.run()
    stage.assert_finished()


def test_the_next_run_finishes_if_the_key_is_written_but_not_loaded(stage, monkeypatch):
    def die(*_arguments):
        raise InterruptedError

    stage.run(BEFORE_SWITCH)
    with monkeypatch.context() as patch:
        patch.setattr(key_replacement, "reload", die)
        with pytest.raises(InterruptedError):
            stage.run(["proxy_rekeyed"])
    reboot(stage.world.b)
    with failing_no_request(stage.world):
        stage.run()
    stage.assert_finished()


def test_a_request_that_is_held_with_the_old_key_is_delivered(stage, monkeypatch):
    world = stage.world
    stage.run(BEFORE_SWITCH)
    world.elect(None)
    polls = itertools.count()

    def elect_if_waiting(*arguments):
        is_waiting = proxy_probe.is_waiting_for_leader(*arguments)
        if is_waiting and next(polls):
            world.leader = "b"
        return is_waiting

    monkeypatch.setattr(proxy, "is_waiting_for_leader", elect_if_waiting)
    with ThreadPoolExecutor() as pool:
        held = pool.submit(send, world.a)
        wait_for(
            "the request",
            lambda: "none" if world.a.stats("leader-relay", "BACKEND")["scur"] == "0" else None,
            timeout=20,
        )
        stage.run(STEPS[len(BEFORE_SWITCH) :])
        assert (held.result(), world.receivers()) == (202, ["b"])


def test_a_new_key_is_not_loaded_until_the_cli_is_closed_and_all_admit_it(stage, monkeypatch):
    monkeypatch.setattr(key_replacement, "_ADMIT_TIMEOUT_S", 0)
    stage.run(["read", "proxy_keyed", "read"])
    with pytest.raises(HaError, match="every local account"):
        stage.run(["proxy_rekeyed"], "a")
    stage.run(["proxy_started"], "ab")
    with pytest.raises(HaError, match="c does not admit"):
        stage.run(["proxy_rekeyed"], "a")
    assert proxy_key.read_key("a") in stage.old_keys


def test_a_key_that_is_created_beside_the_open_cli_is_replaced_too(stage):
    os.unlink(proxy_key.key_path("a"))
    stage.run(["read", "proxy_keyed"])
    reboot(stage.world.a)
    stage.old_keys.append(ask("a", f"show map {proxy_key.key_path('a')}").split()[-1])
    assert proxy_key.read_key("a") in stage.old_keys
    stage.run()
    stage.assert_finished()


def test_the_keys_stay_while_a_member_that_is_being_removed_leads(stage):
    with failing_no_request(stage.world):
        stage.run(names="ab")
    status, _is_serving = read(stage.world.a)
    assert (status["has_open_cli"], status["admits_old_key"]) == (False, True)
