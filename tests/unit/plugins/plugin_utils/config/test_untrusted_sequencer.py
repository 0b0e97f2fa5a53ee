# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Nothing that the service account controls decides what root does."""

from __future__ import annotations

import shutil
import subprocess
import typing as t
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node import kms
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system import as_user
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.errors import HaError
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config import secret_files as _secret_files
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.profile import ProfileBuilder
from tests.unit.plugins.conftest import CHAIN_USER, write_script
from tests.unit.plugins.plugin_utils.sequencer_files import Sequencer, blocking_checks, content


@pytest.mark.parametrize(("name", "verdict"), [("node", "binary-replaced"), ("helper", "other-program")])
def test_binary_that_the_unit_does_not_name_is_not_copied_to_the_joiners(
    public_dir: Path, name: str, verdict: str
) -> None:
    sequencer = Sequencer(public_dir)
    chosen = sequencer.home / name
    chosen.write_text("a program of the account")
    shutil.chown(chosen, CHAIN_USER, CHAIN_USER)
    profile = sequencer.profile(program=chosen)
    assert profile["binary"] == str(sequencer.program)
    assert blocking_checks(profile) == {verdict}


def written_on_joiners(profile: dict[str, t.Any]) -> list[str]:
    return [*(file["path"] for file in _secret_files.secret_files(profile)), profile["db_path"]]


def test_process_with_other_arguments_is_not_trusted(public_dir: Path) -> None:
    sequencer = Sequencer(public_dir)
    stolen = f"--evnode.signer.passphrase_file={public_dir}/etc/profile"
    profile = sequencer.profile(arguments=[*sequencer.arguments, stolen])
    assert not [path for path in written_on_joiners(profile) if path.startswith(f"{public_dir}/etc")]
    assert blocking_checks(profile) == {"unit-changed"}


@pytest.mark.parametrize("setting", ["signer", "db_path"])
def test_evnode_yaml_cannot_choose_a_path_outside_the_home(public_dir: Path, setting: str) -> None:
    sequencer = Sequencer(public_dir)
    stolen = f"{public_dir}/etc/systemd/system/chain.service.d"
    sequencer.write_yaml(**{setting: {"signer_path": stolen} if setting == "signer" else stolen})
    profile = sequencer.profile()
    assert not [path for path in written_on_joiners(profile) if path.startswith(f"{public_dir}/etc")]
    assert "path-outside-home" in blocking_checks(profile)


def test_evnode_yaml_of_the_account_in_a_directory_of_root_cannot_either(public_dir: Path) -> None:
    sequencer = Sequencer(public_dir)
    sequencer.write_yaml(db_path=f"{public_dir}/etc/systemd/system-generators")
    for path in (sequencer.home.parent, sequencer.home, sequencer.home / "config"):
        shutil.chown(path, "root", "root")
    profile = sequencer.profile()
    assert profile["db_path"] == f"{sequencer.home}/data"
    assert blocking_checks(profile) == {"path-outside-home"}


@pytest.mark.parametrize("flag", ["db_path", "signer.signer_path", "signer.passphrase_file", "home"])
def test_environment_file_of_the_account_cannot_choose_a_path_outside_the_home(public_dir: Path, flag: str) -> None:
    sequencer, stolen = Sequencer(public_dir), f"{public_dir}/etc/systemd/system-generators"
    words = [f"--{'' if flag == 'home' else 'evnode.'}{flag}={stolen}"]
    file = public_dir / "default" / "chain"
    sequencer.take_variables_from(file, *sequencer.arguments, "$MORE", MORE=" ".join(words))
    profile = sequencer.profile()
    assert not [path for path in written_on_joiners(profile) if path.startswith(f"{public_dir}/etc")]
    assert blocking_checks(profile) == {"path-outside-home"}
    (problem,) = (problem for problem in profile["problems"] if problem["id"] == "path-outside-home")
    assert f"{file} belongs to user {CHAIN_USER}" in problem["found"]
    # The remedy is sufficient, and needs no restart of the node.
    command, _period, _comment = problem["remedy"].removeprefix("run ").partition(". ")
    subprocess.run(command.split(), check=True)
    assert "path-outside-home" not in blocking_checks(sequencer.profile())


@pytest.mark.parametrize(
    ("name", "flag"),
    [
        ("home", "--home"),
        ("passphrase_file", "--evnode.signer.passphrase_file"),
        ("signer_path", "--evnode.signer.signer_path"),
        ("jwt_file", "--evm.jwt-secret-file"),
    ],
)
def test_a_relative_path_in_a_start_script_needs_a_confirmation(public_dir: Path, name: str, flag: str) -> None:
    sequencer, chosen = Sequencer(public_dir), f"{public_dir}/etc/relative"
    sequencer.start_through_script(public_dir / "etc", *sequencer.arguments, f"{flag}=relative")
    profile = sequencer.profile()
    assert not [path for path in [profile["home"], *written_on_joiners(profile)] if path.startswith(chosen)]
    (problem,) = (problem for problem in profile["problems"] if problem["id"] == "path-outside-home")
    assert "relative path" in problem["found"] and f"add {name}: {chosen} to evnode_overrides" in problem["remedy"]
    with pytest.raises(HaError, match="relative path"):
        ProfileBuilder(sequencer.raw(), {}).secret_config()
    sequencer.overrides = {name: chosen}
    profile = sequencer.profile()
    assert "path-outside-home" not in blocking_checks(profile)
    assert [path for path in [profile["home"], *written_on_joiners(profile)] if path.startswith(chosen)]


