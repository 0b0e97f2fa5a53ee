# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow a procedure of the manual: paste its commands, and compare their output with its samples.

A `console` block runs on the controller, unless its first line is a comment such as `# On every member`. A `text`
block that comes next is a sample of its output. Any other block is a file, or a part of one.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from lab import machine
from lab.settings import CHECKOUT, Host, Settings
from lab.testkit.playbook import Controller, Outcome

HOST_TIMEOUT_S = 600

_HEADING_OR_BLOCK = re.compile(
    r"^(?P<level>#+) (?P<title>[^\n]+)$|^ *```(?P<language>\w*)\n(?P<text>.*?)^ *```$", re.MULTILINE | re.DOTALL
)
_PLACE = re.compile(r"# On ([^\n,:]+)")
_EXAMPLE_ADDRESS = re.compile(r"\b10\.0\.0\.(\d)\b")
# What differs between two runs: hashes, peer IDs and numbers, which include those in addresses and host names.
_VARYING = re.compile(r"\b(?:0x)?[0-9a-fA-F]{8,}\b|\b12D3KooW\w+|\d+(?:[.,]\d+)*")


class Block(NamedTuple):
    language: str
    text: str


def make_anchor(title: str) -> str:
    return re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")


def read_blocks(reference: str, language: str | None = None) -> list[Block]:
    """Return the code blocks of a page, or of `page#section` up to the next heading of any level."""
    path, _hash, anchor = reference.partition("#")
    blocks = []
    is_inside = not anchor
    for match in _HEADING_OR_BLOCK.finditer((CHECKOUT / path).read_text(encoding="utf-8")):
        if match["level"]:
            is_inside = not anchor or make_anchor(match["title"]) == anchor
        elif is_inside and language in (None, match["language"]):
            blocks.append(Block(match["language"], textwrap.dedent(match["text"])))
    if not blocks:
        raise LookupError(f"{reference} has no code block")
    return blocks


def list_missing(sample: str, output: str) -> list[str]:
    """Return the parts of a sample that the output lacks. `...` stands for any text, and line breaks do not count."""
    found = _generalize(output)
    parts = (part.strip() for line in sample.splitlines() for part in line.split("..."))
    return [part for part in parts if _generalize(part) not in found]


def _generalize(text: str) -> str:
    return _VARYING.sub("0", " ".join(text.split()))


def use_lab_addresses(text: str, lab: Settings) -> str:
    """Replace the manual's 10.0.0.N with the address of node-N, and 10.0.0.0 with that of the lab's network."""
    addresses = [lab.hosts[0].address.rpartition(".")[0] + ".0", *(host.address for host in lab.hosts)]
    return _EXAMPLE_ADDRESS.sub(lambda match: addresses[int(match[1])], text)


class Procedure:
    """The code blocks of a section, in their order. Leaving the `with` block fails if one has not been used.

    `values` has what the reader fills in, such as a path. `places` has the hosts for each `# On ...` comment that is
    not a host's name.
    """

    def __init__(
        self,
        controller: Controller,
        reference: str,
        *,
        values: Mapping[str, str] | None = None,
        places: Mapping[str, Sequence[Host]] | None = None,
    ) -> None:
        self._controller = controller
        self._reference = reference
        self._blocks = read_blocks(reference)
        self.values = dict(values or {})
        self.places = {**{host.name: [host] for host in controller.lab.hosts}, **(places or {})}

    def __enter__(self) -> Procedure:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_details: object) -> None:
        assert kind or not self._blocks, f"{self._reference} has blocks that no test has used: {self._blocks}"

    def take(self, language: str) -> str:
        """Return the next block, with the values filled in."""
        assert self._blocks and self._blocks[0].language == language, f"{self._reference}: {self._blocks[:1]}"
        text = use_lab_addresses(self._blocks.pop(0).text, self._controller.lab)
        if not self.values:
            return text
        # In one pass, so that two values can be swapped.
        pattern = "|".join(map(re.escape, sorted(self.values, key=len, reverse=True)))
        return re.sub(pattern, lambda match: self.values[match[0]], text)

    def run(self, word: str, *, fails: bool = False) -> Outcome:
        """Run the next commands on the controller. They must contain `word`, which also names the log."""
        script = self._take_commands(word)
        assert not _PLACE.match(script), f"{self._reference}: not for the controller: {script}"
        outcome = self._controller.run_script(re.sub(r"\W+", "-", word).strip("-"), script)
        assert bool(outcome.code) == fails, outcome.tail()
        self.compare([outcome.text])
        return outcome

    def run_on_hosts(self, word: str, *, user: str = "root") -> list[str]:
        """Run the next commands on the hosts that their first line names, and return each host's output."""
        script = self._take_commands(word)
        place = _PLACE.match(script)
        assert place, f"{self._reference}: names no host: {script}"
        command = ["runuser", "--login", user, "--command", f"set -e\nexec 2>&1\n{script}"]
        outputs = [machine.execute(host, command, timeout=HOST_TIMEOUT_S).stdout for host in self.places[place[1]]]
        with (self._controller.directory / "hosts.log").open("a", encoding="utf-8") as log:
            log.writelines(f"{script}--- output\n{output}\n" for output in outputs)
        self.compare(outputs)
        return outputs

    def compare(self, outputs: Iterable[str]) -> None:
        """If the next block is a sample, require that each output contains it."""
        if not self._blocks or self._blocks[0].language != "text":
            return
        sample = self._blocks.pop(0).text
        for output in outputs:
            missing = list_missing(sample, output.replace(f"{self._controller.directory}/", ""))
            assert not missing, f"{self._reference} shows {missing}, but the output is: {output}"

    def _take_commands(self, word: str) -> str:
        script = self.take("console")
        assert word in script, f"{self._reference}: expected a command with {word!r}, found: {script}"
        return script
