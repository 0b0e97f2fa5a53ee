# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the sequencer's binary."""

from __future__ import annotations

import os

from ...module_utils._node import version
from ...module_utils._node.assumptions import RAFT_SETTINGS
from ...module_utils._types.readings import Probed
from .._config.profile import ProfileBuilder
from .._findings.finding import BLOCK, WARN, declare_rule

OTHER_BINARY = declare_rule(
    "other-program",
    BLOCK,
    why="The running binary is not the one in the unit. Either the unit was changed after the start, or the service "
    "account started a different binary. The sequencer's other settings are not checked.",
    evidence="the binary in the unit, compared with that of the process.",
    remedy="put the binary that the cluster should run in ExecStart=, and restart the sequencer{downtime}",
)


def check_running_binary(builder: ProfileBuilder, probed: Probed) -> bool:
    """Return whether the running binary differs from the one in the unit."""
    if not builder.runs_node:
        return False
    running, named = builder.raw["process"]["exe"] if builder.raw["process"] else "", builder.raw["binary"] or ""
    alike = os.path.basename(running) == os.path.basename(named)
    if not running or alike or probed.get("running_sha256") == probed.get("binary_sha256"):
        return False
    builder.add_problem(
        OTHER_BINARY,
        f"{builder.raw['unit']}.service is configured to run {named or 'nothing'}, but the running binary is {running}",
    )
    return True


BINARY_MISSING = declare_rule(
    "binary-missing",
    BLOCK,
    why="Members get a copy of the sequencer's binary, but the file does not exist.",
    evidence="the path of the binary in the unit.",
    remedy="restore the binary at this path, or correct binary in evnode_overrides if it is set",
)
BINARY_NOT_EXECUTABLE = declare_rule(
    "binary-not-executable",
    BLOCK,
    why="The service account cannot execute the binary, so the node could not be restarted.",
    evidence="the account's permissions.",
    remedy="give the service account execute permission on the binary and all its parent directories",
)
BINARY_WITHOUT_RAFT = declare_rule(
    "binary-without-raft",
    BLOCK,
    why="The binary does not support all required Raft settings. It would ignore them and not start as a member.",
    evidence="the binary's `--help` output.",
    remedy=f"upgrade the single sequencer to ev-node {version.OLDEST_TESTED} or later as a separate step, then migrate",
)
VERSION_UNTESTED = declare_rule(
    "version-untested",
    WARN,
    why=f"The collection is tested with {version.TESTED}, and flags, RPC and Raft behaviour change between versions.",
    evidence="the ev-node module in the binary's Go build information, or the output of `<binary> version`. There is "
    "no warning if neither has a version.",
    remedy="if the version is older, upgrade the single sequencer first. If it is newer, check for a newer release "
    "of this collection, or try migration and rollback on a test chain first",
)


def check_binary(builder: ProfileBuilder, probed: Probed) -> None:
    raw = builder.raw
    if probed.get("binary_sha256") is None:
        builder.add_problem(BINARY_MISSING, f"{raw['binary'] or 'The binary'} does not exist")
    elif probed.get("binary_executable") is False:
        builder.add_problem(
            BINARY_NOT_EXECUTABLE,
            f"{raw['account']['user']} cannot execute {raw['binary']}, so the node could not be restarted",
        )
    settings, found = probed.get("binary_settings"), probed.get("binary_version") or ""
    missing = [] if settings is None else sorted(set(RAFT_SETTINGS) - set(settings))
    if missing:
        builder.add_problem(
            BINARY_WITHOUT_RAFT, f"{raw['binary']} --help does not list the Raft settings {', '.join(missing)}"
        )
    elif version.is_newer(found):
        builder.add_problem(
            VERSION_UNTESTED,
            f"{raw['binary']} has version {found}, which is newer than the tested {version.TESTED}",
            "check for a newer release of this collection, or try migration and rollback on a test chain first",
        )
    elif version.is_older(found):
        builder.add_problem(
            VERSION_UNTESTED,
            f"{raw['binary']} has version {found}, which is older than the tested {version.TESTED}",
            "upgrade the single sequencer first, unless this is the version of your application rather than of ev-node",
        )
