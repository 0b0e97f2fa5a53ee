# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""awx/README.md on a real, empty AWX whose jobs run in this machine's network. It runs the last commit.

Needs CONTROLLER_HOST, CONTROLLER_OAUTH_TOKEN, AWX_IMAGE and the collection awx.awx. Each test continues where the one
before has ended.
"""

from __future__ import annotations

import hashlib
import http.server
import json
import os
import queue
import re
import shutil
import subprocess
import threading

import pytest
import yaml

from lab import chain, fleet, machine
from lab.bench import export_tree
from lab.settings import CHECKOUT, LOGIN_USER
from lab.testkit import halt, history, power
from lab.testkit.awx import TEMPLATES, UPGRADE_WORKFLOW, WORKFLOW
from lab.testkit.awx_server import User
from lab.testkit.manual import read_blocks
from lab.testkit.playbook import Controller

HOSTS = 3
PAGE = "awx/README.md"
LOAD = "awx/load.yml"

pytestmark = [
    pytest.mark.extended,
    pytest.mark.skipif(not os.environ.get("CONTROLLER_HOST"), reason="not applicable: CONTROLLER_HOST is not set"),
]


@pytest.fixture(scope="module")
def admin():
    return User(os.environ["CONTROLLER_OAUTH_TOKEN"])


@pytest.fixture(scope="module")
def clone(lab, directory):
    """A clone with the inventory, which a Git server has too."""
    path = directory / "clone"
    subprocess.run(["git", "clone", "--quiet", "--depth=1", f"file://{CHECKOUT}", path], check=True)
    shutil.rmtree(path / ".git")
    inventory = fleet.inventory(lab)
    members = inventory["all"]["children"]["evnode_members"]
    members["vars"] = {name: value for name, value in members["vars"].items() if name.startswith("evnode_")}
    (path / "inventory").mkdir()
    (path / "inventory" / "hosts.yml").write_text(yaml.safe_dump(inventory), encoding="utf-8")
    (commit,) = (block.text for block in read_blocks(f"{PAGE}#setup", "console") if "git add" in block.text)
    script = "git init -qb main && git config user.name lab && git config user.email lab@localhost && git add . && "
    subprocess.run(["sh", "-c", script + commit], cwd=path, check=True, capture_output=True)
    modules = path / "collections" / "ansible_collections" / "awx"
    modules.symlink_to(CHECKOUT / "collections" / "ansible_collections" / "awx")
    with subprocess.Popen(["git", "daemon", "--export-all", f"--listen={lab.gateway}", f"--base-path={path}"]) as git:
        yield path
        git.terminate()


@pytest.fixture(scope="module")
def web(lab):
    """Serves a new binary, and receives notifications."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Length", str(len(server.binary)))
            self.end_headers()
            self.wfile.write(server.binary)

        def do_POST(self):
            server.messages.put(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"])
            self.send_response(200)
            self.end_headers()

    with http.server.ThreadingHTTPServer((lab.gateway, 0), Handler) as server:
        server.binary, server.messages = chain.binary(lab).read_bytes() + b"\0", queue.Queue()
        server.url = f"http://{lab.gateway}:{server.server_port}/"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def load(lab, directory, clone):
    controller = Controller(lab, directory / "load", cwd=clone, collections=clone / "collections")
    (command,) = (block.text for block in read_blocks(f"{PAGE}#setup", "console") if LOAD in block.text)

    def run(name, **edits):
        site = yaml.safe_load((clone / "awx" / "site.example.yml").read_bytes())
        site |= {
            "awx_scm_url": f"git://{lab.gateway}/.git",
            "awx_image": os.environ["AWX_IMAGE"],
            "awx_known_hosts": lab.known_hosts.read_text(encoding="ascii"),
        }
        (clone / "awx" / "site.yml").write_text(yaml.safe_dump(site | edits), encoding="utf-8")
        return controller.run_script(name, f"cd {clone} && {command}")

    return run


def add_machine_credential(lab, admin, organization, name):
    kind = admin.find("credential_types/", kind="ssh")
    inputs = {"username": LOGIN_USER, "ssh_key_data": lab.ssh_key.read_text(encoding="ascii")}
    return admin.call(
        "POST", "credentials/", name=name, organization=organization["id"], credential_type=kind["id"], inputs=inputs
    )


@pytest.fixture(scope="module")
def organization(lab, admin, web):
    found = admin.find("organizations/", name="Default")
    add_machine_credential(lab, admin, found, "evnode ssh")
    (message,) = read_blocks(f"{PAGE}#alerts", "jinja")
    admin.call(
        "POST",
        "notification_templates/",
        name="chat",
        organization=found["id"],
        notification_type="mattermost",
        notification_configuration={"mattermost_url": web.url, "mattermost_no_verify_ssl": False},
        messages={"error": {"message": message.text.strip()}},
    )
    return found


@pytest.fixture(scope="module")
def users(admin, organization):
    teams = {name: admin.find("teams/", name=f"evnode {name}s") for name in ("operator", "approver")}
    return {name: admin.add_user(name, team) for name, team in teams.items()}


def find_template(user, name):
    return user.find("unified_job_templates/", name=name, organization__name="Default")


def launch(user, name, status="successful", prompts=None, **answers):
    started = user.call("POST", f"{find_template(user, name)['url']}launch/", extra_vars=answers, **prompts or {})
    assert not started["ignored_fields"]
    job = user.wait_for_end(started)
    assert job["status"] == status, job["text"]
    return job


def run_workflow(user, approver, workflow, refused=(), **answers):
    """Return the jobs before and after the approval."""
    started = user.call("POST", f"{find_template(user, workflow['name'])['url']}launch/", extra_vars=answers)
    jobs = {"unified_job_node__workflow_job": started["id"], "order_by": "-id"}
    preview = user.wait_for_end(user.wait_for("jobs/", **jobs))
    assert preview["status"] == "successful", preview["text"]
    approval = approver.wait_for("workflow_approvals/", status="pending")
    assert [each.send("POST", f"{approval['url']}approve/").status_code for each in refused] == [403] * len(refused)
    approver.call("POST", f"{approval['url']}approve/")
    change = user.wait_for_end(user.wait_for("jobs/", id__gt=preview["id"], **jobs))
    assert change["status"] == "successful", change["text"]
    return preview, change


@pytest.mark.parametrize(
    ("edits", "error"),
    [
        ({"awx_credential": "evnode ssh"}, "missing or unknown: awx_credential."),
        ({"awx_known_hosts": "10.87.0.1 ssh-ed25519 <key>\n"}, "has 0 valid host keys in 1 lines"),
        ({"awx_credentials": ["ssh"]}, "AWX has no 'ssh' among its credentials"),
    ],
)
def test_a_wrong_site_changes_nothing(admin, organization, load, edits, error):
    refused = load("refused", **edits)
    assert refused.code and error in refused.text, refused.tail()
    assert admin.list_objects("execution_environments/", name="evnode") == []


def test_the_second_load_changes_nothing(admin, organization, load, note):
    def list_changes():
        return [each["id"] for each in admin.list_objects("activity_stream/", order_by="-id", actor__isnull="false")]

    first = load("first", awx_notifications=["chat"])
    assert first.code == 0, first.tail()
    schedule = admin.find("schedules/", name="evnode: daily backup")
    admin.call("PATCH", schedule["url"], description="edited")
    before, second = list_changes(), load("second", awx_notifications=["chat"])
    assert second.code == 0 and "(changed" not in second.text, second.tail()
    assert list_changes() == before
    note(f"load: {first.seconds:.0f} s, and {second.seconds:.0f} s again")


def test_the_teams_have_the_permissions_of_the_table(users):
    def list_launchable(user):
        templates = user.list_objects("unified_job_templates/")
        return {each["name"] for each in templates if each["summary_fields"]["user_capabilities"].get("start")}

    table = (CHECKOUT / PAGE).read_text(encoding="utf-8")
    assert list_launchable(users["operator"]) == set(re.findall(r'"(evnode: [^"]+)" \|[^|]+\| Execute', table))
    assert list_launchable(users["approver"]) == set()


def test_the_approved_migration(lab, users):
    operator = users["operator"]
    plan, migration = run_workflow(operator, users["approver"], WORKFLOW, refused=[operator])
    assert "Cutover: stop" in plan["text"] and "TASK [" not in migration["text"]
    assert json.loads(migration["extra_vars"])["evnode_approved_plan"] == plan["artifacts"]["evnode_approved_plan"]
    receipt = history.receipt(lab, lab.hosts[0])
    assert history.cluster_problems(lab, receipt["n"], receipt["hash"]) == []


def test_the_previewed_and_approved_upgrade(lab, directory, admin, users, web):
    checksum, binary = hashlib.sha256(web.binary).hexdigest(), directory / "binary"
    binary.write_bytes(web.binary)
    answers = {"evnode_program": web.url, "evnode_program_sha256": checksum}
    preview, _upgrade = run_workflow(users["operator"], admin, UPGRADE_WORKFLOW, list(users.values()), **answers)
    assert "Check mode: nothing was changed" in preview["text"] and f"(SHA-256 {checksum})" in preview["text"]
    assert halt.list_running(lab, binary) == [host.name for host in lab.hosts]


def test_a_previewed_halt_a_halt_and_its_resume(lab, users):
    operator, answers = users["operator"], {"evnode_halt": lab.layout.chain_id}
    preview = launch(operator, "evnode: halt", prompts={"job_type": "check", "diff_mode": True}, **answers)
    assert preview["artifacts"]["evnode_health"] == "healthy"
    assert launch(operator, "evnode: halt", **answers)["artifacts"]["evnode_health"] == "down"
    assert launch(operator, "evnode: resume", **answers)["artifacts"]["evnode_health"] == "healthy"


def test_a_scheduled_status_alerts_on_a_host_without_a_known_key(lab, admin, web):
    leader = power.wait_for_leader(lab)
    follower = next(host for host in reversed(lab.hosts) if host != leader)
    keys = admin.find("credentials/", name="evnode known hosts")
    lines = keys["inputs"]["known_hosts"].splitlines()
    admin.call("PATCH", keys["url"], inputs={"known_hosts": "\n".join(x for x in lines if follower.address not in x)})
    schedule = admin.find("schedules/", name="evnode: status every 15 minutes")
    admin.call(
        "PATCH",
        schedule["url"],
        enabled=True,
        rrule="DTSTART:20270101T000000Z RRULE:FREQ=HOURLY;INTERVAL=1;BYMINUTE=" + ",".join(map(str, range(60))),
    )
    started = admin.wait_for("jobs/", schedule=schedule["id"])
    admin.call("PATCH", schedule["url"], enabled=False)
    job = admin.wait_for_end(started)
    admin.call("PATCH", keys["url"], inputs=keys["inputs"])
    assert job["status"] == "failed" and "its SSH host key is unknown" in job["text"], job["text"]
    message = web.messages.get(timeout=300)
    assert "evnode: status has failed. Health: degraded." in message and f"unreachable ({follower.name})" in message
    summaries = admin.list_objects(job["related"]["job_host_summaries"], failed="true")
    assert [each["host_name"] for each in summaries] == [follower.name]


def test_the_rollback_and_the_removal(lab, admin, users):
    rollback = launch(users["operator"], "evnode: back to the single sequencer")
    assert rollback["artifacts"]["evnode_health"] == "healthy" and history.find_double_signing(lab) == []
    launch(admin, "evnode: remove")
    signer = f"{lab.layout.home[1:]}/config/signer.json"
    assert [host for host in lab.hosts if (machine.root(host) / signer).exists()] == [lab.hosts[0]]


def test_the_load_updates_a_setup_of_the_last_release(lab, admin, load):
    released = yaml.safe_load((export_tree("c77c4af") / "awx" / "controller.yml").read_bytes())
    old = admin.call("POST", "organizations/", name="Old")
    own = {"organization": old["id"]}
    add_machine_credential(lab, admin, old, "old ssh")
    inventory = admin.call("POST", "inventories/", name="old", **own)
    for name in ("members", "sequencer", "joiners"):
        admin.call("POST", "groups/", name=f"evnode_{name}", inventory=inventory["id"])
    source = {"scm_type": "git", "scm_url": f"git://{lab.gateway}/.git"}
    project = admin.call("POST", "projects/", name=released["controller_projects"][0]["name"], **source, **own)
    admin.wait_for("projects/", id=project["id"], status="successful")
    team, templates = admin.call("POST", "teams/", name="night shift", **own), {}
    for each in released["controller_templates"]:
        fields = {**each, "project": project["id"], "inventory": inventory["id"], "execution_environment": None}
        fields["extra_vars"] = json.dumps(each.get("extra_vars", {}))
        templates[each["name"]] = created = admin.call("POST", "job_templates/", **fields)
        if "survey_spec" in each:
            admin.call("POST", f"{created['url']}survey_spec/", **each["survey_spec"])
    restart = templates["evnode: restart"]
    role = restart["summary_fields"]["object_roles"]["execute_role"]["id"]
    admin.call("POST", f"roles/{role}/teams/", id=team["id"])
    rule, answers = "DTSTART:20990101T000000Z RRULE:FREQ=WEEKLY;INTERVAL=1", {"evnode_restart": "all"}
    schedule = admin.call("POST", f"{restart['url']}schedules/", name="weekly", rrule=rule, extra_data=answers)

    site = {"awx_organization": "Old", "awx_inventory": "old", "awx_inventory_path": "", "awx_credentials": ["old ssh"]}
    updated = load("update", **site)
    assert updated.code == 0, updated.tail()
    now = {each["name"]: each for each in admin.list_objects("job_templates/", **own)}
    assert {name: (each["playbook"], each["job_tags"]) for name, each in now.items()} == {
        name: (each["playbook"], each["job_tags"]) for name, each in TEMPLATES.items()
    }
    assert all(now[name]["id"] == each["id"] for name, each in templates.items())
    assert team["id"] in [each["id"] for each in admin.list_objects(f"roles/{role}/teams/")]
    kept = admin.call("GET", schedule["url"])
    assert (kept["enabled"], kept["extra_data"], kept["unified_job_template"]) == (True, answers, restart["id"])
    assert len(admin.list_objects("schedules/", unified_job_template__organization=old["id"])) == 3
