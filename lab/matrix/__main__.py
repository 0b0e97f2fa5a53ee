# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.matrix`: plant each fault of faults.yml alone, run preflight, and compare what it says.

With LAB_EXECUTION they are those of clients.yml, on an EVM chain.
"""

from __future__ import annotations

import argparse
import shutil
import statistics
import sys
import time
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from lab import chain, execution, fleet, machine
from lab.errors import LabError
from lab.layout import render
from lab.settings import CHECKOUT, Host, Settings, from_environment
from lab.shell import end_on_sigterm
from lab.trial.disk import Untouched
from lab.trial.play import Controller, Outcome

FOLDER = CHECKOUT / "build" / "matrix"
FAULTS = Path(__file__).with_name("faults.yml")
CLIENTS = Path(__file__).with_name("clients.yml")
SAVED = "matrix"

# What preflight says of the machine that the lab runs on.
_LOAD = {"slow-tasks", "jitter"}

Said = tuple[str, str, str]


class Fault(NamedTuple):
    """`finds`: pairs of patterns, verdict and member; the rest as in faults.yml."""

    name: str
    on: str
    does: str
    everywhere: str
    settings: Mapping[str, Any]
    groups: Mapping[str, Sequence[str]]
    vars: Mapping[str, Mapping[str, Any]]
    arguments: Sequence[str]
    finds: Sequence[tuple[str, str]]

    @property
    def on_hosts(self) -> bool:
        """Whether a host is changed by it."""
        return bool(self.does or self.everywhere or self.settings)


def faults(text: str) -> list[Fault]:
    """The faults of a document."""
    found = []
    for entry in yaml.safe_load(text):
        known = {"fault", "on", "does", "everywhere", "settings", "groups", "vars", "arguments", "finds"}
        if not {"fault", "finds"} <= set(entry) <= known:
            raise LabError(f"a fault has fault, finds and some of {', '.join(sorted(known))}; found {sorted(entry)}")
        finds = [
            (verdict, member)
            for verdict, members in entry["finds"].items()
            for member in (members if isinstance(members, list) else [members])
        ]
        found.append(
            Fault(
                entry["fault"],
                entry.get("on", "node-1"),
                entry.get("does", ""),
                entry.get("everywhere", ""),
                entry.get("settings", {}),
                entry.get("groups", {}),
                entry.get("vars", {}),
                entry.get("arguments", []),
                finds,
            )
        )
    return found


def differences(finds: Sequence[tuple[str, str]], said: Sequence[Said]) -> list[str]:
    """What was expected and not said, and what was said beyond that; ``said`` is verdict, severity and member."""
    loud = [(verdict, member) for verdict, severity, member in said if severity != "ok" and verdict not in _LOAD]
    words = [
        f"not said: {verdict} of {member}"
        for verdict, member in finds
        if not any(fnmatchcase(one, verdict) and fnmatchcase(other, member) for one, other in loud)
    ]
    return words + [
        f"said beyond: {one} of {other}"
        for one, other in loud
        if not any(fnmatchcase(one, verdict) and fnmatchcase(other, member) for verdict, member in finds)
    ]


def inventory(lab: Settings, planted: Sequence[Fault], placeholders: dict[str, str]) -> dict[str, Any]:
    """The lab's inventory with the faults in it; `placeholders`: what they stand for."""
    changed = fleet.inventory(lab)
    groups = changed["all"]["children"]["evnode_members"]["children"]
    hosts = {name: values for group in groups.values() for name, values in group["hosts"].items()}
    for fault in planted:
        for name, values in fault.vars.items():
            filled = {
                key: render(value, placeholders) if isinstance(value, str) else value for key, value in values.items()
            }
            hosts[name] = {**hosts[name], **filled}
    members = {name: names for fault in planted for name, names in fault.groups.items()}
    for group, content in groups.items():
        content["hosts"] = {name: hosts[name] for name in members.get(group, list(content["hosts"]))}
    return changed


def on_screen(verdict: Mapping[str, str], text: str) -> bool:
    """Whether a run has shown a verdict and its remedy, ignoring line breaks, quotes and case."""
    shown, *parts = (
        "".join(filter(str.isalnum, part)).casefold()
        for part in (text, f"{verdict['member']} [{verdict['id']}]", verdict["message"], verdict["remedy"])
    )
    return all(part and part in shown for part in parts)


