# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""nginx as the TLS front end of a member's client port: on the host itself, or in a Docker container."""

from __future__ import annotations

import re

from lab import machine
from lab.settings import CHECKOUT, Host, Settings
from lab.testkit import container

PACKAGES = f"nginx-light {container.DOCKER_PACKAGES}"
HOST_PORT, CONTAINER_PORT = 443, 8443
PROXY_PORT = 9311
"""On loopback, it leads through the proxy even if local programs bypass it at the client port."""
_APPLICATION_PORT = 9090

_CERTIFICATE = """
mkdir --parents /etc/ssl/rpc && cd /etc/ssl/rpc
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=rpc -keyout key.pem -out cert.pem
"""
# The container has the host's nginx, and Docker's default bridge with a published port.
_CONTAINER = f"""
set -eu
mkdir --parents /root/image/tmp /root/image/var/lib/nginx /root/image/var/log/nginx /root/image/run
cp --archive /bin /lib /lib64 /sbin /root/image/
mkdir /root/image/etc && cp /etc/passwd /etc/group /root/image/etc/
tar --create --directory=/root/image . | docker import - nginx:1
gateway=$(docker network inspect bridge --format '{{{{(index .IPAM.Config 0).Gateway}}}}')
{{ echo 'user www-data; daemon off; events {{}} http {{'; sed "s/127.0.0.1/$gateway/" /root/rpc.conf; echo '}}'; }} \\
    >/root/nginx.conf
docker run --detach --publish {CONTAINER_PORT}:{HOST_PORT} --volume /usr:/usr:ro \\
    --volume /etc/ssl/rpc:/etc/ssl/rpc:ro --volume /root/nginx.conf:/nginx.conf:ro \\
    nginx:1 /usr/sbin/nginx -c /nginx.conf
"""


def _write_example(host: Host, path: str, port: int) -> None:
    """Write the configuration that the manual shows, with `port` in the place of the proxy's."""
    manual = (CHECKOUT / "docs" / "migrate" / "clients.md").read_text(encoding="utf-8")
    (example,) = re.findall(r"```nginx\n(.*?)```", manual, re.DOTALL)
    example = example.replace(f":{PROXY_PORT}", f":{port}")
    machine.execute(host, ["sh", "-ec", f"{_CERTIFICATE}cat >{path}"], stdin=example)


def start_on_host(host: Host, port: int = _APPLICATION_PORT) -> None:
    _write_example(host, "/etc/nginx/conf.d/rpc.conf", port)
    machine.execute(host, ["systemctl", "restart", "nginx"])


def reload_on_host(host: Host, port: int) -> None:
    """Point a running nginx at another port."""
    _write_example(host, "/etc/nginx/conf.d/rpc.conf", port)
    machine.execute(host, ["sh", "-ec", "systemctl reload nginx; sync --file-system /"])


def start_in_container(lab: Settings, host: Host) -> None:
    _write_example(host, "/root/rpc.conf", _APPLICATION_PORT)
    container.start_docker(lab, host)
    container.sh(lab, host, _CONTAINER)
