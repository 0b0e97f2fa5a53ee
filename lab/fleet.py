# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Operations on all hosts: up, down, inventory, save and restore."""

from __future__ import annotations

import concurrent.futures
import configparser
import contextlib
import json
import os
import shutil
import socket
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

import yaml

from lab import claims, image, loop_disk, machine, network, processes, settings
from lab.errors import LabError
from lab.settings import LOGIN_USER, MAX_HOSTS, Host, Settings
from lab.shell import run, wait_for

BOOT_TIMEOUT_S = 60.0
# An interrupted run removes a lab both from its main thread and from the scenario's thread.
_DOWN_LOCK = threading.Lock()


def run_on_each[T](hosts: Iterable[Host], action: Callable[[Host], T]) -> list[T]:
    """Run an action on several hosts in parallel. The first error is raised after all have finished."""
    with concurrent.futures.ThreadPoolExecutor(max_workers=MAX_HOSTS) as pool:
        return list(pool.map(action, hosts))


@contextlib.contextmanager
def exclusive(lab: Settings, timeout: float = 300.0) -> Iterator[None]:
    """Lock the lab against other commands. Raise LabError if the lock is not free within `timeout`.

    The lock is an abstract socket, so it is released when the process exits and leaves no file.
    """
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as lock:

        def missing() -> str | None:
            try:
                lock.bind(f"\0evnode-lab-{lab.name}")
            except OSError:
                return "locked by another command"
            return None

        wait_for(f"lab {lab.name!r}", missing, timeout=timeout)
        yield


def check_machine() -> None:
    """Raise LabError if this machine cannot run a lab."""
    if not sys.platform.startswith("linux"):
        raise LabError(f"the lab needs Linux, this is {sys.platform}")
    if os.geteuid() != 0:
        raise LabError("the lab creates network namespaces and boots machines: run it as root on the lab machine")
    needed = ("systemd-nspawn", "mmdebstrap", "nft", "ip", "ssh-keygen", "nsenter", "unshare")
    missing = [tool for tool in needed if shutil.which(tool) is None]
    if missing:
        raise LabError(f"not installed on the lab machine: {', '.join(missing)}; run `make tools`")


def manifest(lab: Settings) -> dict[str, Any] | None:
    """Return the parameters that the existing lab of this name was created with, or None if there is no such lab."""
    return settings.read_manifest(settings.manifest_path(lab.checkout, lab.name))


def _expected_manifest(lab: Settings, root: Path) -> dict[str, Any]:
    return {
        "image": str(root),
        "release": lab.image.release,
        "layout": lab.layout.name,
        "index": lab.index,
        "hosts": lab.size,
        "state": str(lab.state),
    }


def up(lab: Settings) -> dict[str, float]:
    """Start the lab, and return the duration of each phase in seconds.

    A running lab with the requested parameters is kept, and its hosts are powered on if necessary. Anything else that
    an earlier lab of this name left behind is removed first.
    """
    check_machine()
    remove_abandoned()
    begin = time.monotonic()
    root = image.ensure(lab.cache, lab.image)
    times = {"image": time.monotonic() - begin}
    begin = time.monotonic()
    expected = _expected_manifest(lab, root)
    if manifest(lab) != expected or not network.is_complete(lab):
        down(lab)
        create(lab, root)
        settings.manifest_path(lab.checkout, lab.name).write_text(json.dumps(expected), encoding="utf-8")
    power_on(lab, lab.hosts)
    times["boot"] = time.monotonic() - begin
    write_inventory(lab)
    return times


def create(lab: Settings, root: Path) -> None:
    """Create the network, the keys and the hosts, without booting them."""
    lab.state.mkdir(parents=True)
    lab.run_dir.mkdir(parents=True, exist_ok=True)
    for path in (lab.state, lab.run_dir):
        path.chmod(0o755)
    if not (root / "usr" / "bin" / "python3").exists():
        raise LabError(f"the cached image {root} is damaged; remove it and run `python3 -m lab up` again")
    network.create(lab)
    ssh = lab.ssh_key.parent
    ssh.mkdir(mode=0o700)
    lines = []
    for path, comment in [(lab.ssh_key, LOGIN_USER), *((ssh / f"host-{host.name}", host.name) for host in lab.hosts)]:
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", comment, "-f", str(path)])
    for host in lab.hosts:
        key = _init_disk(lab, host)
        kind, body, *_comment = key.with_suffix(".pub").read_text(encoding="ascii").split()
        lines.append(f"{host.address} {kind} {body}\n")
    lab.known_hosts.write_text("".join(lines), encoding="ascii")


