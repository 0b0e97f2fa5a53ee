# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The proxies as version 1.2.0 has left them."""

from __future__ import annotations

import subprocess
import sys

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_key
from tests.integration.proxy.world import render_config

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
    def render_with_cli(unit, proxy, routes):
        config = render_config(unit, proxy, routes).partition("# Not HAProxy's CLI")[0]
        cli = f"    stats socket '{client_proxy.stats_socket_path(unit)}' mode 666 level user"
        return config.replace("\nglobal\n", f"\nglobal\n{cli}\n")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("tests.integration.proxy.world.render_config", render_with_cli)
        patch.setattr(proxy_key, "_PREFIX", "")
        world = make_world(listen=listen, can_reload=True)
    world.elect("c")
    return world