class Matrix:
    """A lab with a chain, and preflight run on it for some faults after others."""

    def __init__(self, lab: Settings, folder: Path = FOLDER) -> None:
        self.lab = lab
        self.controller = Controller(lab, folder)
        self._changed: list[Host] = []

    def _names(self, host: Host) -> dict[str, str]:
        names = self.lab.layout.names(address=host.address, da_address=chain.da_address(self.lab))
        names["da_port"] = str(chain.DA_PORT)
        return {**names, **{one.name.replace("-", "_"): one.address for one in self.lab.hosts}}

    def begin(self) -> None:
        """A new chain, and its hosts kept to come back to."""
        with fleet.exclusive(self.lab):
            fleet.down(self.lab)
            chain.up(self.lab)
            # Of a chain with fewer blocks nobody can tell whether it keeps its block time.
            chain.wait_for_blocks(self.lab, self.lab.hosts[0], above=10)
            fleet.save(self.lab, SAVED)
        self._wait()

    def _wait(self) -> None:
        chain.wait_for_blocks(self.lab, self.lab.hosts[0], above=0)

    def mend(self) -> None:
        """Put all hosts back to how they were before the last faults."""
        if not self._changed:
            return
        for host in self._changed:
            # A host's network outlives the host.
            machine.execute(host, ["nft", "delete", "table", "inet", "planted"], check=False)
        chain.restore(self.lab, SAVED)
        self._changed = []
        self._wait()

    def _plant(self, fault: Fault) -> None:
        """Put a fault on its host."""
        host = self.lab.host(fault.on)
        self._changed += [host] if fault.on_hosts else []
        for one in self.lab.hosts if fault.everywhere else ():
            machine.execute(one, ["sh", "-euc", render(fault.everywhere, self._names(one))])
        names = self._names(host)
        if fault.settings:
            path = f"{self.lab.layout.home}/config/evnode.yaml"
            settings = {
                key: render(value, names) if isinstance(value, str) else value for key, value in fault.settings.items()
            }
            text = chain.edit_yaml(machine.execute(host, ["cat", path]).stdout, settings)
            # The file's time says nothing of this, so that what is said is said of the setting.
            keep = 'cp --preserve "$1" /run/kept && cat > "$1" && touch --reference=/run/kept "$1" && rm /run/kept'
            machine.execute(host, ["sh", "-c", keep, "keep", path], stdin=text)
        if fault.does:
            machine.execute(host, ["sh", "-euc", render(fault.does, names)])

    def run(self, *planted: Fault) -> tuple[list[str], float]:
        """What preflight said wrongly of the faults, and how long it took, in seconds."""
        self.mend()
        for fault in planted:
            self._plant(fault)
        names = self._names(self.lab.hosts[0])
        for old in self.controller.reports.iterdir():
            old.unlink()
        path = self.controller.folder / "inventory.yml"
        path.write_text(yaml.safe_dump(inventory(self.lab, planted, names)), encoding="utf-8")
        # A client writes of its own accord too.
        before = Untouched(self.lab, ignore=[f"{execution.HOME.lstrip('/')}/*"] if execution.wanted() else [])
        arguments = [render(argument, names) for fault in planted for argument in fault.arguments]
        log = planted[0].name.replace(" ", "-")
        outcome = self.controller.run(log, "--tags", "preflight", *arguments, inventory=path)
        finds = [find for fault in planted for find in fault.finds]
        return [*self._judge(finds, outcome), *before.changes()], outcome.seconds

    def _judge(self, finds: Sequence[tuple[str, str]], outcome: Outcome) -> list[str]:
        if not any(self.controller.reports.iterdir()):
            return [f"no report: {outcome.tail(12)}"]
        verdicts = self.controller.report()["verdicts"]
        words = differences(finds, [(found["id"], found["severity"], found["member"]) for found in verdicts])
        blocking = [found for found in verdicts if found["severity"] == "block"]
        words += [f"not on the screen: {found}" for found in blocking if not on_screen(found, outcome.text)]
        if bool(blocking) != (outcome.code != 0):
            words.append(f"exit code {outcome.code} with {len(blocking)} blocking verdicts")
        if outcome.count("changed"):
            words.append(f"changed={outcome.count('changed')}")
        return words


def main(argv: Sequence[str] | None = None) -> int:
    """Run all faults, or some; 0 when exactly what was expected was said of each."""
    parser = argparse.ArgumentParser(prog="python -m lab.matrix", description=__doc__)
    parser.add_argument("names", nargs="*", help="parts of the names of faults; all without any")
    chosen = parser.parse_args(argv)
    listed = CLIENTS if execution.wanted() else FAULTS
    wanted = [
        fault
        for fault in faults(listed.read_text(encoding="utf-8"))
        if not chosen.names or any(name in fault.name for name in chosen.names)
    ]
    if not wanted:
        raise LabError(f"no fault's name has {' or '.join(chosen.names)} in it; see {listed}")
    shutil.rmtree(FOLDER, ignore_errors=True)
    matrix = Matrix(from_environment())
    wrong, seconds = [], []
    begin = time.monotonic()
    end_on_sigterm()
    try:
        matrix.begin()
        for fault in wanted:
            words, took = matrix.run(fault)
            seconds.append(took)
            if words:
                wrong.append(fault.name)
            print(f"{fault.name:<58} {took:5.1f} s  {'; '.join(words) or 'ok'}", flush=True)
    finally:
        fleet.down(matrix.lab)
    print(
        f"\n{len(wanted) - len(wrong)} of {len(wanted)} faults judged exactly; preflight took "
        f"{statistics.median(seconds):.1f} s at the median, {max(seconds):.1f} s at most; "
        f"{time.monotonic() - begin:.0f} s in all"
    )
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