def _init_disk(lab: Settings, host: Host) -> Path:
    """Give a host an empty disk with its name and keys, and return the path of its SSH host key."""
    key = lab.ssh_key.parent / f"host-{host.name}"
    public = lab.ssh_key.with_suffix(".pub").read_text(encoding="ascii")
    machine.write_identity(host, public_key=public, host_key=key)
    return key


def replace(lab: Settings, host: Host) -> None:
    """Replace a host with a new one that has an empty disk, and the same name, address and SSH host key."""
    machine.power_cut(host)
    close_ssh(lab)
    _init_disk(lab, host)
    power_on(lab, [host])


def power_on(lab: Settings, hosts: list[Host]) -> None:
    """Turn hosts on and wait until they have booted and answer on the ssh port."""
    record = manifest(lab)
    if record is None:
        raise LabError(f"there is no lab {lab.name!r}; run `python3 -m lab up`")
    root = Path(record["image"])
    if not root.is_dir():
        raise LabError(f"the image {root} that this lab was made from is gone; run `python3 -m lab down`, then `up`")
    for host in hosts:
        machine.power_on(host, root)
    run_on_each(hosts, _wait_booted)


@contextlib.contextmanager
def power_on_after_reboot(lab: Settings) -> Iterator[None]:
    """Power on every host that powers off in this context. systemd-nspawn exits when its host reboots."""
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(0.5):
            power_on(lab, [host for host in lab.hosts if not machine.is_on(host)])

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        watcher = pool.submit(watch)
        try:
            yield
        finally:
            ended.set()
        watcher.result()


def _wait_booted(host: Host) -> None:
    wait_for(f"boot of {host.name}", lambda: machine.boot_problem(host) or _ssh_problem(host), timeout=BOOT_TIMEOUT_S)


def _ssh_problem(host: Host) -> str | None:
    # Connect from the host's own namespace, so that a partitioned host also counts as booted.
    try:
        with network.inside(host.netns_path):
            connection = socket.create_connection((host.address, 22), timeout=5)
        with connection:
            banner = connection.recv(64)
    except OSError as error:
        return f"{host.name}: port 22: {error}"
    return None if banner.startswith(b"SSH-") else f"{host.name}: port 22 answers {banner!r}"


def down(lab: Settings) -> None:
    """Remove the lab, including the leftovers of a crashed one.

    The parent directories of all labs stay, because another lab may be creating its own directory there right now.
    """
    with _DOWN_LOCK:
        close_ssh(lab)
        for record in lab.run_dir.glob("*.pid.json"):
            processes.terminate(record, soft=5)
        run_on_each(lab.all_hosts, machine.power_cut)
        network.destroy(lab)
        for path in (lab.state, lab.run_dir):
            shutil.rmtree(path, ignore_errors=True)
            if path.exists():
                raise LabError(f"{path} could not be removed")


@contextlib.contextmanager
def temporary(*labs: Settings) -> Iterator[None]:
    """Remove the labs when the context exits. If this process is killed first, the next lab that starts does."""
    remove_abandoned()
    with contextlib.ExitStack() as stack:
        for lab in labs:
            claims.claim(lab)
            stack.callback(_remove_claimed, lab)
        yield


def remove_abandoned() -> None:
    for lab in claims.list_abandoned():
        print(f"removing lab {lab.name!r}, which a killed run has left behind", flush=True)
        _remove_claimed(lab)


def _remove_claimed(lab: Settings) -> None:
    claims.kill_worker(lab)
    down(lab)
    claims.release(lab)


def close_ssh(lab: Settings) -> None:
    """Stop Ansible's SSH control masters.

    A later lab has the same addresses, and would reuse their dead connections.
    """
    directory = lab.run_dir / "cp"
    for path in directory.glob("*") if directory.is_dir() else ():
        run(["ssh", "-o", f"ControlPath={path}", "-O", "exit", "lab"], check=False, timeout=10)


def member_address(lab: Settings, host: Host) -> str:
    """Return the address at which the other members reach this host."""
    return host.address6 if lab.layout.ipv6 and network.has_ipv6() else host.address


def _read_ssh_args_without_compression() -> str:
    """Return `ssh_args` of ansible.cfg without `-C`, which only costs CPU time on a local link.

    A further option cannot turn it off: `-C` wins over `-o Compression=no` in either order.
    """
    config = configparser.ConfigParser(interpolation=None)
    config.read(settings.CHECKOUT / "ansible.cfg", encoding="utf-8")
    return " ".join(word for word in config["ssh_connection"]["ssh_args"].split() if word != "-C")


