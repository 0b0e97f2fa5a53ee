# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings with which a host's services were installed."""

from __future__ import annotations

import typing as t


class InstalledSettings(t.TypedDict):
    """A value is None if the operator has masked its service, so that no run can change it."""

    client_proxy: bool
    local_filters: bool
    self_repair: bool | None
    watch_port: int | None
