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
PRINTS = (("binary", "b"), ("genesis", "g"))
LIMITS = Limits(arm=60, freeze=30, agree=20, grace=2, silence=5)


class Driven:
    """A machine with a clock that the test moves, and all that it has asked for."""

    def __init__(self, side, me, begin=None, **plan):
        self.plan = Plan(me, "node-1", OTHERS, fingerprints=PRINTS, limits=LIMITS, **plan)
        self.driver = Driver(side.step, self.plan, side.initial(self.plan))
        self.now = 0.0
        self.log = []
        self(begin or Begin())

    def __call__(self, *events):
        """Deliver events and return what it asks for."""
        got = [action for event in events for action in self.driver.handle(event, self.now)]
        self.log += got
        return got

    def wait(self, seconds):
        """Let time pass and return what it asks for."""
        self.now += seconds
        return self(None)

    @property
    def phase(self):
        return self.driver.state.phase

    def of(self, kind):
        """Return the actions of a kind, so far."""
        return [action for action in self.log if isinstance(action, kind)]

    def said(self):
        """Return the messages, so far."""
        return [send.message for send in self.of(Send)]


def kinds(actions):
    """Return what actions are: those without fields are all equal."""
    return [type(action) for action in actions]
