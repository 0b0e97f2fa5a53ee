# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the lab's sequencer into a container or a terminal session, as operators run it without a systemd unit."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path

from lab import chain, machine, network
from lab.layout import render
from lab.settings import Host, Settings

# Before Debian 13, docker.io includes the command line client.
_CLIENT = "" if os.environ.get("LAB_DEBIAN") in ("11", "12") else " docker-cli"
DOCKER_PACKAGES = f"docker.io{_CLIENT}"
PACKAGES = f"docker-compose {DOCKER_PACKAGES} podman tmux"
"""The packages that the lab's hosts need for this, see LAB_PACKAGES."""

# systemd-nspawn mounts the cgroup hierarchy read-only, but containers need their own cgroups.
_CGROUPS = """
cat > /etc/systemd/system/writable-cgroups.service <<'UNIT'
[Unit]
Before=docker.service podman-restart.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'for path in /sys/fs/cgroup /sys/fs/cgroup/*/; do mount -o remount,bind,rw $path; done; true'

[Install]
WantedBy=multi-user.target
UNIT
systemctl enable --quiet --now writable-cgroups.service
"""
_ENGINE = """
# /proc/sys is read-only too, so Docker 26 cannot disable IPv6 in a container.
mkdir --parents /etc/systemd/system/docker.service.d
printf '[Service]\\nEnvironment=DOCKER_ALLOW_IPV6_ON_IPV4_INTERFACE=1\\n' \\
    > /etc/systemd/system/docker.service.d/lab.conf
systemctl daemon-reload
systemctl enable --quiet --now containerd.service docker.socket docker.service
"""
# The image has a shell for entrypoint scripts, and the tools that simulate a compromised container.
_IMAGE = """
mkdir --parents /root/image/usr/bin /root/image/tmp /root/image/bin /root/image/lib /root/image/lib64
cp @binary@ /root/image/usr/bin/evnode
[ ! -e @client@ ] || cp @client@ /root/image/usr/bin/geth
cp /usr/bin/dash /root/image/bin/sh
cp --dereference /lib64/ld-linux-*.so.* /root/image/lib64/
for tool in dash cat chmod ln mknod mv rm sleep; do
    cp /usr/bin/$tool /root/image/usr/bin/
    ldd /usr/bin/$tool | grep --only-matching '/lib/[^ ]*' | xargs cp --dereference --target-directory=/root/image/lib
done
"""
_IMPORT = "tar --create --directory=/root/image . | docker import - sequencer:1\n"
_OUT_OF_THE_UNIT = """
set -eu
systemctl disable --quiet --now @unit@
rm --recursive --force /etc/systemd/system/@unit@.service*
systemctl daemon-reload
"""
HOME_IN_VOLUME = """
docker volume create seqdata
DATA=$(docker volume inspect seqdata --format '{{.Mountpoint}}')
rmdir "$DATA"
mv @home@ "$DATA"
chown --recursive 0:0 "$DATA"
sed --in-place 's#@home@#/root/.chain#' "$DATA/config/evnode.yaml"
"""
# Podman cannot use overlayfs inside a lab host.
_PODMAN = """
mkdir --parents /etc/containers /root/image/usr/bin
printf '[storage]\\ndriver="vfs"\\nrunroot="/run/containers/storage"\\ngraphroot="/var/lib/containers/storage"\\n' \\
    > /etc/containers/storage.conf
systemctl enable --quiet podman-restart.service podman.service podman.socket
cp @binary@ /root/image/usr/bin/evnode
tar --create --directory=/root/image . | podman import - sequencer:1
"""
# Quadlet generates a unit at each boot, which creates a new container at each start. The lab's image masks all
# generators. Podman 4.3 of Debian 12 has no Quadlet, and podman-restart.service starts the container there.
_QUADLET = """
COMMAND="/usr/bin/evnode start --home=/root/.chain --evnode.node.aggregator=true \\
    --evnode.signer.passphrase_file=/root/.chain/passphrase @application@"
if [ ! -e /usr/libexec/podman/quadlet ]; then
    podman run --detach --name=sequencer --restart=always --network=host --volume=seqdata:/root/.chain \\
        sequencer:1 $COMMAND
    exit
fi
rm /etc/systemd/system-generators/podman-system-generator
mkdir --parents /etc/containers/systemd
cat > /etc/containers/systemd/sequencer.container <<UNIT
[Unit]
After=writable-cgroups.service

[Container]
Image=localhost/sequencer:1
Network=host
Volume=seqdata:/root/.chain
Exec=$COMMAND

[Service]
Restart=always

[Install]
WantedBy=multi-user.target
UNIT
systemctl daemon-reload
systemctl start sequencer
"""
# Runs as the unit's former service account, in its home directory. `start_in_a_loop` of account.sh uses run.sh.
_TERMINAL = """
echo "start --home=@home@ --evnode.node.aggregator=true --evnode.signer.passphrase_file=@passphrase_file@ \\
    @application@" > @user_home@/arguments
cat > @user_home@/run.sh <<'SCRIPT'
cd @user_home@
export DA_TOKEN=s3cr3t
while true; do
    bin/evnode start --home=@home@ --evnode.node.aggregator=true --evnode.da.auth_token=$DA_TOKEN \\
        --evnode.signer.passphrase_file=.chain/passphrase @application@
    sleep 0.1
done
SCRIPT
runuser --user @user@ -- install -D @binary@ @user_home@/bin/evnode
runuser --user @user@ -- env --chdir=@user_home@ SHELL=/bin/sh \\
    tmux new-session -d -s chain "@binary@ $(cat @user_home@/arguments)"
"""


def into_podman(lab: Settings) -> None:
    """Run the sequencer alone in a Podman container, from a unit that Quadlet generates."""
    _move(lab, _CGROUPS + _PODMAN + HOME_IN_VOLUME.replace("docker", "podman") + _QUADLET)


def into_terminal(lab: Settings) -> None:
    """Run the sequencer in tmux, as the unit's former service account and with the same home."""
    _move(lab, _TERMINAL)


def sh(lab: Settings, host: Host, script: str, names: Mapping[str, str] | None = None, *, check: bool = True) -> str:
    """Run a script as root on a host, with ``names`` and the layout's placeholders filled in. Return its output."""
    layout = lab.layout.names(address=host.address, da_address=chain.da_address(lab))
    done = machine.execute(host, ["sh", "-c", render(script, {**layout, **(names or {})})], check=check, timeout=180)
    return done.stdout + done.stderr


def start_docker(lab: Settings, host: Host) -> None:
    with network.inside(host.netns_path):
        # Docker does not start without IP forwarding, and the host itself cannot enable it.
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1", encoding="ascii")
    sh(lab, host, f"set -eu{_CGROUPS}{_ENGINE}")


def into_engine(lab: Settings, script: str, names: Mapping[str, str], image: str = "") -> None:
    """Remove the sequencer's unit, build an image, which the script ``image`` may extend, and run a script."""
    start_docker(lab, lab.hosts[0])
    _move(lab, _IMAGE + image + _IMPORT + script, names)


def _move(lab: Settings, script: str, names: Mapping[str, str] | None = None) -> None:
    sh(lab, lab.hosts[0], _OUT_OF_THE_UNIT + script, names)
    chain.wait_for_blocks(lab, lab.hosts[0], above=1)