def inventory(lab: Settings, only: Sequence[Host] | None = None) -> dict[str, Any]:
    """Return the inventory of this lab, or of `only` some hosts, as an operator would write it, plus login details."""
    first, *others = only or lab.hosts
    hosts = {host.name: {"ansible_host": host.address} for host in (first, *others)}
    for host in (first, *others):
        if member_address(lab, host) != host.address:
            hosts[host.name]["evnode_address"] = member_address(lab, host)
    options = [
        f"-o UserKnownHostsFile={lab.known_hosts}",
        "-o GlobalKnownHostsFile=/dev/null",
        "-o StrictHostKeyChecking=yes",
        "-o IdentitiesOnly=yes",
    ]
    members = {
        "children": {
            "evnode_sequencer": {"hosts": {first.name: hosts[first.name]}},
            "evnode_joiners": {"hosts": {host.name: hosts[host.name] for host in others}},
        },
        "vars": {
            "ansible_user": LOGIN_USER,
            "ansible_ssh_private_key_file": str(lab.ssh_key),
            "ansible_ssh_args": _read_ssh_args_without_compression(),
            "ansible_ssh_common_args": " ".join(options),
            "ansible_control_path_dir": str(lab.run_dir / "cp"),
            "evnode_service": lab.layout.unit,
            **lab.layout.inventory_vars,
        },
    }
    return {"all": {"children": {"evnode_members": members}}}


def write_inventory(lab: Settings) -> None:
    """Write the inventory file."""
    text = "---\n" + yaml.safe_dump(inventory(lab), sort_keys=False, width=1000)
    lab.inventory.write_text(text, encoding="utf-8")


def ssh_argv(lab: Settings, host: Host, command: list[str]) -> list[str]:
    """Return the ssh command that logs in as the operator."""
    options = ["-o", f"UserKnownHostsFile={lab.known_hosts}", "-o", "StrictHostKeyChecking=yes"]
    options += ["-o", "IdentitiesOnly=yes", "-i", str(lab.ssh_key)]
    return ["ssh", *options, f"{LOGIN_USER}@{host.address}", *command]


def _saves(lab: Settings) -> Path:
    return lab.state / "saves"


def save(lab: Settings, name: str) -> None:
    """Snapshot the disks of all hosts under a name. Running hosts are shut down for it and booted again."""
    target = _saves(lab) / name
    running = [host for host in lab.hosts if machine.is_on(host)]
    run_on_each(running, machine.shutdown)
    run_on_each(lab.hosts, loop_disk.wait_until_released)
    shutil.rmtree(target, ignore_errors=True)
    work = _saves(lab) / f".{name}.new"
    shutil.rmtree(work, ignore_errors=True)
    work.mkdir(parents=True)
    run_on_each(lab.hosts, lambda host: _copy(_disk(host), work / host.name))
    work.rename(target)
    power_on(lab, running)


def restore(lab: Settings, name: str) -> None:
    """Restore all hosts from a snapshot, and power them on. Network partitions are healed."""
    source = _saves(lab) / name
    if not source.is_dir():
        available = sorted(path.name for path in _saves(lab).glob("[!.]*"))
        raise LabError(f"nothing was saved as {name!r}; there is: {', '.join(available) or 'nothing'}")
    close_ssh(lab)
    run_on_each(lab.hosts, machine.power_cut)
    network.set_cuts(lab, set())

    def restore_disk(host: Host) -> None:
        loop_disk.wait_until_released(host)
        shutil.rmtree(host.upper, ignore_errors=True)
        _copy(source / host.name, _disk(host))

    run_on_each(lab.hosts, restore_disk)
    power_on(lab, lab.hosts)


def _disk(host: Host) -> Path:
    """Return the file or directory with everything that a host has written."""
    return loop_disk.image(host) if loop_disk.image(host).exists() else host.upper


def _copy(source: Path, target: Path) -> None:
    # cp keeps holes and the overlay's own extended attributes.
    run(["cp", "--archive", "--sparse=auto", "--reflink=auto", str(source), str(target)], timeout=300)


def status(lab: Settings) -> dict[str, Any]:
    """Return the state of the lab."""
    cut = sorted(" - ".join(pair) for pair in network.cuts(lab)) if network.is_complete(lab) else []
    return {
        "name": lab.name,
        "made": manifest(lab),
        "network": network.leftovers(lab),
        "cut": cut,
        "hosts": [machine.describe(host) for host in lab.hosts],
        "processes": sorted(
            path.name.removesuffix(".pid.json")
            for path in lab.run_dir.glob("*.pid.json")
            if processes.find_running(path) is not None
        ),
    }
