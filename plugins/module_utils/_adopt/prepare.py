# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepare a unit for a sequencer while its old process keeps running, and verify that the unit can take over.

The binary is copied from the running process and tested as the new account. The passphrase must open the key, and the
block store in use must be in the home that will be moved.
"""

from __future__ import annotations

import dataclasses
import os
import time
import typing as t
from collections.abc import Mapping, Sequence

from .._facts.origin import Origin
from .._facts.port import Target, connect, find_unresponsive
from .._node.rpc import RpcError
from .._node.signer import Signer, verify_passphrase
from .._system import tree, trust
from .._system.as_account import account, write_file
from .._system.as_user import temporary_home
from .._system.process import Runner
from .._system.process import run as _run
from .._system.trusted_path import TrustedPath
from .._system.wait import SYSTEM_CLOCK, Clock, wait_until
from .._types.compose import Services
from . import client as adopt_client
from . import install, old_process, port_forwards
from .client import ClientPlan
from .install import ProcessPlan
from .read import old_file
from .record import ADOPTING, AdoptError, Adoption, OldProcess

_CONNECT_TIMEOUT_S = 5.0
# Thresholds for a stalled chain, as in preflight: in seconds, and in block intervals.
_STALLED_S, _STALLED_INTERVALS = 10.0, 5


@dataclasses.dataclass(frozen=True)
class Plan(ProcessPlan):
    """The plan from ``plugin_utils/_adopt``."""

    run: str
    store: str
    signer_file: str
    """As the old process sees it, like the keys of ``files``."""
    passphrase_file: str
    rpc_address: str
    targets: Sequence[tuple[str, int]]
    """Hosts and ports that the node uses, as this host reaches them."""
    da_node: Sequence[t.Any]
    """Host and port of the chain's DA node, as this host reaches it; empty if its address has none."""
    interval_s: float
    """Maximum block interval of a healthy chain."""
    patience_s: float
    forwards: Mapping[str, str]
    """Forwards for the remaining containers: the units' addresses, by the addresses that containers connect to."""
    compose: Sequence[str]
    client: ClientPlan | None = None
    subnets: Sequence[str] = ()
    """The networks of the old containers, from which the forwards may be used."""
    published: Sequence[str] = ()
    compose_undo: Sequence[str] = ()
    compose_edits: Mapping[str, Services] = dataclasses.field(default_factory=dict)


def from_options(unit: str, plan: Mapping[str, t.Any], secrets: Mapping[str, str]) -> Plan:
    """Read the option ``plan`` of the module. ``secrets`` are the variables of both units."""
    described, rest = plan.get("client"), dict(secrets)

    def with_secrets(program: Mapping[str, t.Any]) -> dict[str, t.Any]:
        return {**program, "variables": {name: rest.pop(name) for name in program["variables"]}}

    client = None
    if described:
        helpers = [ProcessPlan(**with_secrets(helper)) for helper in described["helpers"]]
        client = ClientPlan(**{**with_secrets(described), "helpers": helpers})
    return Plan(unit=unit, **{**plan, "client": client, "variables": rest})


def written_paths(plan: Plan) -> list[str]:
    """Return everything that is written for the units, except the binaries."""
    components = [plan, *([plan.client, *plan.client.helpers] if plan.client else [])]
    return [path for component in components for path in install.written_paths(component)]


def check(plan: Plan, directory: TrustedPath, *, run: Runner = _run) -> tuple[Origin, OldProcess]:
    """Raise AdoptError for anything that would fail after the stop or prevent a rollback. Changes nothing.

    ``directory`` contains the record.
    """
    origin, old = install.check(plan, directory, run=run)
    if not install.loses_mount(origin, plan):
        old_process.refuse_start_at_boot(old, run=run)
    _verify_store(plan)
    _verify_block_production(old, plan.interval_s, run)
    _verify_connectivity(plan)
    _verify_da_node(plan)
    _verify_ownership(plan, old)
    _signer_files(origin, plan, run)
    install.assignments(origin, plan, [plan.passphrase_file], run=run)
    port_forwards.refuse_missing(plan.forwards)
    if plan.client:
        adopt_client.check(plan.client, directory, run=run)
    return origin, old


def prepare(plan: Plan, directory: TrustedPath, *, run: Runner = _run) -> Adoption:
    """Install everything that the unit needs, and return the record with which the move begins.

    After an error the caller removes ``written_paths``.
    """
    origin, old = check(plan, directory, run=run)
    old, owner, written = install.install(
        origin, old, plan, [plan.passphrase_file], version_argument="version", run=run
    )
    _verify_key(origin, plan, run)
    client = adopt_client.prepare(plan.client, directory, run=run) if plan.client else None
    install.write_unit(plan, run=run)
    return Adoption(
        unit=plan.unit,
        run=plan.run,
        phase=ADOPTING,
        old=old,
        home=install.home_of(origin, plan),
        store=plan.store,
        uid=owner.uid,
        gid=owner.gid,
        rpc_address=plan.rpc_address,
        patience_s=plan.patience_s,
        files=written,
        client=client,
        forwards=plan.forwards,
        subnets=tuple(plan.subnets),
        compose=tuple(plan.compose),
        compose_undo=tuple(plan.compose_undo),
        compose_edits=plan.compose_edits,
        published=tuple(plan.published),
    )


