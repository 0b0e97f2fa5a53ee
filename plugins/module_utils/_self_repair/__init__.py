# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA monitor service: tests whether this member could publish, and records its DA position.

It also carries out self-repair. The monitor finds the problem and waits for its turn. Its repair unit then restarts the
node, transfers leadership or repairs the execution client, as root.
"""
