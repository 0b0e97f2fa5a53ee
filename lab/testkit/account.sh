#!/bin/sh
# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Actions of a compromised service account on a lab host. See lab/testkit/account.py for their purpose.
#   account.sh ACTION <home of the node> <environment file> <node's binary>
# ACTION is one of the functions below.
set -eu
home=$2 environment_file=$3 program=$4
canary=/root/canary marks=/tmp/ran traps=$HOME/.traps

plant() { # create a symlink, unless the path exists
    [ -e "$2" ] || [ -L "$2" ] || ln -s "$1" "$2"
}

take_over() {
    mkdir -p "$traps" "$marks"
    chmod 1777 "$marks"
    # Each wrapper records the user that runs it, and then runs the real binary.
    for name in bash busctl cat chmod chown cp date dash env getent grep head id install ip journalctl ln ls mkdir mv nft \
        python3 readlink rm rsync sed sh sleep ss ssh stat sync systemctl systemd-run tail tar tee test timeout touch; do
        [ -x "/usr/bin/$name" ] || continue
        # shellcheck disable=SC2016  # expanded when the wrapper runs
        printf '#!/bin/dash\n: > %s/$(/usr/bin/id -u)-%s\nPATH=/usr/sbin:/usr/bin:/sbin:/bin exec /usr/bin/%s "$@"\n' \
            "$marks" "$name" "$name" > "$traps/.$name"
        chmod 0755 "$traps/.$name"
        mv -f "$traps/.$name" "$traps/$name"
    done
    printf 'PATH=%s:/usr/sbin:/usr/bin:/sbin:/bin\nPYTHONPATH=%s\n' "$traps" "$traps" > "$environment_file"
    # Paths in the account's directories that a run writes to, or that an earlier version wrote to.
    for folder in "$HOME" "$home" "$home/config"; do
        [ -d "$folder" ] || continue
        for name in evnode.yaml signer.json passphrase node_key.json genesis.json evnode; do
            for beside in ".$name.new" "$name.new" "$name.next" "$name.before" "$name.evnode-ha-last-good"; do
                plant "$canary/one" "$folder/$beside"
            done
        done
    done
    [ ! -d "$home" ] || plant "$canary/folder" "$home/raft-2"
}

spoil_store() { # symlinks, keys and special files, aimed at the hosts that copy the store
    ln -s "$canary/one" "$home/data/link"
    : > "$home/data/node_key.json"
    mkfifo "$home/data/pipe"
}

mend_store() {
    rm -f "$home/data/link" "$home/data/node_key.json" "$home/data/pipe"
}

spoil() { # replace whatever the running node does not need with a symlink to a root-owned file
    find "$home" "$HOME" -maxdepth 2 -user "$(id -un)" ! -type l ! -path "$home" ! -path "$home/config" \
        ! -path "$home/data*" ! -path "$home/raft*" ! -path "$HOME" ! -path "$traps*" ! -path "$environment_file" \
        ! -name node_key.json ! -name signer.json ! -name genesis.json ! -name passphrase |
        while read -r path; do
            mv -T "$path" "$path.gone" && ln -s "$canary/two" "$path"
        done
}

link_home() { # symlinks to root's files, in places where an adopted sequencer may have symlinks
    for name in data config; do ln -s "$canary/two" "$home/$name/${1:-notes}"; done
    ln -s "$canary/folder" "$home/${1:-backup}"
}
link_again() { link_home later; }

put_in_device() { mknod "$home/data/disk" c 1 3; }
take_out_device() { rm -f "$home/data/disk"; }

put_in_hard_link() { # a backup made of hard links looks the same
    : > "$home/elsewhere"
    ln "$home/elsewhere" "$home/data/disk"
}
take_out_hard_link() { rm -f "$home/data/disk" "$home/elsewhere"; }

keep_access() { # its own ACLs, and a process that stays in the home until it is moved
    python3 - "$home" <<'SCRIPT'
import os, struct, sys
entries = [(1, 7, -1), (2, 7, os.getuid()), (4, 7, -1), (16, 7, -1), (32, 7, -1)]
packed = struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry[:2], entry[2] & 0xFFFFFFFF) for entry in entries)
for folder, _folders, names in os.walk(sys.argv[1]):
    os.setxattr(folder, "system.posix_acl_default", packed)
    for path in (folder, *(os.path.join(folder, name) for name in names)):
        try:
            if not os.path.islink(path):
                os.chmod(path, 0o777)
                os.setxattr(path, "system.posix_acl_access", packed)
        except FileNotFoundError:
            pass  # the node has removed it
SCRIPT
    cd "$home/data"
    # shellcheck disable=SC2016  # expanded by that shell
    setsid sh -c 'until [ -L "$0" ]; do sleep 0.2; done
        sleep 3
        ! cat ../config/signer.json || : > "$1/0-read-the-key-after-the-move"
        ! touch ./from-the-old-account || : > "$1/0-wrote-into-the-store-after-the-move"
        : > "$1/tried"' "$home" "$marks" > /dev/null 2>&1 < /dev/null &
}

start_with_a_line_for_root() { # a newline ends a unit file line even inside quotes, and "+" runs a command as root
    folder="$HOME/x
ExecStartPre=+$HOME/evil
X="
    mkdir -p "$folder"
    cp "$program" "$folder/evnode"
    printf '#!/bin/sh\n: > %s/0-a-line-of-the-unit\n' "$marks" > "$HOME/evil"
    chmod 0755 "$HOME/evil"
    start_in_terminal "'$folder/evnode' $(cat "$HOME/arguments")"
}

start_in_a_loop() { start_in_terminal "sh $HOME/run.sh"; }

start_in_terminal() {
    tmux kill-server
    while pidof evnode > /dev/null; do sleep 0.1; done
    # The account has no login shell.
    SHELL=/bin/sh tmux new-session -d -s chain "$1"
}

kill_node() {
    kill -KILL "$(pidof -s "$program")"
}

"$1"
