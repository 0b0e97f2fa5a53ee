# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The private interfaces of ansible-core that the plugins use still have the effects on which they rely.

Ansible may change them in any release. A probe uses them in real tasks, through the collection's code where it can.
"""

from __future__ import annotations

import ast
import inspect
import json
import os
import re
import sys
import typing as t
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.plugins.action import ActionBase
from ansible.plugins.callback.default import CallbackModule
from ansible.plugins.lookup import LookupBase

from tests.unit import playbook
from tests.unit.plugins.conftest import write_script

PLUGINS = playbook.CHECKOUT / "plugins"
COVERED = {"_is_pipelining_enabled"}  # by test_pipelining.py; ``covers`` adds the others
CONTROL = "\u202e"  # reverses the text that follows it, and YAML does not escape it

PROBE_ACTION = """
import contextlib, io, json, os, pathlib
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ..plugin_utils._action import leases, remote
from ..plugin_utils._run.results import HostVariables
from . import secret_rotation

class ActionModule(ActionBase):
    _requires_connection = False
    _supports_check_mode = False

    def run(self, tmp=None, task_vars=None):
        super().run(tmp, task_vars)
        if "result" in self._task.args:
            return dict(self._task.args["result"])
        self.variables, self.directory = task_vars, pathlib.Path(task_vars["playbook_dir"])
        found = getattr(self, self._task.args["probe"])()
        (self.directory / f"{self._task.name}.json").write_text(json.dumps(found))
        return {"found": found}

    def command(self):
        self._display.display("the display works")
        return self._low_level_execute_command("echo out; exit 3", sudoable=False)

    def quiet(self):
        # As from the second item of a loop on, for which Ansible reuses the connection.
        self._play_context = self._play_context.copy()
        self._low_level_execute_command("echo logged-$((1 + 1)) >&2; exit 1", sudoable=False)
        with remote.quiet(self):
            self._low_level_execute_command("echo secret-$((1 + 1)) >&2; exit 1", sudoable=False)

    def module(self):
        answer = remote.call(self, "probe", {"text": "the module's answer"}, self.variables)
        return {key: value for key, value in answer.items() if key not in ("invocation", "_ansible_no_log")}

    def vault(self):
        return secret_rotation.ActionModule._read_secret(self, self.directory / "vaulted").decode()

    def raw(self):
        return HostVariables(self.variables["hostvars"]).untemplated("node-1")["template"]

    def upload(self):
        shell = self._connection._shell
        upload = shell.join_path(shell.tmpdir or self._make_tmp_path(), "upload")
        self._transfer_file(str(self.directory / "password"), upload)
        content = pathlib.Path(upload).read_text()
        self._low_level_execute_command(shell.remove(upload), sudoable=False)
        return {"path": upload, "tmpdir": shell.tmpdir, "content": content, "is_left": os.path.exists(upload)}

    def tmpdir(self):
        inherited = self._make_tmp_path()
        self._connection._shell.tmpdir = None
        self.cleanup(force=True)
        return os.path.isdir(inherited)

    def persistent(self):
        return self._connection.socket_path

    def detached(self):
        if not (child := os.fork()):
            try:
                leases._detach()
                with contextlib.redirect_stdout(io.StringIO()) as shown:
                    Display().display("not queued")
                (self.directory / "shown").write_text(shown.getvalue())
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        return (self.directory / "shown").read_text()
"""
PROBE_MODULE = """
from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule({"text": {}})
module.exit_json(text=module.params["text"], is_unlogged=module.no_log)
"""
PERSISTENT_CONNECTION = """
from ansible.plugins.connection.local import Connection as Local, DOCUMENTATION
class Connection(Local):
    force_persistence = True
