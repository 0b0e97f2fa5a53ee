# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The DA checks use the proxy that the node would use."""

from __future__ import annotations

import ssl
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.da_client import DaSettings, call, probe
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._node.egress_proxy import select_proxy


@pytest.mark.parametrize(
    ("url", "no_proxy", "expected"),
    [
        ("https://da.invalid", "", "http://tls:1"),
        ("wss://da.invalid", "a.invalid,.da.invalid,da.invalid:80", "http://tls:1"),
        ("ws://da.invalid", "", "http://plain:2"),
        ("http://192.0.2.1", "2.1,198.51.100.0/24", "http://plain:2"),
        ("http://localhost:1", "", None),
        ("http://127.0.0.2", "", None),
        ("http://[::1]:1", "", None),
        ("https://da.invalid", "*", None),
        ("https://da.invalid", "other, DA.invalid:443", None),
        ("https://a.da.invalid", "*.da.invalid", None),
        ("http://192.0.2.1", "192.0.2.0/24", None),
        ("http://da.invalid:port", "", None),
    ],
)
def test_the_proxy_is_selected_as_in_go(url: str, no_proxy: str, expected: str | None) -> None:
    variables = {"HTTPS_PROXY": "tls:1", "https_proxy": "unused", "http_proxy": "http://plain:2", "no_proxy": no_proxy}
    assert select_proxy(url, variables) == expected


@pytest.fixture
def proxy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """A proxy that answers for the DA node itself, with the request's target."""
    pem = str(tmp_path / "da.pem")
    request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=da -addext subjectAltName=DNS:da.invalid"
    subprocess.run([*request.split(), "-keyout", f"{pem}.key", "-out", pem], check=True, timeout=60)
    monkeypatch.setenv("SSL_CERT_FILE", pem)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pem, f"{pem}.key")

    class Handler(BaseHTTPRequestHandler):
        def do_CONNECT(self) -> None:
            if self._admit(needs_password=True):
                is_tls = self.path.endswith(":443")
                with tls.wrap_socket(self.request.dup(), server_side=True) if is_tls else self.request.dup() as tunnel:
                    Handler(tunnel, self.client_address, self.server)

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self._admit(needs_password="://" in self.path)
            self.wfile.write(b'{"result": "%s"}' % self.path.encode())

        def _admit(self, *, needs_password: bool) -> bool:
            is_valid = self.headers["Proxy-Authorization"] == ("Basic dXNlcjpwYXNz" if needs_password else None)
            self.send_response(200 if is_valid else 407)
            self.end_headers()
            return is_valid

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.mark.parametrize(("scheme", "target"), [("https", "/k"), ("ws", "/k"), ("http", "http://da.invalid:80/k")])
def test_calls_go_through_the_proxy(proxy: str, scheme: str, target: str) -> None:
    settings = DaSettings(f"{scheme}://da.invalid/k", proxy=f"http://user:pass@{proxy}")
    assert call(settings, "header.NetworkHead") == target
    access = probe(settings._replace(proxy=f"http://user:canary@{proxy}"))
    assert access["result"] == "unreachable" and "407" in access["reason"]
    assert proxy in access["node"] and "canary" not in str(access)
