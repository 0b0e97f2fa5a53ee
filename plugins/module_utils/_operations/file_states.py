# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The states of the module ``member_files``. Each imports what it needs, so that a call compiles no more."""

from __future__ import annotations

import base64
import json

from .._member.member import Member
from .._system.trusted_path import join
from .._types.config import WriteRequest
from .state_module import State, StateResult


def write_config(member: Member, check: bool, *, files: str | None) -> StateResult:
    """Write the member's configuration files, or return the ``config`` from which they have to be built."""
    from .._member.store import yaml_copy_path
    from .._system.paths import APPLIED_CONFIG, ORIGINAL_CONFIG
    from .._upgrade.units import require_delay_file
    from .write_files import apply_files

    request: WriteRequest | None = json.loads(base64.b64decode(files)) if files else None
    if not request or request["based_on"]:
        from .._facts.config import read

        on_disk = read(member.unit)
        if not request or on_disk != {**(request["based_on"] or {}), "setting_types": None}:
            return StateResult([], returned={"config": on_disk})
    raft_yaml = join(member.config_dir, member.unit, "raft", "evnode.yaml")
    if not check and any(file["path"] == raft_yaml for file in request["files"]):
        require_delay_file(member.last_drop_in, raft_yaml)
    # The store's path in these files has to exist before a node starts with them.
    params = {**member.profile, "store": member.profile["db_path"], "files": request["files"]}
    records = [join(member.state, name) for name in (APPLIED_CONFIG, ORIGINAL_CONFIG)]
    params["root_paths"] = [*records, yaml_copy_path(member.profile["home"])]
    written, _diffs = apply_files(params, adding=True, check=check)
    return StateResult([f"write {file['path']}" for file in written if file["changed"]], returned={"files": written})


def validate_config(member: Member, _check: bool, *, files: str) -> StateResult:
    """Fail if the node's binary rejects the evnode.yaml in ``files``."""
    from .validate_config import validate

    validate(member, base64.b64decode(files))
    return StateResult([])


STATES: dict[str, State] = {
    "configured": write_config,
    "config_checked": validate_config,
}
