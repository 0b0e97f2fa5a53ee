# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._handover.protocol import (
    Begin,
    Driver,
    Limits,
    Plan,
    Send,
)

OTHERS = ("node-2", "node-3", "node-4", "node-5")
FINGERPRINTS = (("binary", "b"), ("genesis", "g"))
LIMITS = Limits(arm=60, freeze=30, agree=20, grace=2, silence=5)


class MachineDriver:
    """A state machine with a clock that the test advances, and a log of all its actions."""

    def __init__(self, side, me, begin=None, **plan):
        self.plan = Plan(me, "node-1", OTHERS, fingerprints=FINGERPRINTS, limits=LIMITS, **plan)
        self.driver = Driver(side.step, self.plan, side.initial(self.plan))
        self.now = 0.0
        self.log = []
        self(begin or Begin())

    def __call__(self, *events):
        """Deliver events, and return the resulting actions."""
        got = [action for event in events for action in self.driver.handle(event, self.now)]
        self.log += got
        return got

    def wait(self, seconds):
        """Advance the clock, and return the resulting actions."""
        self.now += seconds
        return self(None)

    @property
    def phase(self):
        return self.driver.state.phase

    def of(self, kind):
        """Return all actions of a type so far."""
        return [action for action in self.log if isinstance(action, kind)]

    def sent_messages(self):
        """Return all messages sent so far."""
        return [send.message for send in self.of(Send)]


def kinds(actions):
    """Return the types of actions. Actions without fields all compare equal, so only their types tell them apart."""
    return [type(action) for action in actions]
