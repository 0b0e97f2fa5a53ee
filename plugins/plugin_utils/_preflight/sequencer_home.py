# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the sequencer's home and the files in it."""

from __future__ import annotations

import os

from ...module_utils._system.paths import CONFIG_DIR
from ...module_utils._types.readings import Probed
from .._config.profile import ProfileBuilder
from .._config.unfit import BAD_SETTING
from .._findings.finding import BLOCK, RULES, WARN, declare_rule
from .._findings.typed_command import typed_command
from .sequencer_binary import BINARY_MISSING, BINARY_NOT_EXECUTABLE
from .sequencer_secrets import has_signer_file
from .sequencer_unit import OTHER_ACCOUNT, UNIT_INACTIVE

PATH_OUTSIDE_HOME = declare_rule(
    "path-outside-home",
    BLOCK,
    why="On every member, the collection accesses the node's home, block store, signing key, passphrase and JWT "
    "secret as root. A file that the service account can write may therefore only specify paths inside the node's "
    "home, and only a home inside the account's own home directory. This applies to `evnode.yaml` and to each "
    "`EnvironmentFile=`. It also applies to relative paths if a script starts the node, because the account can "
    "choose the working directory.",
    evidence="these files, with owners, groups, ACLs and modes of each file and all its parent directories.",
    message="A path that the service account controls cannot be used as root: {found}",
    remedy="confirm the path by setting it in evnode_overrides, or make the file that sets it writable by root only. "
    "The node needs no restart",
)


def check_home(builder: ProfileBuilder) -> bool:
    """Return whether the home is refused as the service account chose it. The node's files are then unknown."""
    if not builder.raw["exposed_home"]:
        return False
    for finding, remedy in builder.refused_paths():
        builder.add_problem(PATH_OUTSIDE_HOME, finding, remedy)
    return True


RESTORED_HOME = declare_rule(
    "restored-home",
    BLOCK,
    why="The node home is a copy of a cluster member's, without the member's configuration in `/etc/evnode-ha`. The "
    "node cannot start on it. If its links were repaired by hand, it would sign the heights after the copy again. The "
    "sequencer's other settings are not checked.",
    evidence="`data` and `config/evnode.yaml` in the home.",
    remedy=f"if all members are lost, run {typed_command('restore', evnode_restore_from='HOME')} and see "
    "docs/operate/backup.md#restore-from-a-node-home",
)


def check_restored_home(builder: ProfileBuilder) -> bool:
    """Return whether the home is that of a member of a lost cluster."""
    links, home = builder.raw.get("member_links"), builder.raw["home"]
    if not links:
        return False
    builder.yaml_known = False
    builder.add_problem(
        RESTORED_HOME,
        f"{home} is the home of a cluster member, with broken links into {CONFIG_DIR}: {', '.join(links)}",
        f"do not repair the links, or the node may double-sign. If all members are lost, run "
        f"{typed_command('restore', evnode_restore_from=home)} and see docs/operate/backup.md#restore-from-a-node-home",
    )
    return True


HOME_UNKNOWN = declare_rule(
    "home-unknown",
    BLOCK,
    why="The node's home holds its configuration, keys and block store, so the checks that need them are skipped. "
    "Without `--home`, ev-node uses `$HOME/.<application>`, with a name that is compiled into the binary.",
    evidence="`evnode_overrides`, `--home`, or the default that `<binary> start --help` prints; and whether the "
    "service account can read a genesis, a node key or an `evnode.yaml` there.",
    message="The node's home directory was not found: {found}",
    remedy="set home in evnode_overrides to the directory that the node uses, or add --home to its command line and "
    "restart the sequencer{downtime}",
)
YAML_MISSING = declare_rule(
    "yaml-missing",
    WARN,
    why="A node without `evnode.yaml` is configured correctly only if all its settings are flags.",
    evidence="`config/evnode.yaml` in the node's home.",
    remedy="restore the file, unless all settings are on the command line",
)
YAML_UNREADABLE = declare_rule(
    "yaml-unreadable",
    BLOCK,
    why="A node that cannot read `evnode.yaml` silently starts with default settings.",
    evidence="an attempt to read the file as the service account.",
    remedy="make the file readable by the service account, and restart the sequencer{downtime}",
)
GENESIS_MISSING = declare_rule(
    "genesis-missing",
    BLOCK,
    why="The genesis file is needed to check that a new member belongs to the same chain.",
    evidence="`config/genesis.json` in the node's home, read as the service account.",
    remedy="restore the file, and make it readable by the service account",
)
NODE_KEY_MISSING = declare_rule(
    "node-key-missing",
    BLOCK,
    why="The node's peer id is derived from this key.",
    evidence="`config/node_key.json`.",
    remedy="restore the file, and make it readable by the service account",
)


