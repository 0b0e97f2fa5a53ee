# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record a member's position on the DA layer before a run starts its node. Between runs, the DA monitor does that."""

from __future__ import annotations

import contextlib
import typing as t

from .._da.da_config import read_da_settings, read_proxy_variables
from .._da.da_start import read_start_height, write_start_height
from .._facts.da import request_unprivileged
from .._node.da_position import find_start_height
from .._node.rpc import NodeClient
from .._system.errors import HaError
from .._system.service_account import service_account

if t.TYPE_CHECKING:
    from .._member.member import Member

_NODE_TIMEOUT_S = 10.0
_TIMEOUT_S = 30.0


def record_start_height(member: Member) -> None:
    """Keep the earlier record if the node does not respond."""
    height = read_start_height(member.unit, member.config_dir)
    with contextlib.suppress(HaError, OSError):
        settings = read_da_settings(member.unit, member.config_dir).with_proxy(read_proxy_variables(member.unit))
        node = NodeClient(member.profile["rpc_address"], total=_NODE_TIMEOUT_S)
        account = service_account(member.profile)
        height = request_unprivileged(account, lambda: find_start_height(node, settings), _TIMEOUT_S)
    with contextlib.suppress(HaError):  # the repair unit may be writing the same file
        write_start_height(member.unit, height, member.config_dir)
