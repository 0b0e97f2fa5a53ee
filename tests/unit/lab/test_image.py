# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The mirror from which the hosts' image is built."""

from __future__ import annotations

from pathlib import Path
from unittest import mock

import pytest

from lab import image


@pytest.mark.parametrize(
    ("source", "mirrors"), [("noble\tmain\tUbuntu", []), ("bookworm\tmain\tDebian", ["file:/mirror"])]
)
def test_only_a_debian_source_replaces_the_default_mirror(tmp_path, monkeypatch, source, mirrors):
    passed = []

    def run(argv, **_options):
        if argv[0] == "mmdebstrap":
            root, *rest = argv[argv.index("trixie") + 1 :]
            Path(root).mkdir()
            passed.append(rest)
        return mock.Mock(stdout=f"file:/mirror\t{source}")

    monkeypatch.delenv("EVNODE_LAB_MIRROR", raising=False)
    monkeypatch.setattr(image, "run", run)
    assert image.ensure(tmp_path, image.Spec("13")).is_dir()
    assert passed == [mirrors]
