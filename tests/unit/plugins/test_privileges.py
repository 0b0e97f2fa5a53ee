# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Code that can use root's privileges on a path exists only in the places listed in ``privileged_code.txt``.

The type checker keeps unchecked paths out of ``_system/files.py``. These tests list the ways around it. Before you add
a line to that file, read "Use a path as root" in ``CONTRIBUTING.md``.
"""

from __future__ import annotations

import ast
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest

PLUGINS = Path(__file__).parents[3] / "plugins"
HOST_CODE = sorted([*PLUGINS.glob("module_utils/*/*.py"), *PLUGINS.glob("modules/*.py")])
# These implement the checks and the operations that the other files have to use.
PRIMITIVES = ("_system/as_account.py", "_system/files.py", "_system/process.py", "_system/trusted_path.py")
_DIRECT = re.compile(
    r"open|io\.open|tarfile\.open|(?:subprocess|tempfile)\.\w+|shutil\.(?!which|disk_usage)\w+"
    r"|os\.(?:open|rename\w*|replace|remove\w*|unlink|rmdir|mk\w+|makedirs|l?chown|l?chmod|symlink|link|truncate|utime"
    r"|setxattr|chroot|system|popen|exec\w+|spawn\w+|posix_spawn\w*)"
)
_PATHLIB = {
    "open",
    "read_text",
    "read_bytes",
    "write_text",
    "write_bytes",
    "unlink",
    "mkdir",
    "touch",
    "symlink_to",
    "chmod",
}
# These decide that root may use a path, or act on a path of any origin.
_GRANTS = {"require_trusted", "from_unit", "with_rights_for", "rights_for", "rights_in", "chown_tree", "run_bounded"}
# These take names of units, addresses or rules from their callers, and no paths.
_TOOLS_WITHOUT_PATHS = {"busctl", "ip", "journalctl", "nft", "ss", "systemctl"}
_FILE_FUNCTIONS = set(
    re.findall(r"^def ([a-z]\w+)", (PLUGINS / "module_utils/_system/files.py").read_text("utf-8"), re.M)
)
_TYPES = {"TrustedPath", "ConfiguredBinary", "OwnData"}


def name_of(path: Path) -> str:
    return f"{path.parent.name}/{path.name}"


def _privileged_call(call: ast.Call) -> str | None:
    name = ast.unparse(call.func)
    receiver, _dot, last = name.rpartition(".")
    first = call.args[0] if call.args else None
    if _DIRECT.fullmatch(name):
        return name
    if last in _PATHLIB and receiver and not receiver.endswith("files") and not (last == "unlink" and not call.args):
        return f"Path.{last}"
    if last in _TYPES and not isinstance(first, ast.Constant):
        return last
    if last == "cast" and first and any(type_ in ast.unparse(first) for type_ in _TYPES):
        return "cast"
    if last == "Account" and first and ast.unparse(first) in ("0", "os.geteuid()"):
        return "Account(root)"
    if last == "account" and first and ast.unparse(first) in ("None", "'root'", "'0'"):
        return "Account(root)"
    # The mypy plugin does not see the arguments of a partial call.
    if last == "partial" and len(call.args) > 1 and ast.unparse(call.args[0]).removeprefix("files.") in _FILE_FUNCTIONS:
        return "partial"
    text = ast.unparse(call)
    if last in _FILE_FUNCTIONS and re.search(r"(guard|runtime)_directory\(", text) and "follow_link=False" not in text:
        return "runtime_directory"
    is_command = last in ("run", "_run", "run_as", "run_as_user") and receiver != "asyncio"
    return _command_use(call) if is_command and first else None


def _command_use(call: ast.Call) -> str | None:
    """A Runner executes as root. A UserRunner has the user as its second argument."""
    if len(call.args) > 1:
        return "run_as"
    words = call.args[0].elts if isinstance(call.args[0], ast.List) else call.args
    constants = [word.value if isinstance(word, ast.Constant) else None for word in words]
    return None if None not in constants or constants[0] in _TOOLS_WITHOUT_PATHS else "run"


def _annotated_paths(top: ast.AST) -> Iterator[ast.AnnAssign]:
    """mypy accepts a value of type Any for an annotated variable."""
    for node in ast.walk(top):
        if isinstance(node, ast.AnnAssign) and any(type_ in ast.unparse(node.annotation) for type_ in _TYPES):
            value = ast.unparse(node.value) if node.value else "None"
            if not re.fullmatch(r"None|\[\]|\{\}|\(\)|(\w+\.)?[A-Z_]+|TrustedPath\(.*", value):
                yield node


def privileged_uses(source: str) -> Iterator[tuple[str, str]]:
    """Yield each top-level function or class with what it uses."""
    lines = source.split("\n")
    for top in ast.parse(source).body:
        scope = getattr(top, "name", "<module>")
        if "type: ignore[unchecked-path" in "".join(lines[top.lineno - 1 : top.end_lineno]):
            yield scope, "unchecked-path"
        yield from ((scope, "annotation") for _node in _annotated_paths(top))
        for node in ast.walk(top):
            if isinstance(node, ast.Call) and (use := _privileged_call(node)):
                yield scope, use
            elif isinstance(node, (ast.Name, ast.Attribute)) and isinstance(node.ctx, ast.Load):
                name = node.id if isinstance(node, ast.Name) else node.attr
                if name in _GRANTS:
                    yield scope, name
            elif isinstance(node, ast.ImportFrom) and node.module in ("os", "shutil", "subprocess", "tempfile"):
                yield scope, f"from {node.module} import"
            if isinstance(node, ast.Call) and ast.unparse(node.func).endswith("with_client_rights_for"):
                yield scope, "with_client_rights_for"


def find_privileged_code() -> set[str]:
    """Return ``file scope: uses`` for host code, and for the callers of the module that takes any path."""
    found: dict[str, Counter[str]] = {}
    for path in HOST_CODE:
        for scope, use in () if name_of(path) in PRIMITIVES else privileged_uses(path.read_text(encoding="utf-8")):
            found.setdefault(f"{name_of(path)} {scope}", Counter())[use] += 1
    for pattern in ("plugins/action/*.py", "plugins/plugin_utils/**/*.py", "roles/**/*.yml", "playbooks/**/*.yml"):
        for path in PLUGINS.parent.glob(pattern):
            if calls := re.findall(r'"secret_files"|sequencer_ha\.secret_files\b', path.read_text(encoding="utf-8")):
                found[f"{path.relative_to(PLUGINS.parent)} <file>"] = Counter(secret_files=len(calls))
    return {
        f"{place}: " + ", ".join(use if count == 1 else f"{use} x{count}" for use, count in sorted(uses.items()))
        for place, uses in found.items()
    }


def read_reasons() -> dict[str, str]:
    lines = Path(__file__).with_name("privileged_code.txt").read_text(encoding="utf-8").splitlines()
    return dict(line.partition("  # ")[::2] for line in lines if line and not line.startswith("#"))


def test_every_entry_states_its_reason() -> None:
    assert [entry for entry, reason in read_reasons().items() if not reason.strip()] == []


def test_privileged_code_is_listed() -> None:
    listed = set(read_reasons())
    found = find_privileged_code()
    assert sorted(found - listed) == [], "use _system/files.py and with_account(), or review the code and list it"
    assert sorted(listed - found) == [], "remove these lines"


@pytest.mark.parametrize(
    "statement",
    ["open(p)", "os.chown(p, 1, 1)", "shutil.copy(p, q)", "subprocess.run([p])", "run([p, 'version'])",
     "Path(p).read_text()", "TrustedPath(p)", "t.cast('TrustedPath', p)", "map(require_trusted, p)",
     "with_client_rights_for(p, a, w)", "run(argv)", "run(['tar', '-C', p])", "run_as([p], user, home='/')",
     "read_file(account(None, None), p)", "own: TrustedPath = profile['home']", "Path(p).open('w')",
     "functools.partial(files.read_bytes, p)", "files.read_bytes(join(guard_directory(u), 'x'))",
     "with_account(Account(0, 0), p, w)", "f(p)  # type: ignore[unchecked-path]", "from os import chown"],
)  # fmt: skip
def test_each_way_around_the_type_is_found(statement: str) -> None:
    assert list(privileged_uses(f"def example():\n    {statement}\n"))


@pytest.mark.parametrize(
    ("pattern", "owner"),
    [
        (r"""[}/]/status["']|join\(.*["']status["']\)|["'](?:Uid|Gid|Groups):?["']|\^Uid:""", "_system/procfs.py"),
        (r"\(deleted\)|read_link\(.*\bexe\b|=.*readlink\(.*\bexe\b", "_system/procfs.py"),
    ],
    ids=["status", "executable"],
)
def test_facts_of_a_process_have_one_reader(pattern: str, owner: str) -> None:
    assert [name_of(path) for path in HOST_CODE if re.search(pattern, path.read_text(encoding="utf-8"))] == [owner]


def test_the_status_of_a_process_is_split_at_newlines_only() -> None:
    """``splitlines`` also splits at characters that a process can put into its name."""
    source = (PLUGINS / "module_utils/_system/procfs.py").read_text(encoding="utf-8")
    assert "splitlines" not in source
