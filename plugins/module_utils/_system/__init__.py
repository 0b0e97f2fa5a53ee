# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Accounts, files, processes, systemd and the network of a host."""

from __future__ import annotations

from . import zip_import

# Here, because every module imports this package among its first.
zip_import.install()
