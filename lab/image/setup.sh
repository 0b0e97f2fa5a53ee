#!/bin/sh
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Runs once inside the new image, and sets up what all hosts of a lab have in common.
# Nothing here may be specific to a host. Keys, names and IDs are written when a host is created.
set -eu

# Debian already has an unrelated group named operator.
useradd --create-home --uid 1000 --gid users --shell /bin/bash --comment 'lab operator' operator
install -d -m 0700 -o operator -g users /home/operator/.ssh
printf 'operator ALL=(ALL) NOPASSWD: ALL\n' >/etc/sudoers.d/operator
chmod 0440 /etc/sudoers.d/operator

cat >/etc/ssh/sshd_config.d/lab.conf <<'SSHD'
PasswordAuthentication no
PermitRootLogin no
UseDNS no
# By default, sshd starts to drop connections at random at ten parallel logins.
MaxStartups 100
# The default post-quantum key exchange costs 0.1 s of CPU time per login.
KexAlgorithms curve25519-sha256
SSHD
rm -f /etc/ssh/ssh_host_*

# A journal that survives a power cut, as on any server.
install -d -m 2755 -g systemd-journal /var/log/journal

# A real server boots without firewall rules, but here the network namespace outlives a reboot.
cat >/etc/systemd/system/boot-without-rules.service <<'UNIT'
[Unit]
Description=Forget the firewall rules of before this boot
DefaultDependencies=no
ConditionPathExists=/usr/sbin/nft
Before=network-pre.target ufw.service
Wants=network-pre.target

[Service]
Type=oneshot
ExecStart=/usr/sbin/nft flush ruleset

[Install]
WantedBy=sysinit.target
UNIT
systemctl enable boot-without-rules.service >/dev/null 2>&1

# No timer may start background work during a measurement.
systemctl mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer fstrim.timer \
    man-db.timer console-getty.service systemd-networkd.service systemd-resolved.service >/dev/null 2>&1

# A container engine starts at boot only if a scenario enables it, see lab/testkit/container.py.
# Likewise, a scenario enables a firewall if it needs one.
for unit in containerd.service docker.service docker.socket podman-auto-update.service podman-auto-update.timer \
    podman-restart.service podman.service podman.socket firewalld.service; do
    [ ! -e "/lib/systemd/system/$unit" ] || systemctl disable "$unit" >/dev/null 2>&1
done

# At every boot and daemon-reload, generators scan for boot options, disks and init scripts that no lab host has.
install -d /etc/systemd/system-generators
for generator in /lib/systemd/system-generators/*; do
    ln -s /dev/null "/etc/systemd/system-generators/${generator##*/}"
done

apt-get clean
rm -rf /var/lib/apt/lists/* /var/log/apt /var/log/dpkg.log /var/log/bootstrap.log
rm -f /etc/hostname /etc/resolv.conf
: >/etc/machine-id
