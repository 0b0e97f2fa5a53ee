# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the tags and settings of a run before any host is contacted."""

from __future__ import annotations

import difflib
import os
import re
import typing as t
from collections.abc import Mapping
from pathlib import Path

from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleError
from ansible.module_utils.common.yaml import yaml_load
from ansible.parsing.dataloader import DataLoader
from ansible.playbook import Playbook
from ansible.release import __version__ as ANSIBLE
from ansible.utils.vars import load_extra_vars
from ansible.vars.manager import VariableManager

from ...module_utils._system.errors import HaError
from .._findings.typed_command import typed_command
from . import backup_vault
from .actions import ACTIONS
from .decision_results import Request
from .rules import RULES
from .run import Run
from .specs import PASSED_ON, SettingError, describe_unknown_setting, specs
from .vault import Verbatim

PREPARE = frozenset({"preflight", "plan", "provision", "secrets", "peer_ids", "sync"})
"""The stages that the tag ``prepare`` stands for."""
STAGES = PREPARE | {"config", "clients", "cutover", "verify", "finalize"}
_TAGS = STAGES | {*ACTIONS, "prepare"}
_SPECIAL = frozenset({"all", "always", "never", "tagged", "untagged"})
# Molecule passes these to --skip-tags in every run.
_MOLECULE = frozenset({"molecule-notest", "notest", "molecule-idempotence-notest"})
_ACCEPT_UNKNOWN_SETTINGS = frozenset({"status", "preflight", "plan", "verify", "repair", "rollback"})
"""These runs change nothing, or end an outage. They report the setting."""
_MIN_SIMILARITY = 0.7
_UNIT = re.compile(r"[A-Za-z0-9:_.@\\-]*")
_HOST_AND_PORT = re.compile(r"([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}")
_COLLECTION = Path(__file__).resolve().parents[3]


def request(run: Run) -> Verbatim[Request]:
    """Return ``tags``, the stages or the action to run (``all`` by default).

    ``facts``: whether settings use host facts, which then have to be gathered. ``plans_alone``: whether only the tag
    ``plan`` was given, which includes preflight. ``single_run_settings``: settings in the inventory that are meant for
    a single run. ``lost``: the members that a rollback leaves out. Raises HaError.
    """
    if not run.names:
        raise HaError(
            "The inventory has no host in the group evnode_members, which needs the child groups evnode_sequencer and "
            "evnode_joiners. Check for warnings above, compare with inventory.example/hosts.yml, and run again."
        )
    requested_tags, skipped = run.tags.given, run.tags.skipped
    # A playbook that imports this one may have put its own tag on all tasks.
    inherited = run.tags.of_task - _TAGS - _SPECIAL
    _refuse_unknown_tags((requested_tags | (skipped - _MOLECULE)) - _TAGS - _SPECIAL - inherited)
    verbs = sorted(requested_tags.intersection(ACTIONS))
    _refuse_combinations(run, verbs, inherited)
    tags = requested_tags & (_TAGS | {"all", "tagged"}) or ({"all"} if requested_tags & inherited else set())
    given = load_extra_vars(DataLoader())  # as Ansible has read them at the start of this run
    _refuse_unknown_settings(run, given, tags - skipped)
    _refuse_wrong_types(run)
    if tags:
        _refuse_unused_settings(run, verbs, given)
    if verbs == ["lead"]:
        _refuse_successor(run)
    _refuse_wrong_members(run, verbs, given)
    if verbs == ["rollback"]:
        _refuse_wrong_target(run)
    if verbs == ["rotate"]:
        _refuse_incomplete_rotation(run)
    if verbs == ["backup"] and backup_vault.read_choice(run) is backup_vault.Choice.ENCRYPTED:
        backup_vault.select_password()
    if verbs == ["restore"]:
        _refuse_incomplete_restore(run)
    if verbs == ["restart"]:
        _refuse_incomplete_upgrade(run, given)
        _refuse_unbound_upgrade(run)
    if not verbs:
        _refuse_old_ansible()
        _refuse_unknown_members(run)
        _refuse_incomplete_rpc_address(run)
    if (
        verbs in ([], ["repair"], ["status"])
        and run.settings.get("evnode_monitoring_dir")
        and not run.settings.wanted("evnode_watch_port")
    ):
        raise HaError(
            "evnode_monitoring_dir needs the members' metrics. Set evnode_watch_port, or remove evnode_monitoring_dir "
            "to end the monitoring. Nothing was changed."
        )
    _refuse_unit_names(run)
    # The plan computes its figures from the measurements of preflight.
    plans_alone = tags - skipped == {"plan"} and "preflight" not in skipped
    if plans_alone:
        tags |= {"preflight"}
    if "prepare" in tags - skipped:
        tags |= PREPARE
    if verbs == ["repair"]:
        tags |= {"all"}  # the stages that it shares behave as in a run without tags
    facts = any(map(run.settings.uses_facts, specs()))
    single_run_settings = [
        setting
        for setting, rules in RULES.items()
        if rules.once and setting not in given and any(run.settings.get(setting, host) for host in run.names)
    ]
    return {
        "tags": sorted(tags),
        "facts": facts,
        "plans_alone": plans_alone,
        "single_run_settings": single_run_settings,
        "lost": run.settings.get("evnode_rollback_lost") if verbs == ["rollback"] else [],
    }


