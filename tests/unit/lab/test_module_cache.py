# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A scenario must never run an outdated or half-written module."""

from __future__ import annotations

from lab.callbacks.module_cache import hash_sources, link_packages


def test_every_file_of_a_module_changes_the_key(tmp_path):
    keys = {hash_sources(tmp_path)}
    for name in ("modules/member.py", "module_utils/_node/rpc.py"):
        (tmp_path / name).parent.mkdir(parents=True)
        for content in ("a", "b"):
            (tmp_path / name).write_text(content)
            keys.add(hash_sources(tmp_path))
    assert len(keys) == 5


def test_only_complete_packages_are_shared(tmp_path):
    name = "ansible_collections.evnode.sequencer_ha.plugins.modules.member-ZIP_DEFLATED"
    for suffix in ("", ".lock", "-part"):
        (tmp_path / f"{name}{suffix}").touch()
    for _run in range(2):
        link_packages(tmp_path, tmp_path / "shared")
    assert [path.name for path in (tmp_path / "shared").iterdir()] == [name]
