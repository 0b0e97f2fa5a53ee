# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A JSON-RPC client for Celestia nodes and the DA stand-in."""

from __future__ import annotations

import contextlib
import http.client
import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from lab import network
from lab.errors import LabError

# A submission returns only after the next DA block.
TIMEOUT_S = 60.0


class DaError(LabError):
    """A call failed. `status` is the HTTP status, 0 without a response. `code` is the JSON-RPC error code, if any."""

    def __init__(self, message: str, status: int = 0, code: int | None = None) -> None:
        super().__init__(message)
        self.status, self.code = status, code


@dataclass(frozen=True)
class DaClient:
    """`netns` is the network namespace in which `url` is valid; None is that of the lab machine."""

    url: str
    token: str | None = field(default=None, repr=False)
    netns: Path | None = None

    def request(self, method: str, body: str | None = None, headers: dict[str, str] | None = None) -> tuple[int, bytes]:
        """Send one HTTP request, and return the status and the body of the response."""
        authorization = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        connection = http.client.HTTPConnection(urlsplit(self.url).netloc, timeout=TIMEOUT_S)
        try:
            with network.inside(self.netns) if self.netns else contextlib.nullcontext():
                connection.connect()
            connection.request(method, "/", body, {**authorization, **(headers or {})})
            response = connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            raise DaError(f"{self.url}: {error}") from error
        finally:
            connection.close()

    def call(self, method: str, *params: Any) -> Any:
        request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        status, body = self.request("POST", request, {"Content-Type": "application/json"})
        try:
            response = json.loads(body)
        except ValueError:
            raise DaError(f"{self.url}: HTTP {status} {body[:200]!r}", status) from None
        if "error" in response:
            raise DaError(response["error"]["message"], status, response["error"]["code"])
        return response.get("result")

    def height(self, method: str = "header.LocalHead") -> int:
        """The height of the header that a method without parameters returns."""
        return int(self.call(method)["header"]["height"])
