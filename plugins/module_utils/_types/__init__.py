# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The results of the modules, as host code builds them and the controller reads them.

A key is required if the code that produces it sets it on every path. A value that could not be read is None, and its
type says so. Keys that may be missing are in a ``total=False`` subclass. On the controller, a host that could not be
read at all is an ``UnreadableHost``, not a dictionary with missing keys.
"""
