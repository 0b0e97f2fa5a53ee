# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's side of the released formats, and the rule that only one package knows of them."""

import base64
import json
import re
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.node import find_settings
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.desired import Applied
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.original import Original
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.snapshot import Snapshot
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._restore.source import from_backup
from lab.releases import RELEASES
from tests.unit.plugins.module_utils.upgrade.test_records import EDITS
from tests.unit.released.hosts import SAVED, UNIT, OldHost

CHECKOUT = Path(__file__).parents[3]
RELEASE = re.compile(
    rf"(?<![\w.])(?:0\.1|1\.[0-5])\.0(?![.\w]*\d)|{'|'.join(RELEASES)}|(?:earlier|older) (?:release|version)", re.I
)
# Each line is about ev-node, systemd, Ansible or a unit, or is the collection's own version.
OTHER_VERSIONS = re.compile(r"version_added:|^RELEASE = |ansible-core|client runs with|as root in a|header format")


def test_only_the_package_upgrade_mentions_a_release():
    paths = [
        path
        for directory in ("plugins", "roles", "playbooks", "monitoring")
        for path in (CHECKOUT / directory).rglob("*")
        if path.is_file() and not {"_upgrade", "__pycache__"} & set(path.parts)
    ]
    lines = [(path.name, line) for path in paths for line in path.read_text().splitlines()]
    assert len(paths) > 500 and RELEASE.search("the proxy of version 1.1.0.") and not RELEASE.search("10.1.0.0/16")
    assert [(name, line) for name, line in lines if RELEASE.search(line) and not OTHER_VERSIONS.search(line)] == []


@pytest.mark.parametrize("release", RELEASES)
def test_the_conversion_gives_the_record_that_the_yaml_parser_gives(tmp_path, monkeypatch, release):
    host = OldHost(tmp_path, monkeypatch, release)
    paths = list(host.config.glob("[!c]*/evnode.yaml"))
    assert len(paths) >= 2
    for path in paths:
        converted, text = find_settings(UNIT, host.config_dir, path.parent.name), path.read_text()
        for edited in (text, *(edit(text) for edit in EDITS.values())):
            texts = {
                "yaml": base64.b64encode(edited.encode()).decode(),
                "arguments": path.with_name("args.env").read_text(),
            }
            assert Snapshot.from_texts(texts).node_settings() == converted


@pytest.mark.parametrize("release", RELEASES[4:])
def test_the_records_of_the_configuration_are_read(release):
    texts = {Path(name).name: file.get("text") for name, file in SAVED[release]["running"].items()}
    assert Original.from_json(texts["original-config.json"]).host == "node-1"
    applied = Applied.of({"applied": texts["applied-config.json"]})
    assert json.loads(applied.to_json())["inputs"]["polls_da"] is (release in RELEASES[6:])


@pytest.mark.parametrize("release", RELEASES[4:])
def test_a_backup_is_read(release):
    files = {name: file["text"].encode() for name, file in SAVED[release]["backup"].items()}
    source = from_backup("id", files, UNIT, {})
    assert source.manifest["height"] > 0 and source.manifest["halt_height"] is None
    assert Snapshot(source.yaml, source.arguments, {}).settings()["da.namespace"] == "lab-header"