def _refuse_combinations(run: Run, verbs: list[str], inherited: set[str]) -> None:
    """Raise HaError unless an action is all that the tags select. It would run beside a stage, even beside the plan."""
    if len(verbs) > 1:
        named = " and ".join(verbs)
        raise HaError(f"The tags {named} cannot be combined. Run them one at a time. Nothing was changed.")
    if not verbs:
        return
    (verb,) = verbs
    if verb in run.tags.skipped:
        raise HaError(f"--skip-tags {verb} cannot be used with the action {verb}. Remove one. Nothing was changed.")
    # An importing playbook's tag selects every stage, but a repair imports none.
    selecting = {*STAGES, "prepare", "all", "tagged", *(() if verb == "repair" else inherited)}
    typed = set(run.variable("ansible_run_tags") or ()) - ({"all"} if run.variable("playbook_tags") else set())
    if stages := sorted(typed & selecting):
        preview = f" To preview it, run {typed_command(verb)} --check" if verb != "status" else ""
        raise HaError(
            f"The tags {verb} and {stages[0]} cannot be combined. Nothing was changed. Run {verb} alone.{preview}"
        )


def _refuse_unused_settings(run: Run, verbs: list[str], given: Mapping[str, t.Any]) -> None:
    """Raise HaError for an action's setting after -e, if this run would do something else and report success."""
    # An earlier job of an AWX workflow passes on who led then. A survey passes its unanswered questions too.
    passed_on = {"evnode_leader"} if "evnode_summary" in given else set()
    for setting, rules in RULES.items():
        if not rules.actions or setting not in given.keys() - passed_on or set(verbs) & set(rules.actions):
            continue
        if run.settings.get(setting) != specs()[setting]["default"]:
            halted = setting in ("evnode_execution_program", "evnode_execution_chain_file") and verbs == ["resume"]
            hint = " During a halt, see docs/operate/halt.md#upgrade-during-the-halt." if halted else ""
            raise HaError(
                f"{setting} has no effect in this run. Nothing was changed.{hint} Remove it, or use it with "
                f"{typed_command(rules.actions[0])}"
            )


def _refuse_successor(run: Run) -> None:
    """Raise HaError unless an operator has named a member that is to lead."""
    name, successor = "evnode_leader", run.settings.successor
    # An earlier job of an AWX workflow sets both, to the member that led then.
    if not run.settings.get("evnode_successor") and run.host_variable("evnode_summary", run.sequencer):
        name, successor = "evnode_successor", ""
    if successor not in run.names:
        raise HaError(
            f"{name} must name the new leader, one of {', '.join(run.names)}, but it is {successor!r}. "
            f"Set it with -e {name}=<member>. Nothing was changed."
        )


