# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read-only JSON-RPC client for an execution client."""

from __future__ import annotations

import base64
import contextlib
import glob
import hashlib
import hmac
import json
import math
import re
import time
import typing as t

from .._system.errors import HaError, printable
from .._system.files import read_bytes
from .._system.json_text import parse_json
from .._system.paths import CONFIG_DIR
from .._system.socket_priority import LOCAL_SERVICE
from .._system.trusted_path import join
from .._system.unit_file import read_arguments_file
from . import http_client
from .flags import HIDDEN, execution_url, mask_client_url
from .rpc import bare_hex

# A height has 64 bits, a hash 256.
_HEX = re.compile(r"(0x)?[0-9a-fA-F]{1,64}\Z")
_PRUNED_HISTORY = 4444  # EIP-4444

POOL_METHOD = "txpoolExt_getTxs"


class ExecutionError(HaError):
    """An execution client did not return the expected response."""


class UnauthorizedError(ExecutionError):
    """An execution client has rejected the credentials, with HTTP status 401 or 403."""


class DownError(ExecutionError):
    """An execution client has refused or closed the connection."""


class RefusedError(ExecutionError):
    """An execution client has returned a JSON-RPC error."""


class PrunedError(RefusedError):
    """An execution client no longer has a block."""


class ExecutionClient:
    """Client for the few JSON-RPC methods that the collection needs."""

    def __init__(
        self, url: str, *, timeout: float = 2.0, total: float = math.inf, jwt_secret: str = "", jwt: str = ""
    ) -> None:
        """``url`` may contain credentials. A bare host:port means http.

        If the credentials are masked, as in a sequencer's profile, the URL in this host's configuration is used. The
        Engine API needs ``jwt_secret``, the content of its file, or a ``jwt`` signed with it. ``timeout`` limits each
        request, and ``total`` all requests together.
        """
        address = url if "://" in url else f"http://{url}"
        self.url = http_client.mask_url(address)
        if HIDDEN in address:
            address = _find_unmasked_url(address) or address
        self._server = http_client.Server(address, timeout=timeout, total=total, priority=LOCAL_SERVICE)
        self._jwt_secret, self._jwt = jwt_secret, jwt

    def block(self, height: int | None) -> dict[str, t.Any]:
        """Return ``height`` and ``hash`` (hex) of a block, or of the latest block if ``height`` is None."""
        return self._block("latest" if height is None else hex(height))

    def height(self) -> int:
        """Return the height of the latest block, without the cost of listing its transactions."""
        return self._call_for_number("eth_blockNumber", "height")

    def read_head(self) -> tuple[int, int]:
        """Return the height and the timestamp of the latest block."""
        block = self._call("eth_getBlockByNumber", ["latest", False])
        try:
            return int(block["number"], 16), int(block["timestamp"], 16)
        except (KeyError, TypeError, ValueError):
            raise ExecutionError(f"{self.url} did not return the number and timestamp of its latest block") from None

    def list_scheduled_forks(self) -> list[int] | None:
        """Return the times of the next and the last fork (EIP-7910), None if the client does not show them."""
        try:
            config = self._call("eth_config", [])
            return [int(config[key]["activationTime"]) for key in ("next", "last") if config.get(key)]
        except (RefusedError, AttributeError, KeyError, TypeError, ValueError):
            return None

    def state_root(self, height: int) -> str | None:
        block = self._call("eth_getBlockByNumber", [hex(height), False])
        return bare_hex(block.get("stateRoot")) if isinstance(block, dict) else None

    def list_transactions(self, height: int) -> list[str]:
        """Return the hashes of a block's transactions."""
        block = self._call("eth_getBlockByNumber", [hex(height), False])
        hashes = block.get("transactions") if isinstance(block, dict) else None
        if not isinstance(hashes, list):
            raise ExecutionError(f"{self.url} has no block {height}")
        return [printable(str(each)) for each in hashes]

    def raw_transaction(self, transaction_hash: str) -> str:
        """Return a transaction as ``eth_sendRawTransaction`` takes it."""
        raw = self._call("eth_getRawTransactionByHash", [transaction_hash])
        if not isinstance(raw, str) or not re.fullmatch("0x[0-9a-fA-F]+", raw):
            raise ExecutionError(f"{self.url} has no transaction {transaction_hash}")
        return raw

    def create_filter(self) -> str:
        """Return the ID of a new block filter."""
        return str(self._call("eth_newBlockFilter", []))

    def remove_filter(self, filter_id: str) -> bool:
        """Return whether the client had this filter."""
        return self._call("eth_uninstallFilter", [filter_id]) is True

    def chain_id(self) -> int:
        return self._call_for_number("eth_chainId", "chain id")

    def _call_for_number(self, method: str, name: str) -> int:
        value = self._call(method, [])
        if not isinstance(value, str) or not _HEX.match(value):
            raise ExecutionError(
                f"{self.url} returned the {name} {printable(repr(value), 80)}, which is not a hex number"
            )
        return int(value, 16)

    def engine_methods(self) -> list[str]:
        """Return the methods of the Engine API that the client supports."""
        return [printable(str(name)) for name in self._call("engine_exchangeCapabilities", [[]]) or []]

    def syncing(self) -> bool:
        """Return whether the client is fetching blocks from peers, which a client driven by its node never does.

        geth also reports progress while it has every block but is still indexing transactions. Its highest block is
        then the last one that a peer has announced, or 0.
        """
        progress = self._call("eth_syncing", [])
        if not isinstance(progress, dict):
            return progress is not False
        try:
            return int(progress["currentBlock"], 16) < int(progress["highestBlock"], 16)
        except (KeyError, TypeError, ValueError):
            return True

    def _block(self, name: str) -> dict[str, t.Any]:
        block = self._call("eth_getBlockByNumber", [name, False])
        if not isinstance(block, dict):
            raise ExecutionError(f"{self.url} has no block {name}")
        number, digest = block.get("number"), block.get("hash")
        if not all(isinstance(value, str) and _HEX.match(value) for value in (number, digest)):
            values = " and ".join(printable(repr(value), 80) for value in (number, digest))
            raise ExecutionError(
                f"{self.url} did not return the number and hash of block {name} in hex, but {values}. Check that this "
                "is the URL of an execution client"
            )
        return {"height": int(str(number), 16), "hash": bare_hex(digest)}

    def serves_pool(self) -> bool:
        """Return whether the client answers the call with which a leader fetches transactions. It removes none."""
        try:
            self._call(POOL_METHOD, [])
        except RefusedError:
            return False
        return True

    def list_pending(self) -> set[str] | None:
        """Return a text for each transaction that could be included now, None if the client does not show its pool."""
        pending = self.list_all_pending()
        return self.list_next_pending() if pending is None else pending

    def list_next_pending(self) -> set[str] | None:
        """Return the transactions that a leader would fetch now, None if the client is no ev-reth."""
        try:
            return set(self._call(POOL_METHOD, []) or ())
        except RefusedError:
            return None
        except TypeError as exc:
            raise ExecutionError(f"{self.url} returned its pool in an unknown format") from exc

    def list_all_pending(self) -> set[str] | None:
        """Return the sender and nonce of each pending transaction, None without the API ``txpool``."""
        try:
            pending = self._call("txpool_inspect", [])["pending"]
            return {f"{sender} {nonce}" for sender, nonces in pending.items() for nonce in nonces}
        except RefusedError:
            return None
        except (AttributeError, KeyError, TypeError) as exc:
            raise ExecutionError(f"{self.url} returned its pool in an unknown format") from exc

    def version(self) -> str:
        return printable(str(self._call("web3_clientVersion", [])))

    def _call(self, method: str, params: list[t.Any]) -> t.Any:
        request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        jwt = make_jwt(self._jwt_secret) if self._jwt_secret else self._jwt
        headers = {"Authorization": f"Bearer {jwt}"} if jwt else {}
        try:
            status, body = self._server.request(json_body=request, headers=headers)
            if status != 200:
                error_type = UnauthorizedError if status in (401, 403) else ExecutionError
                raise error_type(f"{self.url} answered {status} to {method}")
            reply = parse_json(body)
        except http_client.HttpError as exc:
            failure = DownError if exc.kind in ("refused", "empty") else ExecutionError
            # pylint does not follow the base class of HttpError into another package.
            # pylint: disable-next=bad-exception-cause
            raise failure(f"{self.url} did not respond to {method}: {exc.reason}") from exc
        except ValueError as exc:
            raise ExecutionError(f"{self.url} did not respond to {method}: {exc}") from exc
        if not isinstance(reply, dict) or reply.get("error"):
            error = reply.get("error") if isinstance(reply, dict) else reply
            is_pruned = isinstance(error, dict) and error.get("code") == _PRUNED_HISTORY
            raise (PrunedError if is_pruned else RefusedError)(f"{self.url} refused {method}: {printable(str(error))}")
        return reply.get("result")