"""
PROBE = "evnode.sequencer_ha.probe"
PROBES = [
    *(
        {"name": name, PROBE: {"probe": name}}
        for name in ("command", "quiet", "module", "vault", "raw", "upload", "tmpdir", "detached")
    ),
    {"name": "persistent", PROBE: {"probe": "persistent"}, "connection": "evnode.sequencer_ha.persistent"},
    {"name": "check_mode", PROBE: {"probe": "raw"}, "check_mode": True},
    {PROBE: {"result": {"msg": "{{ 'CENSORED' | lower }}-text", "_ansible_no_log": True}}},
    {PROBE: {"result": {"failed": True, "msg": f"failure{CONTROL}", "exception": f"failure{CONTROL}"}}},
]
OUTPUTS = [
    {"ansible.builtin.debug": {"msg": f"message{CONTROL}"}},
    {PROBE: {"result": {"warnings": [f"warning{CONTROL}"]}}},
    {PROBE: {"result": {"changed": True, "diff": {"before": "", "after": f"difference{CONTROL}\n"}}}},
    {"ansible.builtin.set_stats": {"data": {"evnode_summary": "the summary"}}},
]


class Run(t.NamedTuple):
    directory: Path
    shown: str

    def found(self, probe: str) -> t.Any:
        path = self.directory / f"{probe}.json"
        assert path.exists(), f"the probe {probe} has failed:\n{self.shown}"
        return json.loads(path.read_text())


def run_tasks(directory: Path, tasks: list[dict[str, t.Any]], *arguments: str) -> Run:
    """Run tasks with the collection and the probe. Ansible's ssh plugin starts a local shell in place of ssh."""
    collection = directory / "collections/ansible_collections/evnode/sequencer_ha"
    probes = {
        "action/probe": PROBE_ACTION,
        "modules/probe": PROBE_MODULE,
        "connection/persistent": PERSISTENT_CONNECTION,
    }
    for name, source in probes.items():
        path = collection / "plugins" / f"{name}.py"
        path.parent.mkdir(parents=True)
        path.write_text(source)
    for name in ("callback", "module_utils", "plugin_utils", "action/secret_rotation.py"):
        (collection / "plugins" / name).symlink_to(PLUGINS / name)
    (collection / "roles").symlink_to(playbook.CHECKOUT / "roles")
    host = {
        "ansible_ssh_executable": str(write_script(directory / "ssh", 'for last; do :; done; exec sh -c "$last"')),
        "ansible_ssh_transfer_method": "piped",
        "ansible_ssh_args": "",
        "ansible_remote_tmp": str(directory / "remote"),
        "ansible_python_interpreter": sys.executable,
        "template": "{{ 1 + 1 }}",
    }
    (directory / "hosts").write_text(json.dumps({"all": {"hosts": {"node-1": host}}}))
    (directory / "password").write_text("password")
    (directory / "vaulted").write_bytes(VaultLib().encrypt("decrypted", VaultSecret(b"password")))
    play = {"name": "Probe", "hosts": "all", "gather_facts": False, "ignore_errors": True, "tasks": tasks}
    (directory / "play.yml").write_text(json.dumps([play]))
    done = playbook.run(
        directory, "play.yml", "--diff", "--vault-password-file=password", *arguments,
        ANSIBLE_COLLECTIONS_PATH=str(directory / "collections"), ANSIBLE_CALLBACKS_ENABLED="default",
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    return Run(directory, done.stdout + done.stderr)


@pytest.fixture(scope="module")
def verbose(tmp_path_factory: pytest.TempPathFactory) -> Run:
    return run_tasks(tmp_path_factory.mktemp("verbose"), PROBES + OUTPUTS, "-vvv")


@pytest.fixture(scope="module")
def by_stages(tmp_path_factory: pytest.TempPathFactory) -> Run:
    return run_tasks(tmp_path_factory.mktemp("stages"), OUTPUTS)


def covers(*names: str) -> Callable[[Callable[..., None]], Callable[..., None]]:
    """Declare the private names whose change makes a test fail."""
    COVERED.update(names)
    return lambda test: test


@covers("_task", "_display", "_low_level_execute_command")
def test_an_action_reads_its_task_prints_and_runs_a_command(verbose: Run) -> None:
    found = verbose.found("command")
    assert (found["rc"], found["stdout"].strip()) == (3, "out")
    assert "\nthe display works\n" in verbose.shown


@covers("_play_context", "_connection")
def test_quiet_keeps_the_output_of_a_host_out_of_the_ssh_log(verbose: Run) -> None:
    verbose.found("quiet")
    assert "logged-2" in verbose.shown and "secret-2" not in verbose.shown


@covers("_execute_module")
def test_a_module_that_is_called_quietly_does_not_log_its_arguments(verbose: Run) -> None:
    found = verbose.found("module")
    assert (found["text"], found["is_unlogged"]) == ("the module's answer", True)


@covers("_ansible_no_log")
def test_only_a_result_with_the_mark_of_no_log_is_censored(verbose: Run) -> None:
    assert "text: the module's answer" in verbose.shown and "censored-text" not in verbose.shown


@covers("_loader", "_vault")
def test_a_file_is_decrypted_with_the_password_of_the_run(verbose: Run) -> None:
    assert verbose.found("vault") == "decrypted"


def test_hostvars_has_the_templates_in_which_vaulted_values_are_searched(verbose: Run) -> None:
    """``raw_get`` is undocumented, and ``HostVariables`` would silently do without it."""
    assert verbose.found("raw") == "{{ 1 + 1 }}"


@covers("_shell", "_make_tmp_path", "_transfer_file")
def test_an_upload_is_in_a_directory_that_ends_with_the_task(verbose: Run) -> None:
    found = verbose.found("upload")
    assert (found["content"], found["is_left"]) == ("password", False)
    assert Path(found["path"]).parent == Path(found["tmpdir"]) and not os.path.exists(found["tmpdir"])


@covers("_shell")
def test_a_renewal_of_the_lock_can_leave_the_directory_of_its_task_alone(verbose: Run) -> None:
    assert verbose.found("tmpdir") is True


@covers("_final_q")
def test_a_detached_process_sends_nothing_to_the_queue_of_its_task(verbose: Run) -> None:
    assert verbose.found("detached") == "not queued\n"


@covers("_requires_connection")
def test_an_action_on_the_controller_starts_no_persistent_connection(verbose: Run) -> None:
    assert verbose.found("persistent") is None


@covers("_supports_check_mode")
def test_an_action_without_check_mode_does_not_run_in_it(verbose: Run) -> None:
    assert "TASK [check_mode]" in verbose.shown and not (verbose.directory / "check_mode.json").exists()


@covers("_dump_results", "_get_diff", "_handle_warnings", "_handle_exception")
@pytest.mark.parametrize("word", ["message", "difference", "warning", "failure"])
def test_the_default_callback_prints_through_the_methods_that_escape(verbose: Run, word: str) -> None:
    assert rf"{word}\u202e" in verbose.shown and f"{word}{CONTROL}" not in verbose.shown


@covers("_ansible_verbose_always", "_get_diff", "_handle_warnings")
@pytest.mark.parametrize("word", ["message", "difference", "warning"])
def test_the_output_by_stages_has_messages_diffs_and_warnings(by_stages: Run, word: str) -> None:
    assert rf"{word}\u202e" in by_stages.shown


@covers("_host", "_task", "_result")
def test_a_callback_reads_host_task_and_result(by_stages: Run) -> None:
    """These are private before ansible-core 2.19."""
    assert "Probe (changed: node-1)" in by_stages.shown and f"node-1, {PROBE}:" in by_stages.shown


def test_the_statistics_of_the_whole_run_are_under_their_key(by_stages: Run) -> None:
    assert by_stages.shown.count("\nthe summary\n") == 1


def is_private(name: str) -> bool:
    return name.startswith("_") and not name.endswith("__")


def list_defined(kind: ast.ClassDef) -> Iterator[str]:
    """Yield the methods and attributes that a class defines."""
    for node in kind.body:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node.name
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            yield from (name.id for name in ast.walk(node) if isinstance(name, ast.Name) and is_stored(name))
    yield from (node.attr for node in ast.walk(kind) if is_on_self(node) and is_stored(node))


def is_stored(node: ast.Name | ast.Attribute) -> bool:
    return isinstance(node.ctx, ast.Store)


def is_on_self(node: ast.AST) -> t.TypeGuard[ast.Attribute]:
    return isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name) and node.value.id == "self"


