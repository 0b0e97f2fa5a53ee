# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`python -m lab.matrix`: plant each fault of faults.yml on its own, run preflight, and compare its results.

With LAB_EXECUTION, the faults of clients.yml are planted on an EVM chain instead.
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
from lab.shell import exit_on_sigterm
from lab.testkit.disk import Baseline
from lab.testkit.playbook import Controller, Outcome

OUTPUT_DIR = CHECKOUT / "build" / "matrix"
FAULTS = Path(__file__).with_name("faults.yml")
CLIENTS = Path(__file__).with_name("clients.yml")
SNAPSHOT = "matrix"

# Checks that depend on the load of the lab machine.
_LOAD_CHECKS = {"slow-tasks", "jitter", "long-way"}

Finding = tuple[str, str, str]


class Fault(NamedTuple):
    """`finds` has pairs of patterns for check ID and member. The other fields are as in faults.yml."""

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
        """Whether the fault changes a host."""
        return bool(self.does or self.everywhere or self.settings)


def faults(text: str) -> list[Fault]:
    """Parse the faults of a YAML document."""
    found = []
    for entry in yaml.safe_load(text):
        known = {"fault", "on", "does", "everywhere", "settings", "groups", "vars", "arguments", "finds"}
        if not {"fault", "finds"} <= set(entry) <= known:
            raise LabError(f"a fault has fault, finds and some of {', '.join(sorted(known))}; found {sorted(entry)}")
        finds = [
            (check, member)
            for check, members in entry["finds"].items()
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


def differences(finds: Sequence[tuple[str, str]], reported: Sequence[Finding]) -> list[str]:
    """Describe the missing and the unexpected results. ``reported`` has tuples of check ID, severity and member."""
    failed = [(check, member) for check, severity, member in reported if severity != "ok" and check not in _LOAD_CHECKS]
    problems = [
        f"not said: {check} of {member}"
        for check, member in finds
        if not any(fnmatchcase(one, check) and fnmatchcase(other, member) for one, other in failed)
    ]
    return problems + [
        f"said beyond: {one} of {other}"
        for one, other in failed
        if not any(fnmatchcase(one, check) and fnmatchcase(other, member) for check, member in finds)
    ]


def inventory(lab: Settings, planted: Sequence[Fault], placeholders: dict[str, str]) -> dict[str, Any]:
    """Return the lab's inventory with the faults applied. `placeholders` has the values for their `@name@` strings."""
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


def on_screen(check: Mapping[str, str], text: str) -> bool:
    """Return whether a run has printed a check result and its remedy, ignoring line breaks, quotes and case."""
    shown, *parts = (
        "".join(filter(str.isalnum, part)).casefold()
        for part in (text, f"{check['member']} [{check['id']}]", check["message"], check["remedy"])
    )
    return all(part and part in shown for part in parts)


class Matrix:
    """A lab with a chain, in which faults are planted and preflight is run repeatedly."""

    def __init__(self, lab: Settings, directory: Path = OUTPUT_DIR) -> None:
        self.lab = lab
        self.controller = Controller(lab, directory)
        self._changed: list[Host] = []

    def _names(self, host: Host) -> dict[str, str]:
        names = self.lab.layout.names(address=host.address, da_address=chain.da_address(self.lab))
        names["da_port"] = str(chain.DA_PORT)
        addresses = {one.name.replace("-", "_"): one.address for one in self.lab.hosts}
        return {**names, **addresses, "ipv6": self.lab.hosts[2].address6}

    def set_up(self) -> None:
        """Create a new chain, and snapshot its hosts."""
        with fleet.exclusive(self.lab):
            fleet.down(self.lab)
            chain.up(self.lab)
            # Preflight needs this many blocks to tell whether the chain keeps its block time.
            chain.wait_for_blocks(self.lab, self.lab.hosts[0], above=10)
            fleet.save(self.lab, SNAPSHOT)
        self._wait()

    def _wait(self) -> None:
        chain.wait_for_blocks(self.lab, self.lab.hosts[0], above=0)

    def restore(self) -> None:
        """Restore all hosts to their state before the last faults."""
        if not self._changed:
            return
        for host in self._changed:
            # A host's network namespace outlives the host.
            machine.execute(host, ["nft", "delete", "table", "inet", "planted"], check=False)
        chain.restore(self.lab, SNAPSHOT)
        self._changed = []
        self._wait()

    def _plant(self, fault: Fault) -> None:
        """Plant a fault on its host."""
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
            # Keep the file's mtime, so that preflight reports the setting and not a modified file.
            keep = 'cp --preserve "$1" /run/kept && cat > "$1" && touch --reference=/run/kept "$1" && rm /run/kept'
            machine.execute(host, ["sh", "-c", keep, "keep", path], stdin=text)
        if fault.does:
            machine.execute(host, ["sh", "-euc", render(fault.does, names)])

    def run(self, *planted: Fault) -> tuple[list[str], float]:
        """Plant the faults and run preflight. Return the mismatches, and its duration in seconds."""
        self.restore()
        for fault in planted:
            self._plant(fault)
        names = self._names(self.lab.hosts[0])
        for old in self.controller.reports.iterdir():
            old.unlink()
        path = self.controller.directory / "inventory.yml"
        path.write_text(yaml.safe_dump(inventory(self.lab, planted, names)), encoding="utf-8")
        # An execution client also writes by itself.
        before = Baseline(self.lab, ignore=[f"{execution.HOME.lstrip('/')}/*"] if execution.is_enabled() else [])
        arguments = [render(argument, names) for fault in planted for argument in fault.arguments]
        log = planted[0].name.replace(" ", "-")
        outcome = self.controller.run(log, "--tags", "preflight", *arguments, inventory=path)
        finds = [find for fault in planted for find in fault.finds]
        return [*self._check_report(finds, outcome), *before.changes()], outcome.seconds

    def _check_report(self, finds: Sequence[tuple[str, str]], outcome: Outcome) -> list[str]:
        if not any(self.controller.reports.iterdir()):
            return [f"no report: {outcome.tail(12)}"]
        checks = self.controller.report()["verdicts"]
        problems = differences(finds, [(found["id"], found["severity"], found["member"]) for found in checks])
        blocking = [found for found in checks if found["severity"] == "block"]
        problems += [f"not on the screen: {found}" for found in blocking if not on_screen(found, outcome.text)]
        if bool(blocking) != (outcome.code != 0):
            problems.append(f"exit code {outcome.code} with {len(blocking)} blocking verdicts")
        if outcome.count("changed"):
            problems.append(f"changed={outcome.count('changed')}")
        return problems


def main(argv: Sequence[str] | None = None) -> int:
    """Run all or some faults, and return 0 if preflight reported exactly what was expected for each."""
    parser = argparse.ArgumentParser(prog="python -m lab.matrix", description=__doc__)
    parser.add_argument("names", nargs="*", help="substrings of fault names; default: all faults")
    options = parser.parse_args(argv)
    listed = CLIENTS if execution.is_enabled() else FAULTS
    selected = [
        fault
        for fault in faults(listed.read_text(encoding="utf-8"))
        if not options.names or any(name in fault.name for name in options.names)
    ]
    if not selected:
        raise LabError(f"no fault's name has {' or '.join(options.names)} in it; see {listed}")
    shutil.rmtree(OUTPUT_DIR, ignore_errors=True)
    matrix = Matrix(from_environment())
    failed_faults, seconds = [], []
    begin = time.monotonic()
    exit_on_sigterm()
    with fleet.temporary(matrix.lab):
        matrix.set_up()
        for fault in selected:
            problems, duration = matrix.run(fault)
            seconds.append(duration)
            if problems:
                failed_faults.append(fault.name)
            print(f"{fault.name:<58} {duration:5.1f} s  {'; '.join(problems) or 'ok'}", flush=True)
    print(
        f"\n{len(selected) - len(failed_faults)} of {len(selected)} faults judged exactly; preflight took "
        f"{statistics.median(seconds):.1f} s at the median, {max(seconds):.1f} s at most; "
        f"{time.monotonic() - begin:.0f} s in all"
    )
    return 1 if failed_faults else 0


if __name__ == "__main__":
    sys.exit(main())
