# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fails a unit test that writes a member's files on the machine that runs it, where other tests would find them."""

from __future__ import annotations

import os
import re
import sys

import pytest

# Labs and temporary directories in /run have names of their own.
MEMBER_PATH = re.compile(r"/(etc/|var/lib/|usr/local/lib/|run/(systemd/|evnode-ha/|evnode-(?!lab|ha-)))")


def refuse_member_paths(event, arguments):
    if event != "open" or not arguments[2] & (os.O_WRONLY | os.O_RDWR):
        return
    path = str(arguments[0])
    if MEMBER_PATH.match(path) and "__pycache__" not in path:
        pytest.fail(f"The test writes {path} on this machine. Redirect that path to tmp_path.")


sys.addaudithook(refuse_member_paths)
