# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A chain with a single sequencer on the lab's first host, installed as the layout describes."""

from __future__ import annotations

import contextlib
import json
import os
import secrets
import shlex
import signal
import socket
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import yaml

from lab import da_standin, execution, fleet, machine, processes
from lab.errors import LabError
from lab.layout import merge_settings, render
from lab.rpc import Node, RpcError
from lab.settings import Host, Settings
from lab.shell import wait_for

DA_PORT = 7980
STANDIN_DA_COMMAND = shlex.join([sys.executable, "-P", da_standin.__file__, "da", "{address}", "{port}"])
# `init` writes 0, which Celestia rejects.
DA_START_HEIGHT = 1
BLOCKS_TIMEOUT_S = 60.0


def binary(lab: Settings, environ: Mapping[str, str] = os.environ) -> Path:
    """Return the node binary on the lab machine: EVNODE_BINARY, or the stand-in. Raise LabError if it is missing."""
    configured = environ.get("EVNODE_BINARY")
    path = Path(configured).resolve() if configured else lab.checkout / "build" / "standin" / "evnode-standin"
    if not (path.is_file() and os.access(path, os.X_OK)):
        remedy = "set EVNODE_BINARY to an executable file" if configured else "run `make standin`"
        raise LabError(f"no node binary at {path}; {remedy}")
    return path


def da_address(lab: Settings, environ: Mapping[str, str] = os.environ) -> str:
    """Return the address of the DA node, as seen from the hosts."""
    return environ.get("DA_ADDRESS") or f"http://{lab.gateway}:{DA_PORT}"


def standin_da(lab: Settings) -> da_standin.StandinDa:
    """The controls of the DA stand-in, which runs if DA_COMMAND is not set."""
    return da_standin.StandinDa(lab.state / "da", lab.gateway, DA_PORT)


def _da_record(lab: Settings) -> Path:
    return lab.run_dir / "da.pid.json"


def start_da(lab: Settings, environ: Mapping[str, str] = os.environ) -> None:
    """Run DA_COMMAND and wait until it listens. `down` stops it.

    `{address}` and `{port}` in the command are replaced with the address that the hosts connect to.
    """
    command = environ.get("DA_COMMAND") or STANDIN_DA_COMMAND
    if processes.find_running(_da_record(lab)) is not None:
        return
    (lab.state / "da").mkdir(exist_ok=True)
    argv = shlex.split(command.replace("{address}", lab.gateway).replace("{port}", str(DA_PORT)))
    log = lab.state / "da.log"
    try:
        da = processes.start(argv, record=_da_record(lab), log=log, cwd=lab.state)
    except OSError as error:
        raise LabError(f"DA_COMMAND: {argv[0]}: {error.strerror}") from error

    def probe() -> str | None:
        if not da.alive():
            tail = log.read_text(encoding="utf-8", errors="replace").splitlines()[-3:]
            raise LabError(f"DA_COMMAND exited immediately: {' / '.join(tail)}")
        try:
            socket.create_connection((lab.gateway, DA_PORT), timeout=1).close()
        except OSError as error:
            return f"{lab.gateway}:{DA_PORT}: {error}"
        return None

    wait_for("DA node", probe, timeout=30)


def stop_da(lab: Settings) -> None:
    """Stop the DA node."""
    processes.terminate(_da_record(lab), soft=5)


@contextlib.contextmanager
def da_paused(lab: Settings) -> Iterator[None]:
    """Freeze the DA node, so that new blocks exist only on the members."""
    da = processes.find_running(_da_record(lab))
    if da is None:
        raise LabError("the lab's DA node is not running")
    processes.signal_process(da, signal.SIGSTOP)
    try:
        yield
    finally:
        processes.signal_process(da, signal.SIGCONT)


def restore(lab: Settings, name: str) -> None:
    """Restore all hosts from a `fleet.save` snapshot. The DA node is reset, since it has blocks from after that."""
    stop_da(lab)
    # A node that is still running would resubmit its last blocks to the new DA node.
    fleet.run_on_each(lab.hosts, machine.power_cut)
    start_da(lab)
    fleet.restore(lab, name)