def _refuse_wrong_members(run: Run, verbs: list[str], given: Mapping[str, t.Any]) -> None:
    """Raise HaError unless the settings that choose members name some."""
    members = ", ".join(run.names)
    if verbs == ["repair"] and "evnode_wiped" in given and (wiped := run.settings.get("evnode_wiped")):
        raise HaError(
            f"repair replaces no host. Nothing was changed. To replace it, run {typed_command(evnode_wiped=wiped)}"
        )
    unknown = [name for name in run.settings.get("evnode_restart") if name not in ("all", *run.names)]
    if verbs == ["restart"] and unknown:
        raise HaError(
            f"evnode_restart contains {unknown[0]!r}, which is not a member. Set it to all, or to some of {members}. "
            "Nothing was changed."
        )
    member = run.settings.get("evnode_maintenance")
    ends_halt = verbs == ["resume"] and not member and run.settings.get("evnode_halt")
    if verbs in (["maintenance"], ["resume"]) and member not in run.names and not ends_halt:
        other = " To end a halt of the chain, set -e evnode_halt=<chain ID> instead." if verbs == ["resume"] else ""
        raise HaError(
            f"evnode_maintenance must name one of {members}, but it is {member!r}. Set it with "
            f"-e evnode_maintenance=<member>.{other} Nothing was changed."
        )
    if verbs == ["rebuild"] and (member := run.settings.get("evnode_rebuild")) not in run.names:
        raise HaError(
            f"evnode_rebuild must name the member to rebuild, one of {members}, but it is {member!r}. Set it with "
            "-e evnode_rebuild=<member>. Nothing was changed."
        )


def _refuse_wrong_target(run: Run) -> None:
    """Raise HaError unless a rollback has one target that is not lost. No run picks one by itself."""
    target, trust = run.settings.rollback_target, run.settings.get("evnode_rollback_trust")
    lost = run.settings.get("evnode_rollback_lost")
    named = {"evnode_rollback_trust": [trust], "evnode_rollback_to": [target], "evnode_rollback_lost": lost}
    for setting, names in named.items():
        if unknown := [name for name in names if name and name not in run.names]:
            raise HaError(
                f"{setting} names {unknown[0]!r}, which is not a member. The members are {', '.join(run.names)}. "
                "Nothing was changed."
            )
    if trust and trust != target:
        raise HaError(
            f"evnode_rollback_to is {target}, but evnode_rollback_trust is {trust}. Name only the member whose block "
            "store you want to keep. Nothing was changed."
        )
    if (target or run.sequencer) in lost:
        raise HaError(
            f"{target or run.sequencer} is the target of the rollback, but evnode_rollback_lost names it. Choose "
            "another member with -e evnode_rollback_to=<member>. Nothing was changed."
        )


def _refuse_incomplete_rotation(run: Run) -> None:
    """Raise HaError for a rotation without a file that has a new secret."""
    passphrase, jwt = "evnode_new_passphrase_file", "evnode_new_jwt_secret_file"
    settings = [setting for setting in (passphrase, jwt) if run.settings.get(setting)]
    if not settings:
        raise HaError(
            f"A rotation needs a file with the new secret. Set -e {passphrase}=FILE, -e {jwt}=FILE or both. For the "
            "DA token, see docs/operate/rotation.md#da-token. Nothing was changed."
        )
    for setting in settings:
        # The message omits the value: an operator may have passed the secret itself by mistake.
        if not os.path.isfile(os.path.expanduser(run.settings.get(setting))):
            raise HaError(
                f"{setting} must be the path of a regular file on the controller that contains the new secret. "
                "Correct the path. Nothing was changed."
            )


