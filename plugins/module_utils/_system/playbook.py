# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name a command of the collection on a host, which does not know how the operator calls Ansible."""

from __future__ import annotations


def playbook_command(name: str) -> str:
    """Return the command with a placeholder. The controller replaces it with the form of the current run."""
    return f"ansible-playbook evnode.sequencer_ha.{name} -i INVENTORY"
