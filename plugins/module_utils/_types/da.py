# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the modules da_info and node_status_info return about the DA layer."""

from __future__ import annotations

import typing as t


class _DaAccessRequired(t.TypedDict):
    node: str
    result: str
    reason: str


class DaAccess(_DaAccessRequired, total=False):
    """The result of probing a DA node from a member; see ``module_utils/_node/da_client.py``.

    ``account`` is the DA node's default account, and ``payer`` the paying account with the lowest ``balance``.
    ``start_served`` is missing if it is unknown. ``tail`` is the oldest height that the DA node serves.
    ``large_request_status`` is the HTTP status of the request size test, if that got a response.
    """

    has_token: bool
    is_proxied: bool
    network: str
    account: str
    signers: t.Sequence[str]
    payer: str
    balance: int
    start_height: int
    start_served: bool
    start_error: str
    tail: int
    websocket: bool
    large_request_status: int
    sends_polling_user: bool


class DaProgress(t.TypedDict):
    """The heights up to which a node's blocks were ``submitted`` to the DA layer, and seen ``included`` there.

    ``submit_lag_s`` is the time span of the blocks that are not submitted yet, and ``include_lag_s`` that of the
    submitted ones that are not included yet; None if the node lacks one of them. ``first_da_height`` and
    ``included_da_height`` are the DA heights of the chain's first block and of the block ``included``.
    """

    height: int
    submitted: int
    included: int
    submit_lag_s: float | None
    include_lag_s: float | None
    first_da_height: int | None
    included_da_height: int | None


class DaStatus(DaProgress, total=False):
    """``is_advancing`` is measured only if the included height lags, and ``is_reading_gap`` if it does not advance.

    Only cluster members have ``access``, and the ``start_height`` that is recorded for their next start.
    ``lost_history``: how their DA node shows that it lacks what they have read from it.
    """

    access: DaAccess
    lost_history: str
    start_height: int
    is_advancing: bool
    is_reading_gap: bool


class DaReading(t.TypedDict, total=False):
    """The result of da_info. ``msg`` says why there is no ``access``.

    ``polling`` is added on the controller: whether the member has polled before this run, or only should.
    """

    access: DaAccess
    current_access: DaAccess
    progress: DaStatus
    polling: t.Literal["on", "wanted", "off"]
    msg: str