def list_foreign_names(tree: ast.Module, inherited: set[str]) -> Iterator[str]:
    """Yield the names that a file may take from Ansible. ``inherited``: those of Ansible's plugin classes."""
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef) and node.bases:
            defined = set(list_defined(node))
            yield from defined & inherited
            yield from {child.attr for child in ast.walk(node) if is_on_self(child)} - defined
        elif isinstance(node, ast.Attribute) and not is_on_self(node):
            yield node.attr
        elif isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("getattr", "hasattr", "setattr"):
            yield str(getattr(node.args[1], "value", ""))
        elif isinstance(node, ast.Constant) and str(node.value).startswith("_ansible_"):
            yield str(node.value)
        elif isinstance(node, ast.Import | ast.ImportFrom):
            for alias in node.names:
                parts = f"{getattr(node, 'module', '')}.{alias.name}".lstrip(".").split(".")
                yield from parts if parts[0] == "ansible" else ()


@pytest.mark.parametrize(
    "source",
    [
        "action._new()",
        "getattr(action, '_new', None)",
        "result.get('_ansible_new')",
        "from ansible._new import name",
        "import ansible.utils._new",
        "class A(Base):\n  def f(self): self._own = self._new",
        "class A(Base):\n  _own = _inherited = True",
    ],
)
def test_each_way_to_use_a_private_name_is_found(source: str) -> None:
    (name,) = filter(is_private, list_foreign_names(ast.parse(source), {"_inherited"}))
    assert name != "_own"


def test_every_private_name_in_the_plugins_has_a_test() -> None:
    bases = {base for kind in (ActionBase, CallbackModule, LookupBase) for base in kind.__mro__}
    sources = {inspect.getsource(sys.modules[base.__module__]) for base in bases if "ansible" in base.__module__}
    inherited = set(re.findall(r"(?:def |self\.|\n    )(_\w+)", "".join(sources)))
    found: set[str] = set()
    for path in PLUGINS.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        if "module_utils" not in path.relative_to(PLUGINS).parts or re.search(r"(from|import) ansible", source):
            found.update(filter(is_private, list_foreign_names(ast.parse(source), inherited)))
    found -= {"_asdict", "_exit", "_fields", "_make", "_replace"}  # of the standard library
    assert found - COVERED == set(), "add a test of what the plugins rely on to this file, with @covers"
    assert COVERED - found == set(), "the plugins no longer use this, so remove its test"
