# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a member execute a block that the cluster never commits."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

from eth_account import Account

from lab import execution, machine, network
from lab.execution import extra_block
from lab.execution.traffic import CHAIN_ID, FEES, sign_transfer
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit import guard, history, power

_MAX_HEARTBEAT_BYTES = 600
_SCRIPT, _BLOCKS = "/run/lab-extra-block.py", "/run/lab-extra-blocks"
_Blocks = list[tuple[int, str]]


@contextlib.contextmanager
def drop_blocks(lab: Settings, leader: Host) -> Iterator[None]:
    """Enter once the leader has executed a block that it cannot replicate. Any partition of it heals at the end."""
    port = lab.layout.ports["raft"]  # each new cluster takes the other of two ports
    # A leader checks its quorum before each block, so at first only the block itself must get lost.
    rule = f"tcp dport {port}-{port + 1} meta length > {_MAX_HEARTBEAT_BYTES} counter drop"
    table = f"table inet abandon {{ chain output {{ type filter hook output priority 0; {rule}; }}; }}"
    machine.execute(leader, ["nft", "-f", "-"], stdin=table)

    def has_dropped_nothing() -> str | None:
        return "none" if "packets 0 " in machine.execute(leader, ["nft", "list table inet abandon"]).stdout else None

    try:
        wait_for("a dropped block", has_dropped_nothing, timeout=30)
        yield
    finally:
        machine.execute(leader, ["nft", "delete table inet abandon"])
        network.heal(lab, leader)


def cut_off(lab: Settings, leader: Host) -> int | None:
    """Disconnect the leader under traffic until another one is elected. Return the height that it has abandoned."""
    others = [host for host in lab.hosts if host != leader]
    with drop_blocks(lab, leader):
        network.partition(lab, leader, others)
        successor = power.wait_for_leader(lab, others)
        own = execution.call_rpc(leader, "eth_getBlockByNumber", "latest", False)
        committed = execution.call_rpc(successor, "eth_getBlockByNumber", own["number"], False)
    return int(own["number"], 16) if own["transactions"] and own["hash"] != committed["hash"] else None


def sign_log(host: Host) -> str:
    """Return the funded account's next transaction, a contract creation that only emits a log."""
    ((address, key),) = execution.accounts().items()
    nonce = int(execution.call_rpc(host, "eth_getTransactionCount", address, "pending"), 16)
    code = "0x5f5fa000"  # PUSH0, PUSH0, LOG0, STOP
    signed = Account.sign_transaction({"data": code, "gas": 100_000, "nonce": nonce, "chainId": CHAIN_ID, **FEES}, key)
    return str(signed.raw_transaction.to_0x_hex())


def sign_spare_transfer(lab: Settings) -> str:
    """Return a transfer from a new account, which stays valid under any traffic. Call it before that traffic starts."""
    leader, account, (funded,) = power.wait_for_leader(lab), Account.create(), execution.accounts()
    nonce = int(execution.call_rpc(leader, "eth_getTransactionCount", funded, "pending"), 16)
    funding = sign_transfer(nonce, receiver=account.address, wei=10**18)
    execution.call_rpc(leader, "eth_sendRawTransaction", funding.raw_transaction.to_0x_hex())

    def list_unfunded() -> str | None:
        balances = {
            host.name: execution.call_rpc(host, "eth_getBalance", account.address, "latest") for host in lab.hosts
        }
        return f"balances {balances}" if "0x0" in balances.values() else None

    wait_for("a funded account", list_unfunded, timeout=120, interval=0.5)
    return str(sign_transfer(0, key=account.key.to_0x_hex()).raw_transaction.to_0x_hex())


def at_handover(
    lab: Settings, host: Host, transaction: str, *, empty_blocks: int = 0
) -> contextlib.AbstractContextManager[_Blocks]:
    """Put a host's execution client one block ahead whenever a handover stops its node, unless it has that transaction.

    It is the state of a leader that was executing a block. With `empty_blocks` after it, it is that of a client whose
    node has lost committed blocks. After this context, the list has their heights and hashes.
    """
    condition = f"systemctl is-active {history.handover_unit(lab)} | grep -q ^activ"
    return _at_stop(lab, host, condition, [transaction, *[""] * empty_blocks])


def empty_at_next_stop(lab: Settings, host: Host) -> contextlib.AbstractContextManager[_Blocks]:
    """Like `at_handover`, but only once, for any stop, and with an empty block, which reth replaces by itself."""
    return _at_stop(lab, host, f"test ! -s {_BLOCKS}", [""])


@contextlib.contextmanager
def _at_stop(lab: Settings, host: Host, condition: str, transactions: list[str]) -> Iterator[_Blocks]:
    """`transactions`: one for each block, or an empty string."""
    blocks: _Blocks = []
    source = Path(extra_block.__file__).read_text(encoding="utf-8")
    machine.execute(host, ["sh", "-ec", f"cat >{_SCRIPT}; : >{_BLOCKS}"], stdin=source)
    command = " && ".join(f"python3 {_SCRIPT} {execution.ETH_PORT} {each} >>{_BLOCKS}" for each in transactions)
    guard.add_drop_in(lab, host, f"ExecStopPost=-+/bin/sh -c '{condition} && {command}'")
    try:
        yield blocks
    finally:
        guard.add_drop_in(lab, host, "")
    lines = machine.execute(host, ["cat", _BLOCKS]).stdout.splitlines()
    blocks += [(int(height), block_hash) for height, block_hash in map(str.split, lines)]


def list_replaced(host: Host, blocks: _Blocks) -> list[int]:
    """Return the heights at which a host's execution client now has another block."""
    return [
        height
        for height, block_hash in blocks
        if execution.call_rpc(host, "eth_getBlockByNumber", hex(height), False)["hash"] != block_hash
    ]
