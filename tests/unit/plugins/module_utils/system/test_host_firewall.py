# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which firewall a host has, and the commands for it. The scenario servers runs them."""

from __future__ import annotations

import shlex
import types

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import host_firewall
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.host_firewall import (
    find_firewall,
    list_allow_commands,
)
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.process import ProcessError


@pytest.mark.parametrize(
    ("installed", "ufw", "firewalld", "expected"),
    [
        ((), "Status: active", "active", None),
        (("ufw",), "Status: active\n\nTo Action From", "inactive", "ufw"),
        (("ufw", "firewall-cmd"), "Status: inactive", "active", "firewalld"),
        (("ufw", "firewall-cmd"), "Status: inactive", "inactive", None),
        (("ufw",), None, "inactive", None),
    ],
)
def test_only_an_active_firewall_counts(monkeypatch, installed, ufw, firewalld, expected):
    def run(_argv):
        if ufw is None:
            raise ProcessError("ufw did not respond")
        return types.SimpleNamespace(stdout=ufw)

    monkeypatch.setattr(host_firewall.tools, "find", lambda tool: tool if tool in installed else None)
    monkeypatch.setattr(host_firewall.systemd, "active_state", lambda _unit, run: firewalld)
    assert find_firewall(run=run) == expected


def test_a_ufw_rule_has_at_most_15_ports():
    commands = list_allow_commands("ufw", range(1, 17), [])
    assert [command.split()[-1].count(",") for command in commands] == [14, 0]
    assert commands[1] == "ufw allow from any to any proto tcp port 16"


def test_firewalld_gets_ranges_now_and_permanently():
    now, permanent = map(shlex.split, list_allow_commands("firewalld", [7676, 5002, 5001, 5001], ["::1"]))
    rule = "--add-rich-rule=rule family=ipv6 source address=::1 port port={} protocol=tcp accept"
    assert now == ["firewall-cmd", rule.format("5001-5002"), rule.format(7676)]
    assert permanent == ["firewall-cmd", "--permanent", *now[1:]]


@pytest.mark.parametrize(("firewall", "ports"), [(None, [1]), ("ufw", []), ("firewalld", [])])
def test_there_is_no_command_without_a_firewall_or_a_port(firewall, ports):
    assert list_allow_commands(firewall, ports, ["127.0.0.1"]) == []


UFW_RULES = """Status: active
Default: deny (incoming), allow (outgoing), deny (routed)

To                         Action      From
--                         ------      ----
22/tcp                     ALLOW IN    Anywhere
80,443/tcp (Nginx Full)    ALLOW IN    Anywhere
10.0.0.9 8000:8100/tcp on eth0 DENY IN 10.0.0.1 9000
9001/udp                   ALLOW IN    Anywhere
9002 (v6)                  ALLOW IN    Anywhere (v6)
"""
ZONES = """public (default, active)
  ports: 22/tcp 443/tcp 9001/udp 8000-8100/tcp
  rich rules:
\trule family="ipv4" source address="10.0.0.9" port port="9002" protocol="tcp" accept
"""


@pytest.mark.parametrize(
    ("firewall", "output", "expected"),
    [
        ("ufw", UFW_RULES, [9, 9000, 9001]),
        ("ufw", UFW_RULES.replace("deny (incoming)", "allow (incoming)"), []),
        ("ufw", "Status: active\n", [9, 22, 443, 8050, 9000, 9001, 9002]),
        ("firewalld", ZONES, [9, 9000, 9001]),
        (None, "", []),
    ],
)
def test_any_rule_for_a_tcp_port_is_a_decision(commands, firewall, output, expected):
    commands.answer([], output)
    ports = [9, 22, 443, 8050, 9000, 9001, 9002]
    assert host_firewall.list_unruled_ports(firewall, ports, run=commands) == expected
