# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the lab's sequencer into a Compose project with its execution client, a common way to run a rollup."""

from __future__ import annotations

import json
import os
from pathlib import Path

from lab import chain, execution, machine
from lab.execution import releases
from lab.settings import Host, Settings
from lab.shell import run
from lab.testkit.container import HOME_IN_VOLUME, into_engine

LOADER = "/usr/local/lib/image/ld-linux.so"
"""The dynamic loader of a binary that runs only inside its image."""
# This makes the Go compiler link a binary dynamically, without a C compiler.
_NEEDS_LIBC = """\
package main

import _ "unsafe"

//go:cgo_import_dynamic _ _ "libc.so.6"
"""

# Python and its standard library, for the proxy between node and client, and for the ev-reth stand-in.
PYTHON_IMAGE = r"""
library=$(/usr/bin/python3 -c 'import os; print(os.path.dirname(os.__file__))')
mkdir --parents "/root/image$library" /root/image/root
cp "$(readlink --canonicalize /usr/bin/python3)" /root/image/usr/bin/ev-reth
ln /root/image/usr/bin/ev-reth /root/image/usr/bin/python3
cp --recursive --dereference "$library/." "/root/image$library"
cp /root/proxy.py "/root/image$library/proxy.py"
cp /root/reth_standin.py "/root/image$library/sitecustomize.py"
ldd /usr/bin/python3 "$library"/lib-dynload/*.so | grep --only-matching --perl-regexp '=> \K/[^ ]*' | sort --unique |
    xargs cp --dereference --target-directory=/root/image/lib
"""
# Follows PYTHON_IMAGE. The collection looks for a flag's name in the client's binary.
NAME_FLAGS = "cat /root/reth_flags >>/root/image/usr/bin/ev-reth\n"
# A node that needs the loader and the C library of its image.
_NODE = """
cp /root/evnode /root/image/usr/bin/evnode
mkdir --parents "/root/image$(dirname @loader@)"
cp --dereference /lib64/ld-linux-*.so.* /root/image@loader@
"""
# A script writes the passphrase from a variable to a file before it starts the node. The execution client keeps its
# data, and the node reaches it only by its service name.
_PROJECT = """
systemctl disable --quiet --now @client_unit@
rm /etc/systemd/system/@client_unit@.service
mkdir --parents /srv/chain
cd /srv/chain
cat > entrypoint.sh <<'SCRIPT'
#!/bin/sh
set -e
umask 077
echo "$SIGNER_PASSPHRASE" > /root/.chain/passphrase
cat /jwt/jwt.hex > /run/jwt.hex
/usr/bin/evnode start --home=/root/.chain --evnode.node.aggregator=true --evnode.rpc.address=0.0.0.0:@rpc_port@ \\
    --evnode.signer.passphrase_file=/root/.chain/passphrase --evm.eth-url="$EVM_ETH_URL" \\
    --evm.engine-url="$EVM_ENGINE_URL" --evm.jwt-secret-file=/run/jwt.hex \\
    --evm.genesis-hash=@genesis_hash@ --evm.fee-recipient=@fee_recipient@
SCRIPT
echo "SIGNER_PASSPHRASE=$(cat "$DATA/passphrase")" > .env
cat > docker-compose.yml <<'COMPOSE'
version: "3.8"
services:
@client_services@
  sequencer:
    image: sequencer:1
    restart: unless-stopped
    depends_on: [execution]
    entrypoint: ["/bin/sh", "/entrypoint.sh"]
    environment:
      SIGNER_PASSPHRASE: ${SIGNER_PASSPHRASE}
      EVM_ETH_URL: http://execution:@node_eth_port@
      EVM_ENGINE_URL: http://execution:@node_engine_port@
    ports: ["127.0.0.1:@rpc_port@:@rpc_port@", "@p2p_port@:@p2p_port@"]
    tmpfs: [/run]
    volumes: ["data:/root/.chain", "@client_home@/jwt.hex:/jwt/jwt.hex:ro", "./entrypoint.sh:/entrypoint.sh:ro"]
  monitor:
    image: sequencer:1
    restart: unless-stopped
    depends_on: [sequencer]
    entrypoint: [/bin/sh, -c, "while sleep 1; do geth attach --exec eth.blockNumber http://execution:@eth_port@; done"]
volumes:
  data: {external: true, name: seqdata}
COMPOSE
docker-compose up --detach
"""
# A static geth binary, and a proxy in its network namespace through which the node reaches it.
_GETH = """\
  execution:
    image: sequencer:1
    restart: unless-stopped
    entrypoint: [/usr/bin/geth, --datadir=/data, --networkid=7331, --nodiscover, --maxpeers=0, --port=0, --ipcdisable]
    command:
      - --syncmode=full
      - --gcmode=archive
      - --history.logs.disable
      - --log.file=/var/log/geth.log
      - --http
      - --http.addr=0.0.0.0
      - --http.vhosts=*
      - --http.api=eth,net,web3,txpool,debug,testing
      - --authrpc.addr=0.0.0.0
      - --authrpc.vhosts=*
      - --authrpc.jwtsecret=/jwt/jwt.hex
    ports: ["127.0.0.1:@eth_port@:8545"]
    volumes: ["@client_home@:/data", "@client_home@/jwt.hex:/jwt/jwt.hex:ro"]
  translator:
    image: sequencer:1
    restart: unless-stopped
    network_mode: service:execution
    entrypoint: [/usr/bin/python3, /proxy.py, "8545", "8551", "8645", "8651", 0.0.0.0]
    volumes: ["/root/proxy.py:/proxy.py:ro"]"""
