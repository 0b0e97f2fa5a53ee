# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proxies as version 1.2.0 has left them."""

from __future__ import annotations

import subprocess
import sys

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import proxy_config
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member import client_proxy, proxy_key

_AS_NOBODY = """
import os, socket, sys
os.setgroups([]), os.setgid(65534), os.setuid(65534)
sock = socket.socket(socket.AF_UNIX)
sock.settimeout(20)
sock.connect(sys.argv[1])
sock.sendall(sys.argv[2].encode() + b"\\n")
sys.stdout.buffer.write(sock.makefile("rb").read())
"""


def ask(unit, line):
    """Send a line to the statistics socket as an unprivileged account."""
    argv = [sys.executable, "-IS", "-c", _AS_NOBODY, client_proxy.stats_socket_path(unit), line]
    return subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True).stdout


def make_released_world(make_world, listen="loopback"):
    render_global = proxy_config._render_global

    def render_with_cli(unit):
        return [*render_global(unit), f"    stats socket '{client_proxy.stats_socket_path(unit)}' mode 666 level user"]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(proxy_config, "_render_global", render_with_cli)
        patch.setattr(proxy_config, "_render_stats", lambda _unit: [])
        patch.setattr(proxy_key, "_PREFIX", "")
        world = make_world(listen=listen, can_reload=True)
    world.elect("c")
    return world
