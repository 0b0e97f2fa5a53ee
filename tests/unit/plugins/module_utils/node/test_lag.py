# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.lag import max_lag


@pytest.mark.parametrize(("block_time_s", "blocks"), [(None, 5), (0, 5), (12, 5), (1, 5), (0.3, 17), (0.1, 50)])
def test_tolerated_lag_is_five_blocks_or_five_seconds(block_time_s, blocks):
    assert max_lag(block_time_s) == blocks
