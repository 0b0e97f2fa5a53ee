# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The handover: moves block production from one host to a cluster or back, without a split brain.

``coordinator`` and ``participant`` are pure state machines, and ``protocol`` defines their plan, events and actions.
``messages`` encodes and authenticates messages, ``runtime`` has the event loop, connections and timers, ``host``
performs the actions on this host, and ``record`` persists the handover's state. ``program`` is the entry point of the
process, and ``launch`` starts it and reads its receipt.
"""

from __future__ import annotations