def edit_yaml(text: str, settings: Mapping[str, Any]) -> str:
    """Edit dotted `settings` in a two-level YAML text as an operator would, keeping comments and order.

    Raise LabError unless the result parses to exactly the old document with these settings applied.
    """
    expected = merge_settings(yaml.safe_load(text) or {}, dict(settings))
    lines = text.splitlines()
    for dotted, value in settings.items():
        section, _dot, leaf = dotted.rpartition(".")
        rendered = yaml.safe_dump(value, default_flow_style=True, width=10_000).splitlines()[0]
        _set_line(lines, section, leaf, rendered)
    edited = "\n".join(lines) + "\n"
    try:
        same = yaml.safe_load(edited) == expected
    except yaml.YAMLError:
        same = False
    if not same:
        raise LabError(f"evnode.yaml could not be edited to hold {', '.join(settings)}")
    return edited


def _set_line(lines: list[str], section: str, leaf: str, rendered: str) -> None:
    first, last, indent = 0, len(lines), ""
    if section:
        heads = [number for number, line in enumerate(lines) if line.split("#")[0].rstrip() == f"{section}:"]
        if not heads:
            if any(line.startswith(f"{section}:") for line in lines):
                raise LabError(f"evnode.yaml: section {section} is not written in lines of its own: {section}.{leaf}")
            lines += [f"{section}:", f"  {leaf}: {rendered}"]
            return
        first = heads[0] + 1
        ends = (number for number in range(first, len(lines)) if lines[number] and lines[number][0] not in " #")
        last = next(ends, len(lines))
        inner = (line for line in lines[first:last] if line.strip() and not line.lstrip().startswith("#"))
        child = next(inner, "  ")
        indent = child[: len(child) - len(child.lstrip(" "))] or "  "
    for number in range(first, last):
        if lines[number].startswith(f"{indent}{leaf}:"):
            lines[number] = f"{indent}{leaf}: {rendered}"
            return
    lines.insert(last, f"{indent}{leaf}: {rendered}")


def up(lab: Settings, settings: Mapping[str, Any] | None = None) -> int:
    """Install and start the chain on the first host, and return its height.

    `settings` are dotted evnode.yaml keys for a new chain, and override those of the layout. A chain that is already
    producing blocks is left unchanged. If no blocks appear, raise LabError with the unit's last log lines.
    """
    binary(lab)  # fail before the hosts are booted
    fleet.up(lab)
    return start(lab, settings)


def start(lab: Settings, settings: Mapping[str, Any] | None = None) -> int:
    """Like `up`, for hosts that are already running."""
    node_binary = binary(lab)
    start_da(lab)
    host = lab.hosts[0]
    if not (machine.root(host) / "etc/systemd/system" / f"{lab.layout.unit}.service").exists():
        # Install the clients before the node's unit, whose presence marks the installation as complete.
        address = fleet.member_address(lab, host)
        application = execution.flags(execution.up(lab), address) if execution.is_enabled() else ""
        names = lab.layout.names(address=address, da_address=da_address(lab), application=application)
        install(lab, host, node_binary, names, settings)
        machine.execute(host, ["systemctl", "daemon-reload"])
        machine.execute(host, ["systemctl", "enable", "--quiet", f"{lab.layout.unit}.service"])
    machine.execute(host, ["systemctl", "start", f"{lab.layout.unit}.service"])
    return wait_for_blocks(lab, host, above=1)