def _refuse_incomplete_restore(run: Run) -> None:
    """Raise HaError for a restore without its inputs."""
    source, binary = run.settings.get("evnode_restore_from"), run.settings.get("evnode_program")
    secrets, checksum = run.settings.get("evnode_restore_secrets"), run.settings.get("evnode_program_sha256")
    requirements = {
        "exactly one host in the group evnode_sequencer": len(run.sequencers) == 1,
        "evnode_restore_from, the absolute path of the backup on the host in evnode_sequencer": source.startswith("/"),
        "evnode_program, the node binary: an absolute path on the controller, or a URL with evnode_program_sha256": (
            re.fullmatch("[0-9a-fA-F]{64}", checksum)
            if "://" in binary
            else not binary or (binary.startswith(("/", "~")) and os.path.isfile(os.path.expanduser(binary)))
        ),
        "a directory on the controller in evnode_restore_secrets": (
            not secrets or os.path.isdir(os.path.expanduser(secrets))
        ),
        "RPC addresses such as 10.0.0.9:7331 in evnode_restore_full_nodes": all(
            _HOST_AND_PORT.fullmatch(address) for address in run.settings.get("evnode_restore_full_nodes")
        ),
    }
    if missing := [text for text, is_met in requirements.items() if not is_met]:
        raise HaError(
            f"A restore needs {'; and '.join(missing)}. See docs/operate/backup.md#restore. Nothing was changed."
        )


def _refuse_incomplete_upgrade(run: Run, given: Mapping[str, t.Any]) -> None:
    """Raise HaError for an upgrade without any binary. Its AWX template passes the client's setting, also if empty."""
    setting = "evnode_execution_program"
    if setting in given and not any(map(run.settings.get, (setting, "evnode_program", "evnode_execution_chain_file"))):
        raise HaError(f"An upgrade needs a binary. Set evnode_program, {setting} or both. Nothing was changed.")


def _refuse_unbound_upgrade(run: Run) -> None:
    """Raise HaError for a binary without a checksum in an AWX workflow: a file can change after the approval."""
    for setting in ("evnode_program", "evnode_execution_program") if run.variable("awx_workflow_job_id") else ():
        if run.settings.get(setting) and not run.settings.get(f"{setting}_sha256"):
            raise HaError(
                f"In a workflow, {setting} needs {setting}_sha256, because the approval applies to that checksum. "
                "Launch the workflow again with both. Nothing was changed."
            )


def _refuse_unit_names(run: Run) -> None:
    """Raise HaError for a unit that cannot exist, such as one in the quotes of a word processor."""
    for setting in ("evnode_service", "evnode_execution_service"):
        for host in run.names:
            unit = str(run.settings.get(setting, host) or "")
            if not _UNIT.fullmatch(unit):
                raise HaError(
                    f"{setting} is {unit!r}, which is not a valid systemd unit name (letters, digits and :-_.@\\). "
                    "Write it with straight quotes or without quotes. Nothing was changed."
                )


def _refuse_unknown_members(run: Run) -> None:
    """Raise HaError for a setting that names a member which is not in the inventory."""
    for name in ("evnode_seed_from", "evnode_wiped"):
        member = str(run.settings.get(name) or "")
        if member and member not in run.names:
            raise HaError(
                f"{name} is {member!r}, which is not a member. Set it to one of {', '.join(run.names)}. "
                "Nothing was changed."
            )


def _refuse_incomplete_rpc_address(run: Run) -> None:
    """Raise HaError for load balancers without the RPC port, and for that port without the proxy."""
    if members := [name for name in run.balancers if name in run.names]:
        raise HaError(
            f"{members[0]} is in both evnode_members and evnode_load_balancers, so its failure would take the RPC "
            "address with it. Use a host that is not a member as the load balancer. Nothing was changed."
        )
    port = run.settings.get("evnode_rpc_port")
    if run.balancers and not port:
        raise HaError(
            "The load balancers send their clients to evnode_rpc_port, which is 0. Remove that setting, or the hosts "
            "in evnode_load_balancers. Nothing was changed."
        )
    if port and not run.settings.get("evnode_client_proxy"):
        needs = "the group evnode_load_balancers" if run.balancers else "evnode_rpc_port"
        raise HaError(
            f"The client proxy is turned off, but {needs} needs it. Remove that, or 'evnode_client_proxy: false'. "
            "Nothing was changed."
        )
    for name in run.balancers:
        run.settings.get("evnode_load_balancer_port", name)