@pytest.mark.parametrize("source", ["default", "evnode.yaml of root", "evnode_overrides"])
def test_other_relative_paths_below_a_start_script_need_it_too(public_dir: Path, source: str) -> None:
    sequencer = Sequencer(public_dir)
    sequencer.start_through_script(public_dir / "etc", *sequencer.arguments)
    if source == "evnode_overrides":
        sequencer.overrides = {"signer_path": "keys"}
    else:
        sequencer.write_yaml(signer={} if source == "default" else {"signer_path": "keys"})
        subprocess.run(["chown", "-R", "root:", str(sequencer.home.parent)], check=True)
    profile = sequencer.profile()
    assert profile["signer"]["path"] is None
    assert "path-outside-home" in blocking_checks(profile)


def test_relative_paths_inside_the_node_home_need_no_confirmation(public_dir: Path) -> None:
    sequencer = Sequencer(public_dir)
    sequencer.write_yaml()
    sequencer.start_through_script(sequencer.home, *sequencer.arguments[:3], "--evnode.signer.passphrase_file=pass")
    profile = sequencer.profile()
    assert blocking_checks(profile) == set()
    assert profile["passphrase_file"] == f"{sequencer.home}/pass"
    assert profile["signer"]["path"] == f"{sequencer.home}/config/signer.json"
    assert ProfileBuilder(sequencer.raw(), {}).secret_config()["working_directory"] == str(sequencer.home)


def test_the_default_signer_path_does_not_matter_with_a_kms(public_dir: Path) -> None:
    sequencer = Sequencer(public_dir)
    sequencer.write_yaml(signer={"signer_type": "kms"})
    sequencer.start_through_script(public_dir / "etc", *sequencer.arguments)
    assert "path-outside-home" not in blocking_checks(sequencer.profile())


def test_a_changed_evnode_yaml_does_not_get_from_preflight_into_the_members_files(public_dir: Path) -> None:
    sequencer = Sequencer(public_dir)
    assert ProfileBuilder(sequencer.raw(), {}).secret_config()["base"]
    sequencer.write_yaml(db_path=f"{public_dir}/etc")
    with pytest.raises(HaError, match=f"sets db_path to {public_dir}/etc, outside"):
        ProfileBuilder(sequencer.raw(), {}).secret_config()
    assert ProfileBuilder(sequencer.raw(), {"db_path": f"{public_dir}/etc"}).secret_config()["base"]


def test_environment_file_of_the_account_may_set_what_only_affects_the_node(public_dir: Path) -> None:
    sequencer = Sequencer(public_dir)
    words = ["--evnode.da.auth_token=${TOKEN}", "--evnode.signer.passphrase_file", "${HOME_OF_NODE}/pass", "$MORE"]
    values = {"TOKEN": "secret", "HOME_OF_NODE": str(sequencer.home), "MORE": "--evnode.log.level=debug --x=y"}
    for file in (sequencer.home.parent / "node.env", public_dir / "default" / "chain"):
        sequencer.take_variables_from(file, *sequencer.arguments[:3], *words, **values)
        profile = sequencer.profile()
        assert blocking_checks(profile) == set()
        assert profile["effective"]["log.level"]["value"] == "debug"
        assert profile["passphrase_file"] == f"{sequencer.home}/pass"
        # On a member, systemd would read it as root there, and follow a symlink of the account.
        kept = [f"/etc/evnode-ha/chain/environment/{str(file)[1:].replace('/', '-')}"]
        assert profile["member_environment_files"] == (kept if "chain/node.env" in str(file) else [str(file)])


def test_an_evnode_yaml_that_is_a_link_is_not_read_as_root(public_dir: Path, as_chain: Callable[..., None]) -> None:
    sequencer, secret = Sequencer(public_dir), public_dir / "secret"
    secret.write_text("canary-of-root")
    secret.chmod(0o600)
    as_chain(["ln", "-sf", secret, sequencer.home / "config" / "evnode.yaml"])
    assert content("canary-of-root") not in str(sequencer.raw())


# Like the AWS CLI: it reads the file after file://, and the service echoes an unknown key ID.
AWS = """\
case $4 in
file://*) echo "Invalid keyId $(cat "${4#file://}")" >&2; exit 1 ;;
*) id -un >&2; exit 1 ;;
esac
"""


def probe_kms(public_dir: Path, key_id: str) -> dict[str, t.Any]:
    write_script(public_dir / "aws", AWS)
    file = f"signer: {{signer_type: kms, kms: {{provider: aws, aws: {{key_id: '{key_id}', region: eu-west-1}}}}}}\n"
    source = {"present": True, "content": content(file), "path": "", "content_path": ""}
    words = ["start", "--home", "/h"]
    raw = {"arguments": words, "arguments_by_root": words, "yaml": source, "process": None, "unit_settings": {}}
    named = ProfileBuilder(raw, {})._kms() or {}
    key = kms.Key(named["provider"], named["key"], named["region"], named["profile"])
    return kms.check_access(key, "no-such-account-yet", run=as_user.run_as, search_path=str(public_dir))


def test_provider_cli_never_runs_as_root_and_a_key_id_cannot_read_a_file(public_dir: Path) -> None:
    assert probe_kms(public_dir, "alias/sequencer")["reason"] == "nobody"
    (public_dir / "secret").write_text("canary")
    (public_dir / "secret").chmod(0o644)
    found = probe_kms(public_dir, f"file://{public_dir}/secret")
    assert "canary" not in str(found) and found["readable"] is False


@pytest.mark.parametrize("name", ["..$EMPTY", "{{ 1 }}"])
def test_the_account_cannot_choose_a_path_that_ansible_expands(public_dir: Path, name: str) -> None:
    sequencer = Sequencer(public_dir)
    sequencer.write_yaml(db_path=f"{sequencer.home}/{name}/data")
    profile = sequencer.profile()
    assert profile["db_path"] == f"{sequencer.home}/data"
    assert blocking_checks(profile) == {"path-outside-home"}
