# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ways in which the old sequencer can come back after a migration: by habit, by accident or through automation."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

import yaml

from lab import chain, fleet, machine
from lab.errors import LabError
from lab.layout import render
from lab.rpc import RpcError
from lab.settings import Host, Settings
from lab.shell import wait_for

TIMEOUT_S = 40.0
_ENOUGH_RESTARTS = 2

# Definitions for every script. OLD is the command line from before the migration, OWN the collection's drop-in.
_PRELUDE = """
set -eu
UNIT=@unit@ USER_=@user@ GROUP_=@group@ BINARY=@binary@ HOME_=@home@
FILE=/etc/systemd/system/$UNIT.service YAML=$HOME_/config/evnode.yaml
KEPT=/var/lib/evnode-ha/$UNIT/original/evnode.yaml SWITCH=/etc/evnode-ha/$UNIT/current
LINKED=$SWITCH/evnode.yaml OWN=$FILE.d/zz-evnode-ha.conf
OLD="$BINARY start --home $HOME_ --evnode.node.aggregator=true --evnode.signer.passphrase_file=@passphrase_file@"
OLD="$OLD --kv-endpoint 0.0.0.0:@app_port@"
by_hand() {
    systemd-run --quiet --collect --unit=by-hand --property=User="$1" --property=WorkingDirectory=/tmp -- $OLD
}
"""
# A copy of the home, with the old configuration and other ports.
_SECOND = r"""
systemctl stop $UNIT
rm -rf /run/copy; cp --archive $HOME_ /run/copy; rm -rf /run/copy/raft
[ ! -L /run/copy/data.member ] || { mv "$(realpath /run/copy/data.member)" /run/copy/own; rm -r /run/copy/data; }
[ ! -d /run/copy/own ] || mv /run/copy/own /run/copy/data
[ ! -e $KEPT ] || cp --remove-destination $KEPT /run/copy/config/evnode.yaml
systemd-run --quiet --collect --unit=by-hand --property=WorkingDirectory=/tmp -- \
    $(echo "$OLD" | sed "s#$HOME_#/run/copy#g; s#:@app_port@#:$((@app_port@ + 2000))#g") \
    --evnode.rpc.address=127.0.0.1:$((@rpc_port@ + 2000)) --evnode.p2p.peers= \
    --evnode.p2p.listen_address=/ip4/127.0.0.1/tcp/$((@p2p_port@ + 2000)) --evnode.da.address=http://127.0.0.1:9
systemctl start $UNIT
"""


class Comeback(NamedTuple):
    """One way to bring the old sequencer back.

    `script` runs on the host, followed by a reboot if `boots` is set, and `undo` cleans up after it. `without_unit` is
    the setup before the adoption that this case applies to, if any.
    """

    name: str
    script: str
    undo: str
    boots: bool
    without_unit: str


_ALL = [
    Comeback(
        entry["way"], entry["does"], entry.get("undo", ""), entry.get("boots", False), entry.get("without_unit", "")
    )
    for entry in yaml.safe_load(Path(__file__).with_suffix(".yml").read_text(encoding="utf-8"))
]
COMEBACKS = [comeback for comeback in _ALL if not comeback.without_unit]


def comebacks_for(setup: str) -> list[Comeback]:
    """Return the comebacks of a sequencer adopted from a container or terminal, see `lab.testkit.container`."""
    return [comeback for comeback in _ALL if comeback.without_unit == setup]


def attempt(lab: Settings, host: Host, comeback: Comeback) -> str:
    """Try a comeback, and return what runs on the host once it has settled: `a member` or `nothing`.

    Raise LabError if a single sequencer runs, or if the host does not settle. Afterwards the member runs again.
    """
    execute(lab, host, comeback.script)
    try:
        if comeback.boots:
            machine.shutdown(host)
            fleet.power_on(lab, [host])
        return _wait_until_settled(lab, host, comeback.name)
    finally:
        machine.execute(host, ["systemctl", "stop", "by-hand.service"], check=False)
        execute(lab, host, comeback.undo)
        machine.execute(host, ["systemctl", "reset-failed"], check=False)
        machine.execute(host, ["systemctl", "start", f"{lab.layout.unit}.service"])
        wait_for(f"node-1 after {comeback.name!r}", lambda: _state_mismatch(lab, host, "a member"), timeout=TIMEOUT_S)


@contextmanager
def run_second_sequencer(lab: Settings, host: Host) -> Iterator[None]:
    """Run a copy of the home with the old configuration and other ports. It produces blocks that no other node sees."""
    execute(lab, host, _SECOND)
    try:
        yield
    finally:
        machine.execute(host, ["systemctl", "stop", "by-hand.service"], check=False)
        machine.execute(host, ["rm", "-rf", "/run/copy"])


def execute(lab: Settings, host: Host, script: str) -> None:
    names = lab.layout.names(address=host.address, da_address=chain.da_address(lab))
    machine.execute(host, ["sh", "-c", render(f"{_PRELUDE}\n{script}", names)])


def _wait_until_settled(lab: Settings, host: Host, name: str) -> str:
    found = "?"

    def missing() -> str | None:
        nonlocal found
        for found in ("a member", "nothing"):
            mismatch = _state_mismatch(lab, host, found)
            if mismatch is None:
                return None
        return mismatch

    wait_for(f"an end of {name!r}", missing, timeout=TIMEOUT_S, interval=0.2)
    return found


def _state_mismatch(lab: Settings, host: Host, expected: str) -> str | None:
    """Return None if the expected state holds, or else describe what runs. Raise LabError for a single sequencer."""
    rpc = chain.node(lab, host)
    member = rpc.is_leader() is not None
    try:
        height: int | None = rpc.height()
    except RpcError:
        height = None
    finally:
        rpc.close()
    if height is not None and not member and rpc.is_leader() is None:
        raise LabError(f"{host.name} runs a node that is no member, at height {height}")
    units = machine.execute(
        host, ["systemctl", "is-active", f"{lab.layout.unit}.service", "by-hand.service", "second.service"], check=False
    ).stdout.split()
    if expected == "a member":
        return None if member else f"units {units}, height {height}"
    facts = machine.execute(
        host, ["systemctl", "show", "--property=NRestarts", "--value", f"{lab.layout.unit}.service"]
    )
    # A unit in a restart loop is not going to come up.
    failing = units[:1] == ["activating"] and int(facts.stdout) >= _ENOUGH_RESTARTS
    alive = machine.execute(host, ["pgrep", "--full", f"^{lab.layout.binary} start"], check=False).returncode == 0
    in_transition = alive or {"activating", "deactivating", "active", "reloading"} & set(
        units[1:] if failing else units
    )
    return f"units {units}, process {'alive' if alive else 'gone'}" if in_transition or member else None
