# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Links, references and commands in the manual point to things that exist."""

from __future__ import annotations

import importlib
import re
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from ansible_collections.evnode.sequencer_ha.plugins.modules import sequencer_info
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.request import STAGES
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.specs import specs
from lab.releases import RELEASES
from lab.testkit.manual import make_anchor

CHECKOUT = Path(__file__).parents[3]
DOCS = CHECKOUT / "docs"
PATTERNS = ("*.md", "awx/*.md", "docs/**/*.md", "lab/**/*.md", "roles/*/*.md")
PAGES = sorted(page for pattern in PATTERNS for page in CHECKOUT.glob(pattern))
TEXTS = {page: page.read_text(encoding="utf-8") for page in PAGES}
MANUAL = "\n".join(text for page, text in TEXTS.items() if CHECKOUT / "lab" not in page.parents)


def anchors(page: Path) -> set[str]:
    """Return the anchors of a page's headings and table rows."""
    text = re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL)
    headings = re.findall(r"^#+ (.+)$", text, re.MULTILINE)
    rows = re.findall(r'<a id="([^"]+)"></a>', text)
    return {make_anchor(heading) for heading in headings} | set(rows)


def resolves(link: str, page: Path) -> bool:
    """Return whether the file and the anchor of a relative link on this page exist."""
    path, _hash, anchor = link.partition("#")
    target = page.parent / path if path else page
    return target.exists() and (not anchor or anchor in anchors(target))


def links(page: Path) -> list[str]:
    return [link for link in re.findall(r"\]\(([^)\s]+)\)", TEXTS[page]) if "://" not in link]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(CHECKOUT)))
def test_links_resolve(page: Path) -> None:
    assert [link for link in links(page) if not resolves(link, page)] == []


def test_links_resolve_in_the_installed_collection() -> None:
    ignored = yaml.safe_load((CHECKOUT / "galaxy.yml").read_text(encoding="utf-8"))["build_ignore"]

    def is_shipped(path: Path) -> bool:
        top = Path(path.resolve().relative_to(CHECKOUT.resolve()).parts[0])
        return not any(top.match(pattern) for pattern in ignored)

    files = {(page, link.partition("#")[0]) for page in filter(is_shipped, PAGES) for link in links(page)}
    assert {(page.name, file) for page, file in files if file and not is_shipped(page.parent / file)} == set()


def test_the_data_formats_list_every_released_commit() -> None:
    section = TEXTS[CHECKOUT / "ARCHITECTURE.md"].partition("### Data formats")[2].partition("\n#")[0]
    listed = re.findall(r"^\| `(\w+)` \|", section, re.MULTILINE)
    assert tuple(listed) == RELEASES


def test_index_links_to_every_page() -> None:
    index = DOCS / "README.md"
    linked = {DOCS / link.partition("#")[0] for link in links(index)}
    assert set(DOCS.rglob("*.md")) - linked == {index}


def test_readme_quotes_its_results_from_the_measurements() -> None:
    section = TEXTS[CHECKOUT / "README.md"].partition("## Measured results")[2].partition("\n## ")[0]
    figure = re.compile(r"\d+(?:[.,]\d+)*(?: m?s\b)?")
    quoted = set(figure.findall(section))
    assert quoted and quoted <= set(figure.findall(TEXTS[DOCS / "reference" / "measurements.md"]))


def test_published_references_still_resolve() -> None:
    lines = Path(__file__).with_name("anchors.txt").read_text(encoding="utf-8").splitlines()
    references = [line for line in lines if not line.startswith("#")]
    assert references
    assert [reference for reference in references if not resolves(reference, CHECKOUT / "README.md")] == []


