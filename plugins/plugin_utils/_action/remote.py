# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run modules from action plugins: without arguments or results in a log or on a disk, and under the run lock."""

from __future__ import annotations

import contextlib
import gc
import json
import shlex
import typing as t
from collections.abc import Iterator, Mapping

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

from ...module_utils._system.errors import HaError
from ...module_utils._system.paths import lock_path
from .._config.dependencies import member_settings
from .._findings.typed_command import resolve_commands
from .._run.chain import Cluster
from .._run.connection_errors import NO_TEMPORARY_DIRECTORY, find_host_error
from .._run.registered import Result
from .._run.run import Run
from . import leases

_STATES_WITHOUT_LOCK = ("read", "inspected", "probed", "closed", "reopened")
"""These only read, or end what this run has started: the server of a copy, or a drain."""


@contextlib.contextmanager
def secrets_hidden(run: Run) -> Iterator[None]:
    """Turn errors of the collection into task failures, and mask texts from Ansible Vault in all errors."""
    try:
        yield
    except HaError as exc:
        raise AnsibleActionFail(run.settings.hide(exc.message)) from None
    except AnsibleConnectionFailure:
        raise
    except Exception as exc:
        shown = run.settings.hide(str(exc))
        if shown == str(exc):
            raise
        # Drop the cause: Ansible would print it unmasked.
        raise AnsibleActionFail(f"{type(exc).__name__}: {shown}") from None


@contextlib.contextmanager
def quiet(action: ActionBase) -> Iterator[None]:
    """Treat everything inside as ``no_log``, because connection plugins print the results of modules from -vvv on."""
    try:
        with _no_log(action, True):
            yield
    except AnsibleConnectionFailure:
        connect(action)  # ``no_log`` has censored the reason
        raise


def connect(action: ActionBase) -> None:
    """Run a command without secrets on the host, so that a connection error shows its reason.

    The first task of a run calls this before ``quiet``, which would wait for a dead host twice.
    """
    with _no_log(action, False):
        action._low_level_execute_command("true", sudoable=False)


def require_no_log(action: ActionBase) -> None:
    if not action._task.no_log:
        raise AnsibleActionFail("This task returns secrets, so it requires no_log: true. Add that to the task.")


@contextlib.contextmanager
def _no_log(action: ActionBase, no_log: bool) -> Iterator[None]:
    contexts = [action._play_context, getattr(action._connection, "_play_context", None)]
    before = [(context, context.no_log) for context in contexts if context is not None]
    task_before = action._task.no_log
    try:
        for context, _value in before:
            context.no_log = no_log
        action._task.no_log = no_log
        yield
    finally:
        for context, value in before:
            context.no_log = value
        action._task.no_log = task_before


def pipelining_problem(action: ActionBase) -> str:
    """Return why Ansible would write a module's arguments to disk, or an empty string."""
    if action._is_pipelining_enabled("new"):
        return ""
    connection = action._connection
    become = f" and become method {connection.become.name}" if connection.become else ""
    return (
        f"Pipelining is off for connection {connection.transport}{become}, so Ansible would write the chain's keys "
        "to temporary files. Use ssh and sudo, remove ansible_ssh_pipelining: false and ANSIBLE_KEEP_REMOTE_FILES if "
        "they are set, and run again. Nothing was sent."
    )


def send(
    action: ActionBase,
    *,
    module_args: Mapping[str, t.Any],
    task_vars: Mapping[str, t.Any] | None,
    module_name: str = "",
) -> dict[str, t.Any]:
    """Run a module of the collection, by default the task's own, on the task's host.

    If the run has lost its lock, a module that can change the host fails without being run.
    """
    name = (module_name or str(action._task.action)).rpartition(".")[2]
    is_change = not name.endswith("_info") and module_args.get("state") not in _STATES_WITHOUT_LOCK
    if is_change and name != "run_lock" and (failure := check_lock(action, task_vars or {})):
        return failure
    # Ansible parses all of a module's imports at its first call. A quarter of that time is garbage collection.
    gc.disable()
    try:
        result = dict(
            action._execute_module(
                module_name=f"evnode.sequencer_ha.{name}",
                module_args=dict(module_args),
                task_vars=dict(task_vars or {}),
            )
        )
    finally:
        gc.enable()
    if result.get("failed") and (cause := _find_start_error(action, result)):
        result["msg"] = f"Ansible cannot run a module there: {cause}"
    if isinstance(result.get("msg"), str):
        result["msg"] = resolve_commands(result["msg"])
    return result