# As in ev-node's Compose project for reth: started by a shell, with all ports published, using files from the image.
_RETH = """\
  execution:
    image: sequencer:1
    restart: unless-stopped
    entrypoint: /bin/sh -c
    command:
      - |
        ev-reth node --chain /chain/genesis.json --datadir /data --metrics 0.0.0.0:9001 --disable-discovery \\
          --authrpc.addr 0.0.0.0 --authrpc.port 8551 --authrpc.jwtsecret /jwt/jwt.hex --http --http.addr 0.0.0.0 \\
          --http.port 8545 --http.api eth,net,txpool --p2p-secret-key /data/p2p.key \\
          --ws --ws.addr 0.0.0.0 --ws.port 8546 \\
          --engine.always-process-payload-attributes-on-canonical-head --log.file.directory /root/logs
    ports: ["9001:9001", "30303:30303", "@eth_port@:8545", "@engine_port@:8551", "8546:8546"]
    volumes:
      - "@client_home@:/data"
      - "@client_home@/genesis.json:/chain/genesis.json:ro"
      - "@client_home@/jwt.hex:/jwt/jwt.hex:ro\""""


def into_compose(lab: Settings) -> None:
    """Run the sequencer from an entrypoint script in a Compose project, with geth and a proxy between the two."""
    _into_project(lab, _GETH, execution.PROXY_PORTS)


def into_compose_with_reth(lab: Settings) -> None:
    """Run the sequencer in a Compose project with a client that takes reth's flags. Both binaries need their image."""
    machine.install_binary(lab.hosts[0], _build_dynamic_node(lab), "/root/evnode")
    # Real genesis files are larger than the 4 MiB that a secret file may have.
    machine.execute(lab.hosts[0], ["sh", "-c", f"printf '%5000000s' '' >> {execution.HOME}/genesis.json"])
    _into_project(lab, _RETH, (execution.ETH_PORT, execution.ENGINE_PORT), PYTHON_IMAGE + _NODE)


def _build_dynamic_node(lab: Settings) -> Path:
    """Build the stand-in as a binary that needs ``LOADER``. A real node binary is returned unchanged."""
    if os.environ.get("EVNODE_BINARY"):
        return chain.binary(lab)
    source, overlay, binary = (lab.state / name for name in ("needs_libc.go", "overlay.json", "evnode-of-image"))
    directory = lab.checkout / "lab" / "standin"
    source.write_text(_NEEDS_LIBC, encoding="ascii")
    overlay.write_text(json.dumps({"Replace": {str(directory / source.name): str(source)}}), encoding="utf-8")
    build = [
        "go",
        "build",
        "-C",
        str(directory),
        "-overlay",
        str(overlay),
        "-ldflags",
        f"-I {LOADER}",
        "-o",
        str(binary),
    ]
    run(build, env={**os.environ, "CGO_ENABLED": "0"}, timeout=300)
    return binary


def copy_scripts(host: Host) -> None:
    """Copy the files that ``PYTHON_IMAGE`` and ``NAME_FLAGS`` need, for the release in LAB_EV_RETH."""
    release = releases.select_release()
    files = {
        "proxy.py": Path(execution.__file__).with_name("proxy.py").read_text(encoding="utf-8"),
        "reth_standin.py": releases.render_standin(release),
        "reth_flags": release.idle_flag,
    }
    for name, text in files.items():
        machine.execute(host, ["tee", f"/root/{name}"], stdin=text)


def _into_project(lab: Settings, client: str, ports: tuple[int, int], image: str = PYTHON_IMAGE) -> None:
    """Start the project, with the node using the client at these ports. The lab needs an execution client."""
    host = lab.hosts[0]
    copy_scripts(host)
    if execution.needs_proxy():
        for member in lab.hosts:  # new members get the proxy together with the client
            machine.execute(member, ["systemctl", "disable", "--quiet", "--now", "evm-proxy"])
    names = {
        "client": execution.BINARY,
        "client_unit": execution.UNIT,
        "client_home": execution.HOME,
        "eth_port": str(execution.ETH_PORT),
        "engine_port": str(execution.ENGINE_PORT),
        "node_eth_port": str(ports[0]),
        "node_engine_port": str(ports[1]),
        "genesis_hash": execution.wait_until_ready(host),
        "fee_recipient": execution.FEE_RECIPIENT,
        "loader": LOADER,
    }
    into_engine(lab, HOME_IN_VOLUME + _PROJECT.replace("@client_services@", client), names, image)
