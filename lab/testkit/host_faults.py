# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of one host that the operator has to notice: closed ports, a full disk and a new address."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

from lab import machine
from lab.errors import LabError
from lab.settings import Host, Settings
from lab.testkit.playbook import Controller

NO_SSH = "tcp dport 22 reject with tcp reset"
ONLY_SSH = "iif != lo tcp dport != 22 drop"
_FILLER = "/var/log/filler"
_FILL = f"""
mkdir -p {_FILLER}/tmp; chmod 1777 {_FILLER}/tmp; mount --bind {_FILLER}/tmp /tmp; i=0
for size in 1G 64M 4M 256K 16K 4K; do
    while i=$((i + 1)); fallocate -l $size {_FILLER}/$i 2>/dev/null; do :; done
done
"""


def filter_packets(host: Host, *, incoming: str = "", outgoing: str = "") -> None:
    """Replace the rules of the operator's own firewall, which last until a reboot."""
    chains = "".join(
        f"chain {hook} {{ type filter hook {hook} priority 0; {rule}; }}; "
        for hook, rule in (("input", incoming), ("output", outgoing))
        if rule
    )
    script = f"table inet operator\ndelete table inet operator\ntable inet operator {{ {chains}}}\n"
    machine.execute(host, ["nft", "-f", "-"], stdin=script)


@contextlib.contextmanager
def full_root_disk(lab: Settings, host: Host) -> Iterator[None]:
    """Fill the root file system with unwritten extents. /tmp is on it meanwhile, as on Debian 12."""
    if not (lab.state / "hosts" / host.name / "disk.img").exists():
        raise LabError(f"{host.name} is not on a loop device, so this would fill the lab machine's disk")
    try:
        machine.execute(host, ["sh", "-c", _FILL])
        yield
    finally:
        machine.execute(host, ["sh", "-c", f"umount --lazy /tmp; rm -rf {_FILLER}"])


def change_address(lab: Settings, host: Host, controller: Controller) -> str:
    """Give a host another address and restart its node. Correct the inventory and known_hosts, and return it."""
    network, _dot, last = host.address.rpartition(".")
    address = f"{network}.{int(last) + 10}"
    script = f"ip -4 address flush dev eth0; ip address add {address}/24 dev eth0; systemctl restart {lab.layout.unit}"
    machine.execute(host, ["sh", "-ec", script])
    old = re.compile(rf"{re.escape(host.address)}\b")
    for path in (controller.inventory, lab.state / "ssh" / "known_hosts"):
        path.write_text(old.sub(address, path.read_text(encoding="utf-8")), encoding="utf-8")
    return address
