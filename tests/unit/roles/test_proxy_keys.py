# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The order in which a run replaces the proxies' keys."""

from __future__ import annotations

from .runs import role
from .stub_modules import run_with_stubs

HOSTS = {"node-1": {}, "node-2": {}}
ANSWER = {"host": {"proxy": {"has_haproxy": True, "intercepted": [], "is_closed": False}}, "changes": []}
SET_UP = ["proxy_keyed", "read", "proxy_started", "proxy_tested", "proxy_switched"]


def list_states(tmp_path, *, replaces_keys):
    checked = {"has_proxy": True, "needs_keys": not replaces_keys, "replaces_keys": replaces_keys}
    tasks = [role("clients", "proxy", clients_checked=checked, clients_read=ANSWER)]
    run = run_with_stubs(tmp_path, tasks, HOSTS, {"client_path": ANSWER})
    return [call.arguments["state"] for call in run.calls if call.host == "node-1"]


def test_a_new_proxy_replaces_no_key(tmp_path):
    assert list_states(tmp_path, replaces_keys=False) == SET_UP


def test_old_keys_are_replaced_after_the_proxy_is_set_up(tmp_path):
    assert list_states(tmp_path, replaces_keys=True) == [*SET_UP, "proxy_rekeyed", *SET_UP[1:]]


def test_no_key_is_revoked_if_a_member_has_not_switched(tmp_path):
    answers = {"client_path": {"node-1": ANSWER, "node-2": {"failed": True}}}
    run = run_with_stubs(tmp_path, [role("clients", "replace_keys")], HOSTS, answers, code=2)
    assert [call.arguments["state"] for call in run.calls] == ["proxy_rekeyed"] * 2
