# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A callback result is read through the attributes that its ansible-core does not deprecate."""

from __future__ import annotations

from unittest import mock

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.stages import TaskResult

PUBLIC, PRIVATE = ["host", "task", "result"], ["_host", "_task", "_result"]


@pytest.mark.parametrize("attributes", [PRIVATE, PUBLIC + PRIVATE], ids=["before 2.19", "since 2.19"])
def test_private_attributes_are_read_only_if_there_are_no_public_ones(attributes: list[str]) -> None:
    raw = mock.Mock(spec=attributes)
    host, task, data = (getattr(raw, name) for name in attributes[:3])
    assert TaskResult.of(raw) == (host.get_name(), task, data)