def _find_start_error(action: ActionBase, result: Mapping[str, t.Any]) -> str | None:
    """Return why a module has returned no result. Ansible's own message only says that it could not parse one."""
    cause = find_host_error(f"{result.get('module_stderr', '')} {result.get('module_stdout', '')}")
    if cause != NO_TEMPORARY_DIRECTORY:
        return cause
    # Python does not say why it cannot write there.
    probe = action._low_level_execute_command("LC_ALL=C sh -c 'f=$(mktemp) && /bin/echo x >$f; rm -f $f'")
    reason = find_host_error(f"{probe['stderr']} {probe['stdout']}")
    return f"it cannot write to /tmp ({reason})" if reason else cause


def target_of(action: ActionBase, task_vars: Mapping[str, t.Any]) -> str:
    return str(action._task.delegate_to or task_vars.get("inventory_hostname"))


def check_lock(action: ActionBase, task_vars: Mapping[str, t.Any]) -> dict[str, t.Any] | None:
    """Return the result of a task that may not change its host, because the run has lost its lock on any member.

    The tasks of an automatic rollback or revert have the variable ``lock_may_be_lost``.
    """
    lease = leases.find_lock(target_of(action, task_vars))
    if not lease or action._task.check_mode or task_vars.get("lock_may_be_lost"):
        return None
    # The last renewal may be older than a take-over. This costs a tenth of a module.
    own_record = f'"controller": {json.dumps(lease.arguments["controller"]["id"])}'
    search = shlex.join(["grep", "-qF", own_record, lock_path(lease.arguments["unit"])])
    if action._low_level_execute_command(search, sudoable=False)["rc"]:
        answer = lease.renew(lambda _lease: send_renewal(action, lease, task_vars))
        if answer.get("failed") and not lease.is_lost:
            return {"failed": True, "msg": f"The run lock cannot be renewed: {answer.get('msg')}"}
    if problem := leases.find_problem(lease.run):
        return {"failed": True, "msg": problem, "is_lock_lost": True}
    return None


def send_renewal(action: ActionBase, lease: leases.Lease, task_vars: Mapping[str, t.Any]) -> dict[str, t.Any]:
    with _no_log(action, True):  # or the host would log each one
        return send(action, module_name="run_lock", module_args=lease.arguments, task_vars=task_vars)


def execute(
    action: ActionBase,
    *,
    module_args: Mapping[str, t.Any],
    task_vars: Mapping[str, t.Any] | None,
    module_name: str = "",
) -> dict[str, t.Any]:
    """Run a module, as ``send`` does, that may get or return secrets."""
    problem = pipelining_problem(action)
    if problem:
        raise AnsibleActionFail(problem)
    return send(action, module_args=module_args, task_vars=task_vars, module_name=module_name)


class ModuleUnderLock(ActionBase):
    """The action of a module that needs nothing from the controller but the check of the run lock."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        result.update(send(self, module_args=self._task.args, task_vars=task_vars))
        return result


class ModuleWithSecrets(ActionBase):
    """The action of a module that gets secrets from its task."""

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        module_args = {**self.defaults(task_vars or {}), **self._task.args}
        result.update(execute(self, module_args=module_args, task_vars=task_vars))
        return result

    def defaults(self, _task_vars: Mapping[str, t.Any]) -> dict[str, t.Any]:
        """Return options that the task need not name."""
        return {}


def call(
    action: ActionBase, module: str, arguments: Mapping[str, t.Any], task_vars: Mapping[str, t.Any]
) -> dict[str, t.Any]:
    """Run a module of the collection on the task's host. Raises AnsibleActionFail with the message of the module."""
    with quiet(action):
        answer = execute(action, module_name=module, module_args=arguments, task_vars=task_vars)
    if answer.get("failed"):
        # Pass on the message only, because the invocation in the result may hold secrets.
        raise AnsibleActionFail(str(answer.get("msg") or f"{module} failed without a message"))
    return answer


def member_options(run: Run, cluster: Cluster | None = None) -> dict[str, t.Any]:
    """Return what identifies the task's host as a member, by default of the cluster that discovery has described."""
    chain, own = run.chain, (run.results.get(Result.DISCOVERY_SELF, run.host) or {}).get("sequencer")
    # They are read from the running process, and the sequencer's may have been stopped.
    ports = {"client_ports": own["client_ports"]} if own and own.get("client_ports") else {}
    return {
        # A halt can end without the sequencer's host.
        "profile": {**(chain["sequencer"] or own or {}), **ports, **member_settings(run)},
        "cluster": cluster or chain["cluster"],
        "name": run.host,
        "run": chain["run"],
    }
