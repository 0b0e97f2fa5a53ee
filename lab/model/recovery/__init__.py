# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explore what faults and interrupted runs can leave, and check the collection's decisions and advice in each state.

The collection's own discovery, decisions and health check run on simulated hosts. Only the hosts (``world``), their
module results (``readings``) and the order of a playbook's tasks (``playbooks``) are written here. The scenario
``advice`` replays traces on real hosts, and compares the two after each step.

Assumptions:

* A fault happens between two commands. The exception is a rollback's target, which can also go off in the handover.
* A handover keeps its guarantees (``lab.model.handover``), and no host is restored from a snapshot
  (``lab.model.outage``).
* Nodes that run reach each other. A host that has just booted lags for a while, and all others are in sync.
* A stale run lock is taken over, and a handover's time limit has passed. So an interruption leaves a trace only where a
  mode, a receipt or a record of a halt has changed.
* Preflight passes if every host is reachable, and the sequencer's state is current and its node runs.
* A run ends with the same findings as ``status`` in its last state.
* There is no execution client, DA node, client proxy or configuration change.
* Nothing is explored after a fork.
"""

from __future__ import annotations