def has_home(builder: ProfileBuilder, probed: Probed) -> bool:
    """Return whether the node's home was found. If not, report that, unless another problem is the reason."""
    raw, user = builder.raw, builder.raw["account"]["user"]
    add_flag = "add --home with the node's current home directory to its command line, and restart the sequencer"
    if not raw["home"]:
        # The default home is read from the binary, which has to be able to run as the unit's account.
        causes = [BINARY_MISSING, BINARY_NOT_EXECUTABLE, OTHER_ACCOUNT]
        if builder.is_alone:  # preflight does not report a stopped cluster member
            causes.append(UNIT_INACTIVE)
        if not any(RULES[problem["id"]] in causes for problem in builder.problems):
            override = "" if raw["wrapper"] else "set home in evnode_overrides (no restart), or "
            builder.add_problem(
                HOME_UNKNOWN,
                f"the command line has no --home, and {raw['home_error']}",
                override + add_flag,
                ends_with_restart=True,
            )
        return False
    if probed.get("genesis") or probed.get("peer_id") or raw["yaml"].get("readable"):
        return True
    if builder.overrides.get("home"):
        source, remedy = "home in evnode_overrides", "correct home in evnode_overrides"
    elif builder.line.home:
        source, remedy = "--home", "restore that directory, or correct --home in the unit"
    else:
        source, remedy = "the binary's default home", "set home in evnode_overrides to the directory that the node uses"
    builder.add_problem(
        HOME_UNKNOWN,
        f"{source} is {raw['home']}, and {user} can read no genesis, node key or evnode.yaml in {raw['home']}/config",
        f"{remedy}. If the files exist, make them readable by {user}",
    )
    return False


def check_files(builder: ProfileBuilder, probed: Probed) -> None:
    raw = builder.raw
    source = raw["yaml"]
    # A running node has opened its signer. If none is at the default path, the node read the path from the file.
    needs_yaml = (
        raw.get("process")
        and builder.settings["signer.signer_path"].origin == "default"
        and "signer_path" not in builder.overrides
        and builder.value("signer.signer_type") == "file"
        and not has_signer_file(probed)
    )
    if not source["present"] and needs_yaml:
        builder.add_problem(
            YAML_UNREADABLE,
            f"{source['path']} does not exist, and the node could not restart with its flags alone",
            "restore the file. The node needs no restart",
        )
        builder.yaml_known = False
    elif not source["present"]:
        builder.add_problem(YAML_MISSING, f"{source['path']} does not exist")
    for finding, remedy in builder.refused_paths():
        builder.add_problem(PATH_OUTSIDE_HOME, finding, remedy)
    confirmed, store = builder.overrides.get("db_path"), builder.named_path("db_path")[0]
    if confirmed and builder.knows("db_path") and os.path.normpath(confirmed) != store:
        builder.add_problem(
            BAD_SETTING,
            f"db_path in evnode_overrides is {confirmed}, but the node's block store is {store}",
            "set db_path to the directory that the node uses, or remove it from evnode_overrides",
        )
    if source["present"] and not source["readable"]:
        builder.add_problem(
            YAML_UNREADABLE,
            f"{raw['account']['user']} cannot read {source['content_path']}, so the node would use its defaults",
        )
    if not probed.get("genesis"):
        builder.add_problem(
            GENESIS_MISSING,
            f"{raw['home']}/config/genesis.json does not exist, or {raw['account']['user']} cannot read it",
        )
    if not probed.get("peer_id"):
        builder.add_problem(
            NODE_KEY_MISSING, f"{raw['home']}/config/node_key.json does not exist, or does not contain a node key"
        )
