# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later


from __future__ import annotations

import contextlib
import os
import re
import shutil
import tempfile

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._clients import nftables_service
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._proxy import client_proxy, proxy_probe
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._clients import proxy_files
from lab.network import has_ipv6
from tests.integration.proxy.world import World

IPV4, IPV6 = "10.87.255.", "fd00:87::"


@pytest.fixture
def tune(monkeypatch, tmp_path_factory):
    """Return a function that changes the numbers at the top of the configuration, in a copy of the templates."""
    templates = shutil.copytree(proxy_files.TEMPLATES, tmp_path_factory.mktemp("role") / "templates")
    monkeypatch.setattr(proxy_files, "TEMPLATES", templates)

    def set_numbers(**numbers):
        config = templates / "haproxy.cfg.j2"
        for name, number in numbers.items():
            text, count = re.subn(rf"set {name} = \d+", f"set {name} = {number}", config.read_text())
            assert count == 1
            config.write_text(text)

    return set_numbers


@pytest.fixture
def make_world(monkeypatch, tune):
    if os.geteuid() != 0 or not shutil.which("haproxy"):
        pytest.skip("needs root and HAProxy")
    with contextlib.ExitStack() as stack:
        # HAProxy's account cannot enter tmp_path.
        directory = stack.enter_context(tempfile.TemporaryDirectory())
        os.chmod(directory, 0o755)
        for module in (client_proxy, nftables_service):
            monkeypatch.setattr(module, "PROXY_DIR", directory)
        monkeypatch.setattr(client_proxy, "RUN_DIR", directory)
        tune(max_connections=100)
        for name in ("_TIMEOUT_S", "_METRICS_TIMEOUT_S"):  # for a busy machine
            monkeypatch.setattr(proxy_probe, name, 20)
        yield lambda prefix=IPV4, **options: World(stack, prefix, **options)


@pytest.fixture(params=[IPV4, IPV6])
def prefix(request):
    if request.param == IPV6 and not has_ipv6():
        pytest.skip("not applicable: no IPv6")
    return request.param