def _refuse_old_ansible() -> None:
    """Raise HaError for a version that the collection does not support; Ansible only warns of it."""
    supported = yaml_load((_COLLECTION / "meta" / "runtime.yml").read_text("utf-8"))["requires_ansible"]
    found, minimum = ([int(number) for number in re.findall(r"\d+", text)[:2]] for text in (ANSIBLE, supported))
    if found < minimum and C.COLLECTIONS_ON_ANSIBLE_VERSION_MISMATCH != "ignore":
        raise HaError(
            f"Migrations are tested with ansible-core {supported}, but this is {ANSIBLE}. Install the version from "
            "requirements.txt in a virtual environment, as shown in the README. Nothing was changed. Status, "
            "rollback and the other actions are not refused."
        )


def _refuse_unknown_tags(tags: set[str]) -> None:
    """Raise HaError for a tag that the playbook of this run does not have, and suggest a similar one."""
    if not tags:
        return
    only_own_plays, playbook_tags = _playbook_tags()
    for tag in sorted(tags - playbook_tags):
        similar = difflib.get_close_matches(tag, sorted(_TAGS | playbook_tags), n=1, cutoff=_MIN_SIMILARITY)
        # A playbook of the user may include tasks with further tags at run time, so only likely misspellings are
        # refused.
        if similar or only_own_plays:
            hint = f"Did you mean {similar[0]}?" if similar else f"Valid tags: {', '.join(sorted(_TAGS))}."
            raise HaError(f"There is no tag {tag}. {hint} Nothing was changed.")


def _playbook_tags() -> tuple[bool, set[str]]:
    """Return whether all plays of this run are the collection's own, and the tags that its playbooks have."""
    loader = DataLoader()
    only_own_plays = True
    tags: set[str] = set()
    for name in context.CLIARGS.get("args") or ():
        if not Path(name).is_file():
            continue  # a playbook of a collection, by its name
        try:
            plays = Playbook.load(name, VariableManager(loader=loader), loader).get_plays()
            tasks = [task for play in plays for block in play.compile() for task in block.get_tasks()]
        except AnsibleError:
            return False, tags
        only_own_plays = only_own_plays and all(
            _COLLECTION in Path(play.get_path()).resolve().parents for play in plays
        )
        tags.update(tag for item in (*plays, *tasks) for tag in item.tags)
    return only_own_plays, tags


def _refuse_unknown_settings(run: Run, given: Mapping[str, t.Any], tags: set[str]) -> None:
    """Raise HaError for an unknown setting, because the run would apply the default of the one that was meant."""
    unknown = sorted(filter(None, map(describe_unknown_setting, map(str, given.keys() - PASSED_ON))))
    if unknown:
        raise HaError(f"Unknown setting passed with -e: {'; '.join(unknown)}. Correct the name. Nothing was changed.")
    if tags - _ACCEPT_UNKNOWN_SETTINGS and (unknown := run.settings.unknown):
        raise HaError(
            f"Unknown setting in the inventory: {'; '.join(unknown)}. Correct the name, or rename a variable of your "
            "own so that it does not begin with evnode_. Nothing was changed."
        )


def _refuse_wrong_types(run: Run) -> None:
    problems: dict[str, list[str]] = {}
    settings = [setting for setting in specs() if not run.settings.uses_facts(setting)]
    for name in run.names:
        for setting in settings:
            try:
                run.settings.get(setting, name)
            except SettingError as exc:
                problems.setdefault(exc.message, []).append(name)
    if problems:
        named = " ".join(f"{', '.join(hosts)}: {problem}" for problem, hosts in problems.items())
        raise HaError(f"{named} Nothing was changed.")
