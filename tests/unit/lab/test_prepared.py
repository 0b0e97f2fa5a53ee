# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The prepared Python of lab hosts saves work, and never runs other code than a task has brought."""

from __future__ import annotations

import base64
import io
import subprocess
import sys
import zipfile
from pathlib import Path

import ansible.release
import pytest

from tests.unit import playbook

PREPARED = playbook.CHECKOUT / "lab" / "prepared"
UTILS = "ansible_collections.evnode.sequencer_ha.plugins.module_utils"
# In a process of its own, because it takes Ansible out of sys.modules.
ASK = f"""
import sys, server
imports = server.Imports(sys.argv[1], sys.argv[2])
for path in sys.argv[3:]:
    imports.update()
    modules = imports.of(open(path, "rb").read())
    paths = modules.get("{UTILS}._system.paths")
    print(getattr(paths, "WHICH", "collection") if paths else "ansible" if modules else "nothing")
"""


@pytest.fixture(scope="module")
def sent(tmp_path_factory) -> bytes:
    """The program that Ansible sends to a host for a module of the collection."""
    folder = tmp_path_factory.mktemp("sent")
    python = folder / "python"
    python.write_text(f"#!/bin/sh\ncat > {folder}/program\necho '{{}}'\n")
    python.chmod(0o755)
    (folder / "hosts").write_text(f"host ansible_connection=local ansible_python_interpreter={python}\n")
    task = "evnode.sequencer_ha.peer_id_info: {node_key: /nowhere}"
    (folder / "play.yml").write_text(f"- {{hosts: all, gather_facts: false, tasks: [{{{task}}}]}}\n")
    done = playbook.run(folder, "play.yml")
    assert done.returncode == 0, done.stdout + done.stderr
    return (folder / "program").read_bytes()


def with_line(program: bytes, line: str) -> bytes:
    """The same program with one more line in a file of its archive."""
    encoded = max(program.split(b"'"), key=len)
    changed = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(base64.b64decode(encoded))) as old, zipfile.ZipFile(changed, "w") as new:
        for name in old.namelist():
            new.writestr(name, old.read(name) + (line.encode() if name.endswith("_system/paths.py") else b""))
    return program.replace(encoded, base64.b64encode(changed.getvalue()))


def imported_for(folder: Path, *programs: bytes) -> list[str]:
    """What one server has ready for each of these programs, in turn."""
    paths = [folder / f"program-{number}" for number in range(len(programs))]
    for path, program in zip(paths, programs, strict=True):
        path.write_bytes(program)
    argv = [sys.executable, "-B", "-c", ASK, folder, Path(ansible.__file__).parents[1], *paths]
    return subprocess.run(argv, cwd=PREPARED, stdout=subprocess.PIPE, text=True, check=True).stdout.split()


def test_a_task_gets_the_imports_of_its_own_archive_from_the_second_time_on(tmp_path, sent):
    other = with_line(sent, "WHICH = 'other'")
    ready = imported_for(tmp_path, sent, sent, other, other, sent)
    assert ready == ["ansible", "collection", "ansible", "other", "collection"]


def test_an_archive_that_cannot_be_imported_is_left_to_its_task(tmp_path, sent):
    broken = with_line(sent, "import missing")
    assert imported_for(tmp_path, broken, broken, sent, sent) == ["ansible", "ansible", "ansible", "collection"]


def test_another_ansible_core_brings_its_own_code(tmp_path, sent):
    other = sent.replace(ansible.release.__version__.encode(), b"2.0.0")
    assert imported_for(tmp_path, other) == ["nothing"]


RUN = """
import runpy, sys, kept_code
kept_code.FOLDER = sys.argv[1]
compile_source = kept_code._compile
kept_code._compile = lambda *arguments: print("compiled") or compile_source(*arguments)
runpy.run_path(sys.argv[2])
"""


def run_zip(kept: Path, path: Path, word: str) -> list[str]:
    """Run a zip file that prints a word and the file that its code names."""
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("__main__.py", f"print({word!r}, (lambda: 0).__code__.co_filename)")
    argv = [sys.executable, "-B", "-c", RUN, kept, path]
    return subprocess.run(argv, cwd=PREPARED, stdout=subprocess.PIPE, text=True, check=True).stdout.split()


def test_the_same_source_is_compiled_once_and_another_one_anew(tmp_path):
    one, two = tmp_path / "one.pyz", tmp_path / "two.pyz"
    assert run_zip(tmp_path, one, "old") == ["compiled", "old", f"{one}/__main__.py"]
    assert run_zip(tmp_path, two, "old") == ["old", f"{two}/__main__.py"]
    assert run_zip(tmp_path, one, "new") == ["compiled", "new", f"{one}/__main__.py"]


def test_code_that_was_cut_short_is_compiled_again(tmp_path):
    kept = tmp_path / "kept"
    kept.mkdir()
    run_zip(kept, tmp_path / "one.pyz", "word")
    (file,) = kept.iterdir()
    file.write_bytes(b"")
    assert run_zip(kept, tmp_path / "one.pyz", "word")[:2] == ["compiled", "word"]


def test_a_program_runs_where_nothing_can_be_kept(tmp_path):
    assert "word" in run_zip(tmp_path / "missing", tmp_path / "one.pyz", "word")
