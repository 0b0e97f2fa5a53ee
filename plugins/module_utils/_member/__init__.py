# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the services and the operations on a member share.

That is its state on disk (unit, mode, seal, fence, secrets and records), and steps on its running node, such as
draining clients, choosing a successor, starting an election and probing the client proxy.
"""