def install(
    lab: Settings, host: Host, node_binary: Path, names: dict[str, str], overrides: Mapping[str, Any] | None = None
) -> None:
    """Install a sequencer with a new chain on a host, without starting its unit."""
    layout, root = lab.layout, machine.root(host)

    def write_file(path: str, text: str, mode: int, user: str = "root", group: str = "root") -> None:
        target = root / path.lstrip("/")
        machine.execute(host, ["mkdir", "--parents", os.path.dirname(path)])
        descriptor = os.open(target, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
        with os.fdopen(descriptor, "w", encoding="utf-8") as file:
            file.write(text)
        machine.execute(host, ["chown", f"{user}:{group}", path])
        target.chmod(mode)

    if machine.execute(host, ["getent", "group", layout.group], check=False).returncode != 0:
        machine.execute(host, ["groupadd", "--system", layout.group])
    if machine.execute(host, ["getent", "passwd", layout.user], check=False).returncode != 0:
        account = ["--system", "--gid", layout.group, "--home-dir", layout.user_home, "--create-home"]
        machine.execute(host, ["useradd", *account, "--shell", "/usr/sbin/nologin", layout.user])
    machine.execute(host, ["mkdir", "--parents", os.path.dirname(layout.binary)])
    machine.install_binary(host, node_binary, layout.binary)
    machine.execute(host, ["install", "-d", "-m", "0750", "-o", layout.user, "-g", layout.group, layout.home])
    in_home = layout.passphrase_file.startswith(f"{layout.home}/")
    owner, mode = (layout.user, 0o600) if in_home else ("root", 0o640)
    write_file(layout.passphrase_file, secrets.token_urlsafe(24) + "\n", mode, owner, layout.group)
    init = [layout.binary, "init", "--home", layout.home, "--chain_id", layout.chain_id]
    init += ["--evnode.node.aggregator", f"--evnode.signer.passphrase_file={layout.passphrase_file}"]
    clean_env = ["env", "-i", f"PATH={machine.PATH}", f"HOME={layout.user_home}"]
    machine.execute(host, ["runuser", "--user", layout.user, "--", *clean_env, *init])
    settings = {
        key: render(value, names) if isinstance(value, str) else value for key, value in layout.settings.items()
    }
    settings.update(overrides or {})
    config = root / layout.home.lstrip("/") / "config" / "evnode.yaml"
    config.write_text(edit_yaml(config.read_text(encoding="utf-8"), settings), encoding="utf-8")
    genesis = config.with_name("genesis.json")
    document = {**json.loads(genesis.read_text(encoding="utf-8")), "da_start_height": DA_START_HEIGHT}
    genesis.write_text(json.dumps(document, indent=2), encoding="utf-8")
    unit = f"/etc/systemd/system/{layout.unit}.service"
    if execution.is_enabled():
        execution.install_jwt_secret(host, lab)
        write_file(f"{unit}.d/client.conf", execution.DROP_IN, 0o644)
    for path, text in layout.files.items():
        write_file(path, render(text, names), 0o644)
    for name, text in layout.drop_ins.items():
        write_file(f"{unit}.d/{name}", render(text, names), 0o644)
    # Write the unit last, because its presence marks the installation as complete.
    write_file(unit, render(layout.unit_file, names), 0o644)


def node(lab: Settings, host: Host) -> Node:
    """Return an RPC client for the node on a host, at the layout's port."""
    return Node(host, lab.layout.ports["rpc"])


def wait_for_blocks(lab: Settings, host: Host, *, above: int, timeout: float = BLOCKS_TIMEOUT_S) -> int:
    """Wait until a host's node has a block above a height and return its height."""
    rpc = node(lab, host)
    unit = f"{lab.layout.unit}.service"
    height = 0

    def probe() -> str | None:
        nonlocal height
        try:
            height = rpc.height()
        except RpcError as error:
            state = machine.execute(host, ["systemctl", "is-active", unit], check=False).stdout.strip()
            if state == "failed":
                raise LabError(f"{unit} on {host.name} has failed") from error
            return f"unit {state}, {error}"
        return None if height > above else f"height {height}"

    try:
        wait_for(f"blocks above {above} on {host.name}", probe, timeout=timeout, interval=0.2)
    except LabError as error:
        log_tail = machine.execute(
            host, ["journalctl", "--unit", unit, "--lines=5", "--output=cat"], check=False
        ).stdout
        raise LabError(f"{error}; {unit} logged: {' / '.join(log_tail.splitlines())}") from error
    finally:
        rpc.close()
    return height
