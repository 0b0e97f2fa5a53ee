# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import secret_files as _secret_files

PROFILE = {
    "user": "chain", "group": "chaind", "signer": {"type": "file", "path": "/srv/chain/config/signer.json"},
    "passphrase_file": "/etc/chain/pass", "jwt_file": None, "genesis_path": "/srv/chain/config/genesis.json",
}  # fmt: skip


def paths(profile):
    return [entry["path"] for entry in _secret_files.secret_files(profile)]


def test_a_key_in_a_kms_has_no_file():
    assert paths(PROFILE) == ["/srv/chain/config/signer.json", "/etc/chain/pass", "/srv/chain/config/genesis.json"]
    assert paths({"signer": {"type": "kms", "path": None}, "genesis_path": "/g.json"}) == ["/g.json"]


def test_an_environment_file_may_be_elsewhere_on_the_sequencer():
    files = {"environment_files": ["-/home/chain/env", "/e"], "member_environment_files": ["-/etc/x/env", "/e"]}
    profile = {**PROFILE, **files}
    assert paths(profile) == [*paths(PROFILE), "/etc/x/env", "/e"], "without the mark of one that may be missing"
    assert _secret_files.sources(profile) == [*paths(PROFILE), "/home/chain/env", "/e"]


def test_owner_mode_and_policy_of_each_secret_file():
    profile = {
        "jwt_file": "/j",
        "member_environment_files": ["/e"],
        **{key: PROFILE[key] for key in ("user", "group", "signer")},
    }
    signer, jwt, environment = _secret_files.secret_files(profile)
    assert (signer["owner"], jwt["group"], environment["owner"]) == ("chain", "chaind", "root")
    assert [file["if_held"] for file in (signer, jwt, environment)] == ["replace", "keep_closed", "keep"]
    assert [file["signs"] for file in (signer, jwt, environment)] == [True, False, False]
    assert {file["mode"] for file in (signer, jwt, environment)} == {"0600"}


def test_in_the_home_root_uses_only_the_environment_files_of_the_unit() -> None:
    profile = {
        "home": "/srv/node",
        "signer": {"path": "/srv/node/keys/signer.json"},
        "passphrase_file": "/srv/node-passphrase",
        "environment_files": ["-/srv/node/env"],
    }
    assert _secret_files.root_paths(profile) == ["/srv/node-passphrase", "/srv/node/env"]
