# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of `python3 -m lab`."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import sys
import time
from collections.abc import Sequence

from lab import chain, fleet, image, machine, network
from lab.errors import LabError
from lab.rpc import RpcError
from lab.settings import Settings, from_environment


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python3 -m lab", description=__doc__)
    verbs = parser.add_subparsers(dest="verb", required=True, metavar="VERB")
    verbs.add_parser("up", help="build the image if needed, create and boot the hosts, write the inventory")
    verbs.add_parser("down", help="remove the lab, including the leftovers of a crashed one")
    verbs.add_parser("status", help="print the lab's state as JSON; exit code 1 unless all hosts are on")
    verbs.add_parser("image", help="build the host image if needed and print its path")
    verbs.add_parser("chain-up", help="start the lab and a single sequencer on node-1 (EVNODE_BINARY, DA_COMMAND)")
    for verb, description in {
        "power-cut": "kill the machine immediately; with LAB_DISK=loop, it loses what it had not flushed",
        "shutdown": "power the machine off cleanly",
        "power-on": "turn the machine on and wait until it has booted",
        "heal": "remove all partitions of this host",
    }.items():
        verbs.add_parser(verb, help=description).add_argument("host", nargs="+")
    partition = verbs.add_parser("partition", help="cut the host off from everything, or from some hosts only")
    partition.add_argument("host")
    partition.add_argument("--only-from", nargs="+", default=[], metavar="HOST")
    shell = verbs.add_parser("shell", help="a root shell in the host, or a command (after --)")
    shell.add_argument("host")
    shell.add_argument("command", nargs="*")
    ssh = verbs.add_parser("ssh", help="log in as the operator, or run a command (after --)")
    ssh.add_argument("host")
    ssh.add_argument("command", nargs="*")
    traffic = verbs.add_parser("traffic", help="send transactions; exit code 1 if one is lost or included twice")
    traffic.add_argument("host")
    traffic.add_argument("--rate", type=float, default=20.0, help="transactions a second")
    traffic.add_argument("--seconds", type=float, default=60.0, help="Ctrl-C ends it sooner")
    for verb, description in {"save": "snapshot the disks of all hosts", "restore": "restore a snapshot"}.items():
        verbs.add_parser(verb, help=description).add_argument("name")
    return parser


# These commands change the whole lab, so only one of them may run at a time.
_EXCLUSIVE = {"up", "down", "chain-up", "save", "restore"}


def _run_command(lab: Settings, options: argparse.Namespace) -> int:
    verb = options.verb
    if verb == "up":
        times = fleet.up(lab)
        print(f"lab {lab.name!r} is up (image {times['image']:.1f} s, boot {times['boot']:.1f} s)")
        print(f"inventory: {lab.inventory}")
    elif verb == "chain-up":
        height = chain.up(lab)
        print(f"chain {lab.layout.chain_id!r} is up on node-1 at height {height} (unit {lab.layout.unit})")
    elif verb == "down":
        fleet.down(lab)
        print(f"lab {lab.name!r} is gone")
    elif verb == "status":
        found = fleet.status(lab)
        print(json.dumps(found, indent=2))
        return 0 if all(host["on"] for host in found["hosts"]) else 1
    elif verb == "image":
        fleet.check_machine()
        print(image.ensure(lab.cache, lab.image))
    elif verb in ("power-cut", "shutdown"):
        fleet.run_on_each([lab.host(name) for name in options.host], getattr(machine, verb.replace("-", "_")))
    elif verb == "power-on":
        fleet.power_on(lab, [lab.host(name) for name in options.host])
    elif verb == "partition":
        network.partition(lab, lab.host(options.host), [lab.host(name) for name in options.only_from])
    elif verb == "heal":
        for name in options.host:
            network.heal(lab, lab.host(name))
    elif verb == "shell":
        argv = machine.enter_argv(lab.host(options.host), options.command or ["bash", "--login"])
        os.execvp(argv[0], argv)
    elif verb == "ssh":
        argv = fleet.ssh_argv(lab, lab.host(options.host), options.command)
        os.execvp(argv[0], argv)
    elif verb == "traffic":
        return _traffic(lab, options)
    elif verb == "save":
        fleet.save(lab, options.name)
    elif verb == "restore":
        chain.restore(lab, options.name)
    return 0


def _traffic(lab: Settings, options: argparse.Namespace) -> int:
    from lab.testkit.clients import Client  # needs the test packages, which `make demo` does not install

    with Client(lab, lab.host(options.host), options.rate) as client, contextlib.suppress(KeyboardInterrupt):
        time.sleep(options.seconds)
    count = client.count()
    print(count)
    return 1 if count.lost or count.twice or not count.accepted else 0


def main(argv: Sequence[str] | None = None) -> int:
    """Run one command. Exit code 0 is success, 1 a negative result, 2 an error with a one-line message."""
    options = _parser().parse_args(argv)
    try:
        lab = from_environment()
        with fleet.exclusive(lab) if options.verb in _EXCLUSIVE else contextlib.nullcontext():
            return _run_command(lab, options)
    except (LabError, RpcError) as error:
        print(f"lab: {error}", file=sys.stderr)
        return 2
