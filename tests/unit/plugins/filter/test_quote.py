# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A value stays one value in the formats of HAProxy, nftables and systemd."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.filter.haproxy_quote import haproxy_quote
from ansible_collections.evnode.sequencer_ha.plugins.filter.nftables_quote import nftables_quote
from ansible_collections.evnode.sequencer_ha.plugins.filter.systemd_quote import systemd_quote
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (8545, "8545"),
        ("[2001:db8::1]:80", "[2001:db8::1]:80"),
        ("", "''"),
        ("/run/a", "'/run/a'"),
        ("$HOME # {{ 1 }} \\", "'$HOME # {{ 1 }} \\'"),
        ("it's", r"'it'\''s'"),
        (["a", "b c"], "a 'b c'"),
    ],
)
def test_haproxy(value: t.Any, expected: str) -> None:
    assert haproxy_quote(value) == expected


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (5, "5"),
        ("a=100% {{ 1 }}", "a=100%% {{ 1 }}"),
        (["/bin/echo", "$HOME", "a b", "%n", ";"], "/bin/echo $$HOME 'a b' %%n ';'"),
    ],
)
def test_systemd(value: t.Any, expected: str) -> None:
    assert systemd_quote(value) == expected


@pytest.mark.parametrize("quote", [haproxy_quote, nftables_quote, systemd_quote])
@pytest.mark.parametrize("value", ["a\n", "a\rb", "a\0", ["/bin/a", "b\nc"]])
def test_a_control_character_is_refused(quote: t.Callable[[t.Any], str], value: t.Any) -> None:
    with pytest.raises(HaError, match="control character"):
        quote(value)


@pytest.mark.parametrize("value", ["a\\", " a", ["echo"]])
def test_what_systemd_would_read_differently_is_refused(value: t.Any) -> None:
    with pytest.raises(HaError):
        systemd_quote(value)


@pytest.mark.parametrize(
    ("value", "expected"),
    [("::1", "::1"), ([80, 443], "{ 80, 443 }"), ("a; flush ruleset", '"a; flush ruleset"'), ("$a", '"$a"')],
)
def test_nftables(value: t.Any, expected: str) -> None:
    assert nftables_quote(value) == expected


def test_nftables_has_no_escape_for_a_quote() -> None:
    with pytest.raises(HaError, match="quote"):
        nftables_quote('a"; flush ruleset')
