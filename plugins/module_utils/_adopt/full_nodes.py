# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the nodes and execution clients that have stayed in the Compose projects of an adopted host."""

from __future__ import annotations

import dataclasses
import shutil
import typing as t

from .._facts.origin import Container, with_inspect_output
from .._proxy.client_peers import read_peers
from .._system.paths import STATE_DIR
from .._system.procfs import children_of
from .compose_record import read_facts
from .network import running_containers
from .programs import list_programs
from .record import record_directory

if t.TYPE_CHECKING:
    from .._system.process import Runner
    from .._types.adoption import FullNode, FullNodeFacts


def read_full_nodes(unit: str, *, run: Runner) -> FullNodeFacts:
    """The result has their command lines, with any secrets."""
    children, peers = children_of(), read_peers(unit)
    found: list[FullNode] = []
    for described in running_containers(run) if shutil.which("docker") else ():
        container = with_inspect_output(Container(described["Id"], "docker", None), described)
        programs = list_programs(described, children) if container.compose_service else []
        if len(programs) == 1:
            found.append({"container": t.cast("t.Any", dataclasses.asdict(container)), "program": programs[0]})
    names = {each["container"]["compose_project"] for each in found}
    return {
        "containers": sorted(found, key=lambda each: each["container"]["name"]),
        "enodes": peers.enodes if peers else {},
        "compose": read_facts(record_directory(STATE_DIR, unit), names, run=run),
    }
