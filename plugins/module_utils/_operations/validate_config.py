# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Let the node's own binary validate an evnode.yaml, without its keys, its data or any connection."""

from __future__ import annotations

import os
import re

from .._facts.node_error import quote_error
from .._member.member import Member
from .._system.as_account import make_dir, write_file
from .._system.as_user import run_as, temporary_home
from .._system.errors import HaError
from .._system.service_account import service_account

_REJECTED = re.compile(r"^Error: [^\n]*?failed to (?:load|validate) node config: (.*?)(?=\nUsage:|\Z)", re.M | re.S)


def validate(member: Member, content: bytes) -> None:
    """Raise HaError if the binary rejects the file. With an empty ``rpc.address``, ``net-info`` stops after reading it.

    A binary without that command passes, because the first restart proves the file in any case.
    """
    user, account = member.profile["user"], service_account(member.profile)
    with temporary_home(user) as home:
        make_dir(account, os.path.join(home, "config"), mode=0o700)
        write_file(account, os.path.join(home, "config", "evnode.yaml"), content, mode=0o600)
        result = run_as([member.profile["binary"], "net-info", "--home", home], user, home=home, rights=account)
    if rejected := _REJECTED.search(f"{result.stdout}\n{result.stderr}"):
        raise HaError(
            f"The node rejects its new configuration: {quote_error([rejected[1]], ())}. Correct "
            "evnode_config_overrides. The configuration was not changed."
        )
