# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every printed command can be pasted, however the run was started."""

from __future__ import annotations

import ast
import re
import shlex
from pathlib import Path

import pytest
from ansible import context
from ansible.parsing.splitter import parse_kv

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.playbook import playbook_command
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.finding import WARN, Finding, format_table
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._findings.typed_command import (
    localize,
    own_command,
    typed_command,
)
from tests.unit.plugins.plugin_utils.health.test_health import NO_NFT, closing, cluster

ROOT = Path(__file__).resolve().parents[5]
OWN = "evnode.sequencer_ha"
NOT_LITERAL = [
    "chain-{{ 6 * 7 }}",
    "chain-{% if true %}42{% endif %}",
    r"chain-\x7b\x7b 6 * 7 \x7d\x7d",  # -e decodes escapes
    "#jinja2:variable_start_string:'[[',variable_end_string:']]'\n[[ 6 * 7 ]]",
    "my chain's 1",
    "chain-$HOME",
    "chain\x1b1",
]


@pytest.fixture
def start(monkeypatch):
    def start_run(playbook, tag="all", **options):
        monkeypatch.setattr(context, "CLIARGS", {"args": [playbook], "tags": [tag], "inventory": ["hosts"], **options})

    monkeypatch.chdir(ROOT)
    return start_run


@pytest.mark.parametrize(
    ("playbook", "tag", "restart", "migrate"),
    [
        (f"{OWN}.status", "all", f"{OWN}.restart -i hosts", f"{OWN}.migrate"),
        (f"{OWN}.migrate", "prepare", f"{OWN}.restart -i hosts", f"{OWN}.migrate"),
        (f"{OWN}.migrate", "status", f"{OWN}.migrate -i hosts --tags restart", f"{OWN}.migrate"),
        ("playbooks/status.yml", "all", "playbooks/restart.yml -i hosts", "playbooks/migrate.yml"),
        ("migrate.yml", "all", "migrate.yml -i hosts --tags restart", "migrate.yml"),
    ],
)
def test_commands_of_the_controller_and_of_hosts_have_the_form_of_the_run(start, playbook, tag, restart, migrate):
    start(playbook, tag)
    assert typed_command("restart") == localize(playbook_command("restart")) == f"ansible-playbook {restart}"
    assert typed_command() == localize(playbook_command("migrate")) == f"ansible-playbook {migrate} -i hosts"
    assert typed_command("clients") == f"{typed_command()} --tags clients"
    assert own_command().startswith(f"ansible-playbook {playbook} -i hosts")
    # The status file and the report show this data.
    missing = [{**NO_NFT, "protection": "store-link", "remedy": f"run {playbook_command('restart')}"}]
    reasons = closing(cluster(missing_protections=missing))["health"]["reasons"]
    assert reasons[0]["remedy"] == f"To fix it, run ansible-playbook {restart}"


def test_a_job_has_no_command_line(monkeypatch):
    monkeypatch.setenv("ORIGINAL_STDOUT_CALLBACK", "")
    assert typed_command("lead", to="b") == "this job with the job tags lead and the variable to=b"


def test_a_command_in_a_table_survives_the_shell_and_ansible(start):
    start("my site.yml", remote_user="ops", private_key_file="/keys/" + "k" * 80, extra_vars=["token=hush"])
    remedy = f"run {typed_command('restore', home='/srv/my node')}"
    *words, variable = shlex.split(format_table([Finding("id", WARN, "a", "Lost.", remedy)]).splitlines()[-2])
    login = ["-u", "ops", "--private-key", "/keys/" + "k" * 80]
    assert words == ["ansible-playbook", "my site.yml", "-i", "hosts", *login, "--tags", "restore", "-e"]
    assert parse_kv(variable) == {"home": "/srv/my node"}


@pytest.mark.parametrize("value", NOT_LITERAL)
@pytest.mark.parametrize("is_job", [False, True])
def test_a_value_that_ansible_would_not_take_literally_is_left_out(monkeypatch, value, is_job):
    if is_job:
        monkeypatch.setenv("ORIGINAL_STDOUT_CALLBACK", "")
    assert typed_command("restore", home=value).endswith(" home=VALUE")


@pytest.mark.parametrize("value", ["file:///opt/a-1.0+b/évnode", "a b=c", " a,b@c%20~ "])
def test_any_other_value_reaches_ansible_unchanged(value):
    assert parse_kv(shlex.split(typed_command("restore", home=value))[-1]) == {"home": value}


def test_no_message_spells_out_a_command_or_attaches_punctuation_to_one():
    fragment = re.compile(
        r"(?<![`}] )(?<!`)--tags (?!instead)[a-z{]|playbook (again )?without tags|"
        r"(typed|playbook)_command\([^()]*\)\}[.,;)]"
    )
    texts = {
        path: re.sub("#.*", "", path.read_text())
        for top in ("roles", "playbooks")
        for path in (ROOT / top).rglob("*.yml")
        if path.parent.name != "meta"
    }
    for path in (ROOT / "plugins").rglob("*.py"):
        if re.search("tags|_command", source := path.read_text()):
            texts[path] = ast.unparse(ast.parse(source))  # without comments, and with the parts of each string joined
    assert {path: found[0] for path, text in texts.items() if (found := fragment.search(" ".join(text.split())))} == {}
