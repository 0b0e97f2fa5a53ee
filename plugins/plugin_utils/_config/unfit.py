# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Settings with which a node cannot be a cluster member. Preflight reports them, and member_config refuses them."""

from __future__ import annotations

import typing as t
from collections.abc import Iterator, Mapping

from ...module_utils._node.rpc import bare_hex
from .._findings.finding import BLOCK, Rule, declare_rule
from .effective import Setting, SettingError, is_on, namespace_hex, seconds, text_of

Settings = Mapping[str, Setting]


class Unfit(t.NamedTuple):
    """An unsuitable setting: its rule, what was found, and what to do."""

    rule: Rule
    found: str
    remedy: str
    ends_with_restart: bool = False


BAD_SETTING = declare_rule(
    "bad-setting",
    BLOCK,
    why="The node would reject or misread the value. Examples are a duration without a unit, an address without a "
    "port, and a `db_path` in `evnode_overrides` that is not the node's block store.",
    evidence="the flags, `evnode.yaml` and `evnode_overrides`.",
    remedy="correct the setting in the unit's flags, evnode.yaml or evnode_overrides",
)
NAMESPACE_DIFFERS = declare_rule(
    "namespace-differs",
    BLOCK,
    why="The node uses a different DA namespace than its settings or the majority of members, so blocks would be "
    "published to the wrong one.",
    evidence="the namespace that the node reports, compared with `da.namespace` in preflight and with the other "
    "members in `verify`.",
    remedy="set da.namespace to the namespace that holds the chain's blobs, and restart the node",
)


def unfit(settings: Settings, namespace: str | None) -> Iterator[Unfit]:
    """Yield each unsuitable setting. ``namespace``: the running node's DA namespace, None if it is unknown."""
    for check in _CHECKS:
        try:
            yield from check(settings)
        except SettingError as exc:
            yield Unfit(BAD_SETTING, exc.message, "correct the setting")
    name = text_of(settings["da.namespace"].value)
    if name and namespace and bare_hex(namespace) not in (namespace_hex(name), bare_hex(name)):
        yield Unfit(
            NAMESPACE_DIFFERS,
            f"The running node uses DA namespace {namespace}, but da.namespace {name!r} corresponds to "
            f"{namespace_hex(name)}",
            "set da.namespace to the one that holds the chain's blobs, and restart the sequencer",
            ends_with_restart=True,
        )


PROMOTABLE = declare_rule(
    "promotable",
    BLOCK,
    why="Raft cannot be combined with promotable mode, and the node would refuse to start.",
    evidence="`node.promotable`.",
    remedy="set node.promotable to false",
)
BASED_SEQUENCER = declare_rule(
    "based-sequencer",
    BLOCK,
    why="On a based chain the DA layer orders the transactions, so it needs no cluster.",
    evidence="`node.based_sequencer`.",
    remedy="do not migrate a based chain. If the chain is not meant to be based, set node.based_sequencer to false",
)
LIGHT_NODE = declare_rule(
    "light-node",
    BLOCK,
    why="A light node does not produce blocks.",
    evidence="`node.light`.",
    remedy="set node.light to false",
)


def _check_modes(settings: Settings) -> Iterator[Unfit]:
    for key, issue, why in (
        ("node.promotable", PROMOTABLE, "the node refuses to start with both that setting and Raft"),
        ("node.based_sequencer", BASED_SEQUENCER, "a based sequencer needs no Raft cluster"),
        ("node.light", LIGHT_NODE, "a light node does not produce blocks"),
    ):
        if is_on(settings, key):
            yield Unfit(issue, f"{key} is enabled, but {why}", issue.remedy)


CATCHUP_TIMEOUT = declare_rule(
    "catchup-timeout",
    BLOCK,
    why="With Raft enabled, the node refuses to start if this setting is above zero.",
    evidence="`node.catchup_timeout`.",
    remedy="remove the setting, or set it to 0s in evnode_config_overrides",
)


def _check_catchup(settings: Settings) -> Iterator[Unfit]:
    wait = settings["node.catchup_timeout"].value
    if seconds(wait, "node.catchup_timeout") > 0:
        finding = f"node.catchup_timeout is {wait}. With Raft enabled, the node refuses to start unless it is 0"
        yield Unfit(CATCHUP_TIMEOUT, finding, CATCHUP_TIMEOUT.remedy)


LAZY_INTERVAL = declare_rule(
    "lazy-interval",
    BLOCK,
    why="In lazy mode, the node refuses to start unless the lazy block interval is longer than the block time.",
    evidence="`node.lazy_block_interval`.",
    remedy="increase node.lazy_block_interval",
)


def _check_lazy_mode(settings: Settings) -> Iterator[Unfit]:
    interval, block = (seconds(settings[key].value, key) for key in ("node.lazy_block_interval", "node.block_time"))
    if is_on(settings, "node.lazy_mode") and interval <= block:
        yield Unfit(LAZY_INTERVAL, "node.lazy_block_interval must be longer than node.block_time", LAZY_INTERVAL.remedy)


DA_ADDRESS_MISSING = declare_rule(
    "da-address-missing",
    BLOCK,
    why="Without this setting, ev-node 1.1 and older use port 7980 on localhost, where the other members would not "
    "find the sequencer's DA node. Later versions have no default. Setting `da.address` in `evnode_config_overrides` "
    "needs no restart of the sequencer.",
    evidence="`da.address`.",
    remedy="set da.address in evnode_config_overrides to an address that every member can reach",
)
NAMESPACE_MISSING = declare_rule(
    "namespace-missing",
    BLOCK,
    why="Without `da.namespace`, the node generates a new namespace at every start, so each member would publish to "
    "a different one.",
    evidence="the flags and `evnode.yaml`.",
    remedy="set da.namespace to the namespace that holds the chain's blobs, and restart the sequencer{downtime}",
)


def _check_da(settings: Settings) -> Iterator[Unfit]:
    if not str(settings["da.address"].value or "").strip():
        finding = "da.address is not set. With ev-node 1.1 or older, each member would use port 7980 on localhost"
        yield Unfit(DA_ADDRESS_MISSING, finding, DA_ADDRESS_MISSING.remedy)
    if not text_of(settings["da.namespace"].value):
        finding = "da.namespace is not set, so the node generates a new namespace at every start"
        yield Unfit(NAMESPACE_MISSING, finding, NAMESPACE_MISSING.remedy)


_CHECKS = (_check_modes, _check_catchup, _check_lazy_mode, _check_da)

YAML_BROKEN = declare_rule(
    "yaml-broken",
    BLOCK,
    why="The node silently ignores an invalid `evnode.yaml`. The collection also rejects a valid file that uses "
    "aliases, is larger than 256 KiB, is nested more than 32 levels deep, or has more than 10,000 keys and values.",
    evidence="the file, parsed the way the node parses it.",
    remedy="fix the file, and check that it matches the settings that the chain currently uses",
)

BAD_FLAG = declare_rule(
    "bad-flag",
    BLOCK,
    why="The node would reject this command line, or one of its arguments cannot be written to a member's "
    "configuration.",
    evidence="the unit's command line.",
    remedy="correct the command line in the unit",
)