def test_references_that_are_built_from_a_constant_resolve() -> None:
    references = set()
    for path in (CHECKOUT / "plugins").rglob("*.py"):
        for constant, anchor in re.findall(r"\{([A-Z_]+)\}(#[\w-]+)", path.read_text(encoding="utf-8")):
            name = ".".join(path.relative_to(CHECKOUT).with_suffix("").parts)
            module = importlib.import_module(f"ansible_collections.evnode.sequencer_ha.{name}")
            references.add(getattr(module, constant) + anchor)
    assert references
    assert [reference for reference in references if not resolves(reference, CHECKOUT / "README.md")] == []


def test_references_in_code_and_configuration_resolve() -> None:
    references = {
        (str(path.relative_to(CHECKOUT)), reference)
        for directory in ("plugins", "roles", "playbooks", "monitoring", "inventory.example", "awx", "docs/docsite")
        for path in (CHECKOUT / directory).rglob("*")
        if path.suffix in (".py", ".yml", ".json", ".cfg", ".j2")
        for reference in re.findall(r"\bdocs/[\w/-]+\.md(?:#[\w-]+)?", path.read_text(encoding="utf-8"))
    }
    assert references
    assert sorted(item for item in references if not resolves(item[1], CHECKOUT / "README.md")) == []


def test_the_files_that_the_architecture_page_names_exist() -> None:
    paths = re.findall(r"`((?:_\w+|roles|playbooks)/[\w/.]+)`", TEXTS[CHECKOUT / "ARCHITECTURE.md"])
    roots = (CHECKOUT, CHECKOUT / "plugins" / "module_utils", CHECKOUT / "plugins" / "plugin_utils")
    assert "_handover/host.py" in paths
    assert [path for path in paths if not any((root / path).exists() for root in roots)] == []


def test_make_targets_exist() -> None:
    targets = set(re.findall(r"^([a-z][\w-]*):", (CHECKOUT / "Makefile").read_text(encoding="utf-8"), re.MULTILINE))
    named = {name for text in TEXTS.values() for name in re.findall(r"(?:`|^ *)make ([a-z-]+)", text, re.MULTILINE)}
    assert named <= targets


def test_commands_use_existing_playbooks_tags_and_settings() -> None:
    commands = re.findall(r"ansible-playbook ([^`#\n]+)", MANUAL)
    assert len(commands) > 8
    playbooks = {path.stem for path in (CHECKOUT / "playbooks").glob("*.yml")} | {"<playbook>"}
    commands.remove("awx/load.yml -e @awx/site.yml")  # contacts no member
    for command in commands:
        # Only the fully qualified name works both in a clone and with the installed collection.
        playbook = re.match(r"evnode\.sequencer_ha\.(\S+) -i inventory", command)
        assert playbook and playbook[1] in playbooks, command
        tags = {tag for group in re.findall(r"--(?:skip-)?tags ([\w,]+)", command) for tag in group.split(",")}
        assert tags <= STAGES | {"prepare"}, command  # an action is written as its playbook
        assert set(re.findall(r"-e (\w+)=", command)) <= specs().keys(), command


def test_qualified_playbook_runs_in_a_clone_and_an_action_replaces_the_last_play() -> None:
    binary = Path(sys.executable).parent / "ansible-playbook"

    def last_play(*options: str) -> str:
        argv = [str(binary), "-i", "inventory.example", "evnode.sequencer_ha.migrate", "--list-tasks", *options]
        shown = subprocess.run(argv, cwd=CHECKOUT, capture_output=True, text=True, timeout=600, check=False)
        assert shown.returncode == 0, shown.stderr
        return shown.stdout.split("play #")[-2].splitlines()[0].partition(": ")[2]  # before the health check

    assert last_play("--tags", "rollback") != last_play()


def test_every_key_of_evnode_overrides_is_listed() -> None:
    keys = yaml.safe_load(sequencer_info.DOCUMENTATION)["options"]["overrides"]["suboptions"]
    section = TEXTS[DOCS / "reference" / "settings.md"].partition("## evnode_overrides")[2]
    assert sorted(re.findall(r"^\| `(\w+)` \|", section, re.MULTILINE)) == sorted(keys)
