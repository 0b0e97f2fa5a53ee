# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the sequencer's flags and settings."""

from __future__ import annotations

from ...module_utils._node import flags
from ...module_utils._system import unit_writer
from ...module_utils._system.errors import HaError
from ...module_utils._types.readings import NO_ANSWER, Probed
from .._config.profile import ProfileBuilder
from .._config.unfit import BAD_FLAG, DA_ADDRESS_MISSING, NAMESPACE_MISSING, unfit
from .._findings.finding import BLOCK, WARN, declare_rule


def check_argument_text(builder: ProfileBuilder) -> None:
    """Report arguments that cannot be written to a member's arguments file."""
    try:
        unit_writer.arguments_file(builder.arguments)
    except HaError as exc:
        builder.add_problem(BAD_FLAG, exc.message)


DUPLICATE_FLAG = declare_rule(
    "duplicate-flag",
    WARN,
    why="If a flag is repeated, only its last value takes effect.",
    evidence="the command line.",
    remedy="keep only the last occurrence, which is the one in effect",
)
SECRET_ON_COMMAND_LINE = declare_rule(
    "secret-on-command-line",
    WARN,
    why="Every account on the host can read a process's command line.",
    evidence="the command line. The check result does not show the value.",
    remedy="move the secret to evnode.yaml, or use the variant of the flag that reads it from a file",
)
NOT_AGGREGATOR = declare_rule(
    "not-aggregator",
    BLOCK,
    why="This node does not produce blocks, so it is not the sequencer.",
    evidence="`node.aggregator`.",
    remedy="set evnode_service to the sequencer's unit",
)
RAFT_ALREADY_ON = declare_rule(
    "raft-already-on",
    BLOCK,
    why="The node is a member of a Raft cluster that this collection did not create.",
    evidence="`raft.enable`.",
    remedy="check evnode_sequencer and evnode_service. Only a single sequencer without Raft can be migrated",
)
P2P_ON_LOOPBACK = declare_rule(
    "p2p-on-loopback",
    BLOCK,
    why="New members could not connect to the sequencer.",
    evidence="`p2p.listen_address`.",
    remedy="set p2p.listen_address to 0.0.0.0 or the host's private address, and restart the sequencer{downtime}",
)


def check_settings(builder: ProfileBuilder, probed: Probed) -> None:
    for key in builder.line.duplicates:
        builder.add_problem(
            DUPLICATE_FLAG, f"{builder.line.spellings[key]} is given more than once, with different values"
        )
    for flag in flags.secret_flags(builder.arguments):
        builder.add_problem(
            SECRET_ON_COMMAND_LINE,
            f"{flag} puts a secret on the command line, where every account on the host can read it",
            "move the secret to evnode.yaml. The members also keep it there"
            if flags.node_flag_key(flag[2:])
            else "use the variant of this flag that reads the secret from a file, if there is one",
        )
    namespaces = probed.get("node", NO_ANSWER)["namespaces"]
    node_namespace = namespaces["header"] if namespaces else None
    required = {DA_ADDRESS_MISSING: "da.address", NAMESPACE_MISSING: "da.namespace"}
    for unfit_setting in unfit(builder.settings, node_namespace):
        if unfit_setting.rule not in required or builder.knows(required[unfit_setting.rule]):
            rule, finding, remedy, ends_with_restart = unfit_setting
            builder.add_problem(rule, finding, remedy, ends_with_restart=ends_with_restart)
    if not builder.is_on("node.aggregator") and builder.is_alone and builder.knows("node.aggregator"):
        builder.add_problem(NOT_AGGREGATOR, "node.aggregator is disabled, so this node does not produce blocks")
    if builder.is_on("raft.enable") and builder.is_alone:
        builder.add_problem(RAFT_ALREADY_ON, "raft.enable is set, so this node is already a Raft member")
    listen = str(builder.value("p2p.listen_address"))
    if "/127." in listen or "/ip6/::1/" in listen:
        builder.add_problem(P2P_ON_LOOPBACK, f"p2p.listen_address is {listen}, which no other host can reach")