def normalize_jwt_secret(secret: bytes) -> bytes:
    """Return the hex digits of a secret, without the prefix and the whitespace that clients ignore."""
    return secret.strip().lower().removeprefix(b"0x")


def make_jwt(secret: str) -> str:
    """Return a fresh JWT for Engine API authentication. Clients accept it for one minute."""

    def encoded(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

    parts = ({"alg": "HS256", "typ": "JWT"}, {"iat": int(time.time())})
    text = ".".join(encoded(json.dumps(part).encode()) for part in parts)
    try:
        key = bytes.fromhex(bare_hex(secret.strip()) or "")
    except ValueError:
        raise ExecutionError("The JWT secret is not valid hex. Check the contents of its file") from None
    return f"{text}.{encoded(hmac.new(key, text.encode(), hashlib.sha256).digest())}"


def _find_unmasked_url(masked_url: str) -> str | None:
    """Return the URL in a member's command line whose masked form is ``masked_url``; None if none is found."""
    for found in sorted(glob.glob(f"{CONFIG_DIR}/*/*/args.env")):
        path = join(CONFIG_DIR, *found.split("/")[-3:])
        with contextlib.suppress(HaError):
            url = execution_url(read_arguments_file((read_bytes(path) or b"").decode("utf-8", "surrogateescape")))
            if url and mask_client_url(url) == masked_url:
                return url
    return None


def read_genesis_hash(client: ExecutionClient) -> str | None:
    """Return the hash of block 0, or None if the client has pruned it."""
    try:
        return str(client.block(0)["hash"])
    except PrunedError:
        return None


def read_facts(url: str, *, timeout: float = 2.0) -> dict[str, t.Any]:
    """Return ``version``, ``genesis_hash``, ``height`` and ``hash`` of a client, with a ``reason`` on failure."""
    facts: dict[str, t.Any] = dict.fromkeys(("version", "genesis_hash", "height", "hash", "reason"))
    client = ExecutionClient(url, timeout=timeout)
    try:
        with contextlib.suppress(RefusedError):  # ev-node does not need the web3 API
            facts["version"] = client.version()
        facts["genesis_hash"] = read_genesis_hash(client)
        facts.update(client.block(None))
    except ExecutionError as exc:
        facts["reason"] = exc.message
    return facts
