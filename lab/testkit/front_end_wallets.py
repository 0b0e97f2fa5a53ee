# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wallets that use the front ends of an EVM chain at the same time, each with an account of its own."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from eth_account import Account

from lab import execution
from lab.execution.traffic import CHAIN_ID, FEES
from lab.settings import Host, Settings
from lab.shell import wait_for
from lab.testkit.wallet import Audit, Wallet

_FUNDS_WEI = 10**18
_TRANSFER_GAS = 21_000
_TRANSACTIONS_PER_S = 1.0


class Endpoint(NamedTuple):
    http_url: str
    websocket_url: str


class FrontEndWallet(Wallet):
    """A wallet that knows only an endpoint. It gets its funds through `host`, which has to stay in sync until then."""

    def __init__(self, lab: Settings, host: Host, endpoint: Endpoint) -> None:
        super().__init__(lab, host, _TRANSACTIONS_PER_S)
        self._http_url = endpoint.http_url
        self._ws_url = endpoint.websocket_url
        funder = self._account
        self._account = Account.create()
        nonce = int(execution.call_rpc(host, "eth_getTransactionCount", funder.address, "pending"), 16)
        transfer = {"to": self._account.address, "value": _FUNDS_WEI, "gas": _TRANSFER_GAS, "nonce": nonce}
        signed = funder.sign_transaction({**transfer, "chainId": CHAIN_ID, **FEES})
        execution.call_rpc(host, "eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())

        def describe_funds() -> str | None:
            balance = execution.call_rpc(host, "eth_getBalance", self._account.address, "latest")
            return None if int(balance, 16) else "no balance"

        wait_for("the wallet's funds", describe_funds, timeout=120)


@contextlib.contextmanager
def run_wallets(lab: Settings, leader: Host, endpoints: Mapping[str, Endpoint]) -> Iterator[dict[str, Wallet]]:
    """Yield a wallet for each endpoint, by name, once all of them are served."""
    with contextlib.ExitStack() as stack:
        wallets = {name: stack.enter_context(FrontEndWallet(lab, leader, each)) for name, each in endpoints.items()}
        wait_for_deliveries(wallets)
        yield wallets


def wait_for_deliveries(wallets: Mapping[str, Wallet]) -> None:
    """Wait until each wallet has sent a new transaction, and has received its log and its head."""
    with ThreadPoolExecutor(len(wallets)) as pool:
        list(pool.map(Wallet.wait_for_delivery, wallets.values()))


def finish(wallets: Mapping[str, Wallet], host: Host) -> dict[str, Audit]:
    """Check that each wallet is served, and compare what it has sent and received with a host's chain."""
    with ThreadPoolExecutor(len(wallets)) as pool:
        audits = pool.map(lambda wallet: wallet.finish(host), wallets.values())
        return dict(zip(wallets, audits, strict=True))
