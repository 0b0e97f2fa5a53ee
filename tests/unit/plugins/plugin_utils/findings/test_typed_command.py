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
    wrap,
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


@pytest.fixture
def start_job(monkeypatch):
    def start_run(*tags):
        monkeypatch.setattr(context, "CLIARGS", {"args": ["migrate.yml"], "tags": tags or ["all"]})

    monkeypatch.setenv("ORIGINAL_STDOUT_CALLBACK", "")
    start_run()
    return start_run


@pytest.mark.usefixtures("start_job")
@pytest.mark.parametrize(
    ("tags", "variables", "expected"),
    [
        ([], {}, 'the workflow "evnode: plan, approve, migrate"'),
        (["preflight"], {}, 'the template "evnode: plan"'),
        (["repair"], {}, 'the template "evnode: repair"'),
        (["lead"], {"evnode_leader": "b"}, 'the template "evnode: lead" (survey: evnode_successor=b)'),
        (["halt"], {"evnode_halt": "my chain"}, 'the template "evnode: halt" (survey: evnode_halt=my chain)'),
        (
            ["restart"],
            {"evnode_program": "FILE"},
            'the workflow "evnode: check, approve, upgrade" (survey: evnode_program=FILE)',
        ),
        (
            ["rollback"],
            {"evnode_rollback_lost": "a,b"},
            'the template "evnode: back to the single sequencer" (survey: evnode_rollback_lost=a,b)',
        ),
        (
            ["rollback"],
            {"evnode_rollback_trust": "c", "evnode_rollback_lost": "a"},
            'the template "evnode: forced rollback" (survey: evnode_rollback_trust=c and evnode_rollback_lost=a)',
        ),
        (
            ["restore"],
            {"evnode_restore_from": "/b"},
            "a job with the job tags restore and evnode_restore_from=/b (no template: ask an AWX administrator)",
        ),
    ],
)
def test_a_job_names_the_template_and_its_answers(tags, variables, expected):
    assert typed_command(*tags, **variables) == localize(expected) == expected


@pytest.mark.usefixtures("start_job")
def test_a_job_names_the_template_for_the_command_of_a_host():
    message = (
        f"Run {playbook_command('rebuild')} -e evnode_rebuild=b -e evnode_seed=copy. Or {playbook_command('migrate')}"
    )
    rebuild = typed_command("rebuild", evnode_rebuild="b", evnode_seed="copy")
    assert localize(message) == f"Run {rebuild}. Or {typed_command()}"


@pytest.mark.parametrize(
    ("tags", "answer", "place"),
    [
        ("rollback", "evnode_rollback_trust=node-1.example", 'the survey of the template "evnode: forced rollback"'),
        ("rebuild", "evnode_seed=copy", 'the survey of the template "evnode: rebuild"'),
        ("preflight,plan", "evnode_seed=copy", 'the survey of the workflow "evnode: plan, approve, migrate"'),
        ("status", "evnode_wiped=b", 'the survey of the workflow "evnode: plan, approve, migrate"'),
        ("halt", "evnode_take_over=true", 'the survey of the template "evnode: take over the run lock"'),
        ("resume", "evnode_halt=<chain ID>", 'the survey of the template "evnode: resume"'),
        ("all", "evnode_allow_unguarded=true", "no survey: ask an AWX administrator"),
    ],
)
def test_a_job_says_where_to_enter_an_option(start_job, tags, answer, place):
    start_job(*tags.split(","))
    assert localize(f"Add -e {answer}. Then wait.") == f"Add {answer} (in {place}). Then wait."


@pytest.mark.usefixtures("start_job")
def test_a_job_without_tags_knows_its_action_by_its_playbook(monkeypatch):
    monkeypatch.setattr(context, "CLIARGS", {"args": ["playbooks/rebuild.yml"], "tags": ["all"]})
    assert (
        localize("Add -e evnode_seed=copy.")
        == 'Add evnode_seed=copy (in the survey of the template "evnode: rebuild").'
    )
    assert own_command() == "a job with the playbook playbooks/rebuild.yml"


def test_wrapping_keeps_the_name_of_a_template_on_one_line(start_job):
    start_job("rollback")
    lines = wrap("Or pass -e evnode_rollback_trust=c -e evnode_rollback_lost=a to continue.", 20)
    assert '"evnode: forced rollback")' in lines and " ".join(lines).count("survey") == 1


def test_a_job_reports_its_own_tags_and_guesses_no_template(start_job):
    start_job("rollback")
    assert own_command() == "a job with the job tags rollback"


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
    assert "home=VALUE" in typed_command("restore", home=value).split()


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