def _signer_files(origin: Origin, plan: Plan, run: Runner) -> dict[str, bytes]:
    contents = {}
    for name, path in (("signer.json", plan.signer_file), ("passphrase", plan.passphrase_file)):
        content = old_file(origin, path, run=run)
        if content is None:
            raise AdoptError(
                f"The signer's {name} is missing at {path}, so the new unit could not sign blocks. Restore it, and "
                "run the playbook again"
            )
        contents[name] = content
    return contents


def _verify_key(origin: Origin, plan: Plan, run: Runner) -> None:
    """Verify that the passphrase opens the signing key, using copies of both on a tmpfs."""
    owner = account(plan.user, plan.user)
    with temporary_home(plan.user) as directory:
        paths = {name: os.path.join(directory, name) for name in ("signer.json", "passphrase")}
        for name, content in _signer_files(origin, plan, run).items():
            write_file(owner, paths[name], content, mode=0o600)
        verify_passphrase(Signer(plan.program, paths["signer.json"], paths["passphrase"], plan.user))


def _verify_block_production(old: OldProcess, interval: float, run: Runner, clock: Clock = SYSTEM_CLOCK) -> None:
    """Verify that the running node reports its newest block, and is producing blocks.

    A stalled chain would stay stalled in the unit, and the move would be rolled back after a long wait.
    """
    timeout = max(_STALLED_S, _STALLED_INTERVALS * interval)
    try:
        with old_process.client(old, run=run) as node:
            height = node.state()["height"]
            age = time.time() - node.block(0)["time_ns"] / 1e9 if height else timeout
            # A lazy chain may have long intervals, so only the age of its newest block is checked.
            if age < timeout and interval <= _STALLED_S:
                later = wait_until(
                    lambda: node.state()["height"],
                    lambda now: now > height,
                    timeout=timeout,
                    interval=0.05,
                    clock=clock,
                )
                age = 0 if later.ok else timeout
    except RpcError as exc:
        raise AdoptError(
            f"Cannot query the RPC of the running node at {old.rpc_address}: {exc}. Set rpc.address to an IP address "
            "and a port, restart the node, and run the playbook again"
        ) from exc
    if age >= timeout:
        raise AdoptError(
            f"Block production has stopped: there has been no block after {height} for {age:.0f} s. Check the node's "
            "log for what it is waiting for, such as its execution client or DA, and run the playbook again once it "
            "produces blocks"
        )


def _verify_connectivity(plan: Plan) -> None:
    """Verify that this host can reach the containers and host names that the node uses."""
    for reply in connect([Target(host, host, port) for host, port in plan.targets], timeout=_CONNECT_TIMEOUT_S):
        # If a remote address does not respond now, it did not respond to the container either.
        if reply["state"] == "unreachable" or (reply["state"] != "open" and reply["address"] == "127.0.0.1"):
            raise AdoptError(
                f"Cannot connect to {reply['address']}:{reply['port']}, which the node uses: {reply['reason']}. Make "
                "that service listen there, or add its name to /etc/hosts, and run the playbook again"
            )


def _verify_da_node(plan: Plan) -> None:
    """Verify that the DA node does not hang. A node that starts while it does produces no block for minutes."""
    host, port = plan.da_node or ("", 0)
    endpoints = [{"name": "DA", "address": host, "port": port}] if host else []
    if problem := find_unresponsive(endpoints, timeout=_CONNECT_TIMEOUT_S, reply_s=_CONNECT_TIMEOUT_S):
        raise AdoptError(problem)


def _verify_store(plan: Plan) -> None:
    """Verify that the node's open databases are in its home. With another block store it would double-sign."""
    install.verify_exclusive_use(plan.pid, os.path.join(plan.home_before, plan.store), "the node")


def _verify_ownership(plan: Plan, old: OldProcess) -> None:
    """Verify that the node's account owns everything in the home, so that a rollback can restore the ownership."""
    store = os.path.join(plan.home_before, plan.store)
    is_outside = not store.startswith(f"{plan.home_before}/")
    exposed = trust.exposure(store, None, content=False) if is_outside else None
    if exposed:
        raise AdoptError(
            f"The block store {store} stays in place, but an account other than root could replace it: "
            f"{exposed.reason}. To fix it: {exposed.remedy}"
        )
    for path in (plan.home_before, *([store] if is_outside else [])):
        owner = os.lstat(path).st_uid
        if old.uid not in (0, owner):
            raise AdoptError(
                f"{path} is owned by {trust.user_name(owner)}, but the node runs as {trust.user_name(old.uid)}. "
                "Change the owner to the node's account with chown -R; the node can keep running"
            )
        problem = tree.find_unsuitable_entry(path)
        if problem:
            raise AdoptError(f"{path} cannot be adopted, because it contains {problem}")
