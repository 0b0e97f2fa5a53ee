---
# Each entry has one fault, and exactly the results other than "ok" that preflight must report for it.
#   does: run on the host `on` (node-1 unless named) as root; settings: changed in its evnode.yaml, keeping the mtime
#   everywhere: run on every host as root, before that
#   groups, vars: the inventory; arguments: of ansible-playbook
#   finds: check ID: member, or list of members
# Placeholders are those of lab/layouts.
- fault: nothing
  finds: {}

# Inventory
- fault: no sequencer
  groups: {evnode_sequencer: [], evnode_joiners: [node-2, node-3, node-4]}
  finds: {no-sequencer: all}
- fault: two sequencers
  groups: {evnode_sequencer: [node-1, node-2], evnode_joiners: [node-3, node-4, node-5]}
  finds: {several-sequencers: "node-1, node-2"}
- fault: a joiner that is the sequencer too
  groups: {evnode_sequencer: [node-1], evnode_joiners: [node-1, node-2, node-3, node-4, node-5]}
  finds: {host-in-both-groups: node-1}
- fault: two members
  groups: {evnode_sequencer: [node-1], evnode_joiners: [node-2]}
  finds: {too-few-members: all}
- fault: four members
  groups: {evnode_sequencer: [node-1], evnode_joiners: [node-2, node-3, node-4]}
  finds: {even-members: all}
- fault: one node id twice
  vars: {node-3: {evnode_node_id: node-2}}
  finds: {duplicate-node-id: "node-2, node-3"}
- fault: a node id with an at sign
  vars: {node-3: {evnode_node_id: "node@3"}}
  finds: {bad-node-id: node-3}
- fault: one address twice
  vars: {node-3: {evnode_address: "@node_2@"}}
  finds: {duplicate-address: "node-2, node-3"}
- fault: an address that its host does not have
  vars: {node-3: {evnode_address: "@node_3@9"}}
  finds: {address-not-on-host: node-3}
- fault: one IPv6 address
  vars: {node-3: {evnode_address: "@ipv6@"}}
  finds: {mixed-ip-versions: all}
- fault: every address
  vars: {node-3: {evnode_address: 0.0.0.0}}
  finds: {bad-address: node-3}
- fault: loopback
  vars: {node-3: {evnode_address: 127.0.0.1}}
  finds: {bad-address: node-3}
- fault: none, names instead of addresses
  vars: {node-2: {evnode_address: two.example}, node-3: {evnode_address: three.example}}
  finds: {}
- fault: a raft port that is the P2P port
  arguments: [-e, "evnode_raft_port=@p2p_port@"]
  finds: {raft-port-clash: all, raft-port-open: "*"}
- fault: a raft port that is the RPC port
  arguments: [-e, "evnode_raft_port=@rpc_port@"]
  finds: {raft-port-clash: all, raft-port-open: "*"}
- fault: a raft port that the controller reaches too
  arguments: [-e, evnode_raft_port=5999]
  finds: {raft-port-open: "*"}
- fault: a setting that is misspelt
  vars: {node-3: {evnode_wipd: node-3}}
  finds: {unknown-setting: all}
- fault: a setting without effect
  arguments: [-e, '{"evnode_config_overrides": {"raft.node_id": "node-9"}}']
  finds: {config-override: all}
- fault: a setting that the node does not know
  arguments: [-e, '{"evnode_config_overrides": {"node.blocktime": "2s"}}']
  finds: {config-override: all}
- fault: a time that the node refuses
  arguments: [-e, '{"evnode_config_overrides": {"node.block_time": "2 seconds"}}']
  finds: {config-override: all}
- fault: a raft port that is none
  arguments: [-e, evnode_raft_port=70000]
  finds: {raft-port-range: all}
- fault: three forks
  arguments: [--forks, "3"]
  finds: {few-forks: all}

# Access
- fault: no ssh
  vars: {node-4: {ansible_port: 9}}
  finds: {unreachable: node-4}
- fault: sudo that asks for a password
  'on': node-5
  does: echo 'operator ALL=(ALL) ALL' > /etc/sudoers.d/operator
  finds: {no-sudo: node-5}
- fault: sudo with a prompt that Ansible does not know
  'on': node-5
  does: |
    echo 'operator ALL=(ALL) ALL' > /etc/sudoers.d/operator
    mv /usr/bin/sudo /usr/bin/sudo.ws
    cat > /usr/bin/sudo <<'EOF'
    #!/bin/bash
    a=(); while [ "${1:0:1}" = - ]; do case $1 in -p) shift;; -u) a+=("$1" "$2"); shift;; *) a+=("$1");; esac; shift; done
    exec /usr/bin/sudo.ws -p '[sudo: authenticate] Password: ' "${a[@]}" "$@"
    EOF
    chmod 755 /usr/bin/sudo
  vars: {node-5: {ansible_become_password: unused}}
  finds: {no-sudo: node-5}
- fault: an interpreter that is not there
  vars: {node-4: {ansible_python_interpreter: /nowhere/python3}}
  finds: {host-unread: node-4}

# Host
- fault: no journalctl
  'on': node-3
  does: mv /usr/bin/journalctl /root
  finds: {tool-missing: node-3}
- fault: no systemd-run
  'on': node-3
  does: mv /usr/bin/systemd-run /root
  finds: {tool-missing: node-3}
- fault: no ssh client on a joiner that copies, on an unknown distribution
  'on': node-3
  does: mv /usr/bin/ssh /root && echo ID=other >/etc/os-release
  arguments: [-e, evnode_seed=copy]
  finds: {tool-missing: node-3}
- fault: no tar and no xargs on the source of a copy, on an unknown distribution
  does: mv /usr/bin/tar /usr/bin/xargs /root && echo ID=other >/etc/os-release
  arguments: [-e, evnode_seed=copy]
  finds: {tool-missing: node-1}
- fault: no ip, findmnt and ss on an unknown distribution
  'on': node-3
  does: mv /usr/bin/ip /usr/bin/findmnt /usr/bin/ss /root && echo ID=other >/etc/os-release
  finds: {tool-missing: node-3}
- fault: no nft, ip, ss and ping, which the run installs
  'on': node-3
  does: mv /usr/sbin/nft /usr/bin/ip /usr/bin/ss /usr/bin/ping /root
  finds: {}
- fault: a full disk
  'on': node-5
  does: mkdir -p @home@ && mount -t tmpfs -o size=8m tmpfs @home@
  finds: {disk-full: node-5}
- fault: a small disk
  'on': node-5
  does: mkdir -p @home@ && mount -t tmpfs -o size=600m tmpfs @home@
  finds: {disk-small: node-5}
- fault: no inodes
  'on': node-2
  does: mkdir -p @home@ && mount -t tmpfs -o nr_inodes=200 tmpfs @home@
  finds: {few-inodes: node-2}
- fault: a read-only home
  'on': node-3
  does: mkdir -p @home@ && mount -t tmpfs -o ro tmpfs @home@
  finds: {read-only: node-3}
- fault: units on a read-only file system
  'on': node-4
  does: mount --bind /etc/systemd/system /etc/systemd/system && mount -o remount,bind,ro /etc/systemd/system
  finds: {read-only: node-4}
- fault: binaries on a noexec file system
  'on': node-4
  does: mount -t tmpfs -o noexec,mode=755 tmpfs /usr/local/bin
  finds: {no-exec: node-4}
- fault: a reboot that waits
  does: touch /run/reboot-required
  finds: {reboot-pending: node-1}
- fault: little memory
  'on': node-2
  does: |
    printf 'MemTotal: 262144 kB\nMemAvailable: 131072 kB\n' > /run/meminfo
    mount --bind /run/meminfo /proc/meminfo
  finds: {little-memory: node-2}
- fault: no free memory
  'on': node-2
  does: |
    sed 's/^MemAvailable:.*/MemAvailable: 1024 kB/' /proc/meminfo > /run/meminfo
    mount --bind /run/meminfo /proc/meminfo
  finds: {memory-full: node-2}
- fault: memory that is swapped out
  'on': node-2
  does: |
    sed 's/^SwapTotal:.*/SwapTotal: 1048576 kB/; s/^SwapFree:.*/SwapFree: 524288 kB/' /proc/meminfo > /run/meminfo
    mount --bind /run/meminfo /proc/meminfo
  finds: {swapping: node-2}
- fault: upgrades that start by themselves
  'on': node-3
  does: |
    cp /bin/true /usr/bin/unattended-upgrade
    printf '[Timer]\nOnActiveSec=1h\nUnit=basic.target\n' > /run/planted.timer
    cp --remove-destination /run/planted.timer /etc/systemd/system/apt-daily-upgrade.timer
    systemctl daemon-reload && systemctl restart apt-daily-upgrade.timer
  finds: {automatic-upgrades: node-3}
- fault: a policy on a joiner alone
  'on': node-4
  does: |
    mkdir -p /run/planted/selinux /run/planted/cgroup && echo 1 > /run/planted/selinux/enforce
    mount --rbind /sys/fs/cgroup /run/planted/cgroup
    mount --rbind /run/planted /sys/fs
  finds: {selinux: node-4}
- fault: timings that no disk keeps
  arguments: [-e, '{"evnode_config_overrides": {"raft.send_timeout": "100us"}}']
  finds: {slow-disk: "node-?, node-?, node-?, node-?, node-?"} # in the order of the inventory
- fault: a disk on which the last block is late for a new leader
  'on': node-4
  does: |
    # All lab hosts share one disk, so slow down the call that waits for it instead.
    echo 'import os, time; sync = os.fdatasync; os.fdatasync = lambda file: time.sleep(0.06) or sync(file)' \
        >> $(python3 -c 'import sitecustomize; print(sitecustomize.__file__)')
    python3 -c 'import sitecustomize'
  finds: {distant-quorum: node-4}
- fault: a clock that is ahead
  'on': node-4
  does: |
    # All lab hosts share one clock, so skew the call that reads it instead.
    echo 'import time; right = time.time; time.time = lambda: right() + 60' \
        >> $(python3 -c 'import sitecustomize; print(sitecustomize.__file__)')
    python3 -c 'import sitecustomize'
  finds: {clock-offset: node-4}
- fault: somebody on the raft port
  'on': node-2
  does: systemd-run --quiet -- python3 -m http.server @raft_port@ && until ss -Htln | grep -q ':@raft_port@ '; do sleep 0.1; done
  finds: {port-taken: node-2}
- fault: somebody on the P2P port
  'on': node-3
  does: systemd-run --quiet -- python3 -m http.server @p2p_port@ && until ss -Htln | grep -q ':@p2p_port@ '; do sleep 0.1; done
  finds: {port-taken: node-3}

# Network
- fault: no way from one to another
  'on': node-3
  does: |
    nft -f - <<'EOF'
    table inet planted { chain refused { type filter hook input priority 0; ip saddr @node_2@ drop; }; }
    EOF
  finds: {port-filtered: ["node-2 -> node-3", "node-3 -> node-2"]}
- fault: some packets lost
  'on': node-3
  does: |
    nft -f - <<'EOF'
    table inet planted { chain lost { type filter hook input priority 0;
      ip saddr @node_2@ tcp flags & (syn | ack) == syn numgen inc mod 10 == 5 drop; }; }
    EOF
  finds: {packet-loss: "node-2 -> node-3"}
- fault: many packets lost
  'on': node-3
  does: |
    nft -f - <<'EOF'
    table inet planted { chain lost { type filter hook input priority 0;
      ip saddr @node_2@ tcp flags & (syn | ack) == syn numgen inc mod 3 == 1 drop; }; }
    EOF
  finds: {packet-loss: "node-2 -> node-3"}
- fault: a raft port that is refused
  'on': node-2
  does: |
    nft -f - <<'EOF'
    table inet planted { chain refused { type filter hook input priority 0;
      ip saddr @node_3@ tcp dport @raft_port@ reject with tcp reset; }; }
    EOF
  finds: {port-filtered: "node-3 -> node-2"}
- fault: a P2P port that is dropped
  'on': node-4
  does: |
    nft -f - <<'EOF'
    table inet planted { chain refused { type filter hook input priority 0;
      ip saddr @node_2@ tcp dport @p2p_port@ drop; }; }
    EOF
  finds: {port-filtered: "node-2 -> node-4"}
- fault: the sequencer's P2P port, dropped
  does: |
    nft -f - <<'EOF'
    table inet planted { chain refused { type filter hook input priority 0;
      ip saddr @node_2@ tcp dport @p2p_port@ drop; }; }
    EOF
  finds: {port-filtered: "node-2 -> node-1"}
- fault: full packets that vanish
  'on': node-3
  does: |
    nft -f - <<'EOF'
    table inet planted { chain narrow { type filter hook input priority 0;
      ip saddr @node_2@ meta length > 1000 drop; }; }
    EOF
  finds: {path-mtu: "node-2 -> node-3, node-3 -> node-2"}
- fault: no way to the DA node
  'on': node-3
  does: |
    nft -f - <<'EOF'
    table inet planted { chain shut { type filter hook output priority 0; tcp dport @da_port@ drop; }; }
    EOF
  finds: {da-unreachable: node-3}
- fault: a DA node on the sequencer's host
  arguments: [-e, '{"evnode_config_overrides": {"da.address": "http://127.0.0.1:@rpc_port@"}}']
  finds: {da-unreachable: "node-2, node-3, node-4, node-5"}

# Unit and process
- fault: no such unit
  arguments: [-e, evnode_service=no-such-unit]
  finds: {unit-missing: node-1}
- fault: another service
  arguments: [-e, evnode_service=cron]
  finds: {not-evnode: node-1}
- fault: a sequencer in a container
  does: |
    systemctl disable --now @unit@ && rm /etc/systemd/system/@unit@.service && systemctl daemon-reload
    systemd-run --quiet --scope --unit=docker-$(printf %064d 1) runuser -u @user@ -- @binary@ start --home @home@ \
        --evnode.node.aggregator=true --evnode.signer.passphrase_file=@passphrase_file@ \
        --kv-endpoint 0.0.0.0:@app_port@ > /dev/null 2>&1 < /dev/null &
  finds: {no-unit: node-1}
- fault: a sequencer that is stopped
  does: systemctl stop @unit@
  finds: {unit-inactive: node-1}
- fault: a member's home that was restored without the member's configuration
  does: |
    systemctl stop @unit@
    mv @home@/data @home@/data.store
    ln -s /etc/evnode-ha/@unit@/current/store @home@/data
    ln -sf /etc/evnode-ha/@unit@/current/evnode.yaml @home@/config/evnode.yaml
  finds: {restored-home: node-1}
- fault: a unit that was not read again
  does: echo '# later' >> /etc/systemd/system/@unit@.service
  finds: {unit-not-loaded: node-1}
- fault: a unit whose node runs another binary
  does: |
    cp @binary@ /usr/local/bin/other && echo >> /usr/local/bin/other
    cp /etc/systemd/system/@unit@.service /run/unit
    sed -i 's#^ExecStart=[^ ]*#ExecStart=/usr/local/bin/other#' /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
    cp /run/unit /etc/systemd/system/@unit@.service
    systemctl daemon-reload
  finds: {other-program: node-1}
- fault: a unit that changed
  does: |
    sed -i 's/--evnode.node.aggregator=true/& --evnode.node.block_time=1s/' /etc/systemd/system/@unit@.service
    systemctl daemon-reload
  finds: {unit-changed: node-1}
- fault: a script that becomes the node
  does: |
    printf '#!/bin/sh\nexec "$@"\n' > /usr/local/bin/begin
    chmod 755 /usr/local/bin/begin
    sed -i 's#ExecStart=#&/usr/local/bin/begin #' /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {}
- fault: a script that stays
  does: |
    printf '#!/bin/sh\n"$@"\n' > /usr/local/bin/begin
    chmod 755 /usr/local/bin/begin
    sed -i 's#ExecStart=#&/usr/local/bin/begin #' /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {}
- fault: a script that sends the log through a pipe
  does: |
    printf '#!/bin/sh\n"$@" 2>&1 | tee /var/log/node.log\n' > /usr/local/bin/begin
    chmod 755 /usr/local/bin/begin
    sed -i 's#ExecStart=#&/usr/local/bin/begin #' /etc/systemd/system/@unit@.service
    touch /var/log/node.log && chmod 666 /var/log/node.log
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {started-by-script: node-1}
- fault: a flag twice
  does: |
    sed -i 's/--evnode.node.aggregator=true/--evnode.node.block_time=2s --evnode.node.block_time=1s &/' \
        /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {duplicate-flag: node-1}
- fault: a secret on the command line
  does: |
    sed -i 's/--evnode.node.aggregator=true/--evnode.da.auth_token=planted &/' /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {secret-on-command-line: node-1}
- fault: a command with all rights
  does: |
    sed -i 's/^ExecStart=/ExecStart=+/' /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {exec-prefix: node-1}
- fault: few open files
  does: |
    mkdir -p /etc/systemd/system/@unit@.service.d
    printf '[Service]\nLimitNOFILE=1024\n' > /etc/systemd/system/@unit@.service.d/files.conf
    systemctl daemon-reload
  finds: {few-open-files: node-1}
- fault: an environment file that is a pattern
  does: |
    mkdir -p /etc/systemd/system/@unit@.service.d
    printf '[Service]\nEnvironmentFile=-/etc/default/planted*\n' > /etc/systemd/system/@unit@.service.d/files.conf
    systemctl daemon-reload
  finds: {environment-file-pattern: node-1}
- fault: an environment file that is gone
  does: |
    mkdir -p /etc/systemd/system/@unit@.service.d
    printf '[Service]\nEnvironmentFile=/etc/default/planted\n' > /etc/systemd/system/@unit@.service.d/files.conf
    systemctl daemon-reload
  finds: {environment-file-missing: node-1}
- fault: an environment file that a joiner has for itself
  everywhere: echo "ON=$(hostname)" > /etc/default/planted
  does: |
    mkdir -p /etc/systemd/system/@unit@.service.d
    printf '[Service]\nEnvironmentFile=/etc/default/planted\n' > /etc/systemd/system/@unit@.service.d/files.conf
    systemctl daemon-reload
  finds: {environment-file-differs: "node-2, node-3, node-4, node-5"}
- fault: an environment file of the node's account with flags
  does: |
    echo 'MORE=--evnode.log.format=json' > @user_home@/node.env && chown @user@ @user_home@/node.env
    sed -i 's#^ExecStart=#EnvironmentFile=@user_home@/node.env\n&#; s/--evnode.node.aggregator=true/& $MORE/' \
        /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {}
- fault: an environment file of the node's account that names a path elsewhere
  does: |
    install -m 644 @passphrase_file@ /etc/planted.pass
    echo 'PASS=/etc/planted.pass' > /etc/default/planted && chown @user@ /etc/default/planted
    sed -i 's#^ExecStart=#EnvironmentFile=/etc/default/planted\n&#; s#\(passphrase_file=\)[^ ]*#\1${PASS}#' \
        /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {path-outside-home: node-1}
- fault: an environment file in the account's home that only root can read
  does: |
    mkdir -p /etc/systemd/system/@unit@.service.d
    install -m 600 /dev/null @user_home@/node.env
    printf '[Service]\nEnvironmentFile=@user_home@/node.env\n' > /etc/systemd/system/@unit@.service.d/files.conf
    systemctl daemon-reload
  finds: {environment-file-unread: node-1}
- fault: a command of root with an environment file of the node's account
  does: |
    mkdir -p /etc/systemd/system/@unit@.service.d
    echo 'MORE=1' > /etc/default/planted && chown @user@ /etc/default/planted
    printf '[Service]\nEnvironmentFile=/etc/default/planted\nExecStartPre=+/bin/true\n' \
        > /etc/systemd/system/@unit@.service.d/files.conf
    systemctl daemon-reload
  finds: {root-command-exposed: node-1}
- fault: a unit that the node's account can write
  does: chown @user@ /etc/systemd/system/@unit@.service
  finds: {unit-file-writable: node-1}
- fault: a directory of evnode.yaml that the node's account cannot change
  does: chown root @home@/config
  finds: {directory-refused: node-1}
- fault: none, a log that is written to a file
  does: |
    mkdir -p /etc/systemd/system/@unit@.service.d
    printf '[Service]\nStandardOutput=append:/var/log/node.log\nStandardError=append:/var/log/node.log\n' \
        > /etc/systemd/system/@unit@.service.d/log.conf
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {}
- fault: a policy for the node as it is
  does: |
    echo '/usr/local/bin/node (enforce)' > /run/profile
    mount --bind /run/profile /proc/$(systemctl show --value --property=MainPID @unit@)/attr/current
  finds: {confined: node-1}
- fault: a binary that the service account may not execute
  does: chown root:root @binary@ && chmod 700 @binary@
  finds: {binary-not-executable: node-1}
- fault: a binary with another format of Raft entries
  does: |
    cp @binary@ /root/new && printf '\nstandin-release=encoded\n' >> /root/new && mv /root/new @binary@
    systemctl restart @unit@ && sleep 3
  finds: {binary-breaks-guard: node-1}
- fault: a binary that does not start in the sandbox
  does: |
    cp @binary@ /root/new && printf '\nstandin-release=encoded-untestable\n' >> /root/new && mv /root/new @binary@
    systemctl restart @unit@ && sleep 3
  finds: {binary-unverified: node-1}
- fault: a binary that was replaced
  does: cp @binary@ /root/new && echo >> /root/new && mv /root/new @binary@
  finds: {binary-replaced: node-1}

# Files
- fault: a newer evnode.yaml
  does: touch --date='+1 hour' @home@/config/evnode.yaml
  finds: {yaml-newer: node-1}
- fault: another store than the one in use
  settings: {db_path: other}
  finds: {store-elsewhere: node-1}
- fault: an evnode.yaml that the node cannot read
  does: chown root @home@/config/evnode.yaml && chmod 600 @home@/config/evnode.yaml
  finds: {yaml-unreadable: node-1}
- fault: a deleted evnode.yaml
  does: mv @home@/config/evnode.yaml /root
  finds: {yaml-unreadable: node-1}
- fault: a wrong home in the overrides
  arguments: [-e, '{"evnode_overrides": {"home": "@user_home@/.wrong"}}']
  finds: {home-unknown: node-1}
- fault: a deleted binary
  does: rm @binary@
  finds: {binary-missing: node-1}
- fault: no genesis
  does: mv @home@/config/genesis.json /root
  finds: {genesis-missing: node-1}
- fault: no node key
  does: mv @home@/config/node_key.json /root
  finds: {node-key-missing: node-1}

# Chain
- fault: a node that does not answer
  does: kill -STOP $(systemctl show --value --property=MainPID @unit@)
  finds: {rpc-silent: node-1}
- fault: a chain that has stopped
  does: |
    cp --preserve @home@/config/evnode.yaml /run/evnode.yaml
    sed -i 's/lazy_mode: .*/lazy_mode: true/; s/lazy_block_interval: .*/lazy_block_interval: 3600s/' @home@/config/evnode.yaml
    touch --reference=/run/evnode.yaml @home@/config/evnode.yaml
    systemctl restart @unit@
    python3 - <<'EOF'
    import json, time, urllib.request
    def age():
        question = urllib.request.Request("http://127.0.0.1:@rpc_port@/evnode.v1.StoreService/GetState",
                                          b"{}", {"Content-Type": "application/json"})
        with urllib.request.urlopen(question, timeout=3) as answer:
            made = json.load(answer)["state"]["lastBlockTime"]
        return time.time() - time.mktime(time.strptime(made[:19], "%Y-%m-%dT%H:%M:%S")) + time.timezone
    # Repeat until the latest block is older than preflight's timeout.
    for _turn in range(100):
        try:
            if age() > 12:
                break
        except OSError:
            pass
        time.sleep(0.3)
    EOF
    cp --preserve /run/evnode.yaml @home@/config/evnode.yaml
  finds: {chain-stalled: node-1}
- fault: a chain that is slower than it should be
  settings: {node.block_time: 500ms}
  finds: {block-time-missed: node-1}
- fault: a short block time
  does: |
    sed -i 's/--evnode.node.aggregator=true/--evnode.node.block_time=400ms &/' /etc/systemd/system/@unit@.service
    systemctl daemon-reload
    systemctl restart @unit@
  finds: {short-block-time: node-1}
- fault: an application that keeps its database elsewhere
  does: mv @home@/data/executor @home@/executor
  finds: {application-data-elsewhere: node-1}
- fault: databases with unknown names
  does: cd @home@/data; for name in */; do mv "$name" "own-$name"; done
  finds: {flush-order-unknown: node-1}
- fault: promotable
  settings: {node.promotable: true}
  finds: {promotable: node-1}
- fault: a based sequencer
  settings: {node.based_sequencer: true}
  finds: {based-sequencer: node-1}
- fault: a light node
  settings: {node.light: true}
  finds: {light-node: node-1}
- fault: a catch-up time-out
  settings: {node.catchup_timeout: 30s}
  finds: {catchup-timeout: node-1}
- fault: pruning that keeps too few blocks
  settings: {pruning.pruning_mode: all, pruning.pruning_keep_recent: 2000}
  finds: {pruning-too-short: all}
- fault: a lazy interval below the block time
  settings: {node.lazy_mode: true, node.lazy_block_interval: 500ms}
  finds: {lazy-interval: node-1}
- fault: a lazy chain
  settings: {node.lazy_mode: true, node.lazy_block_interval: 60s}
  finds: {}
- fault: forced inclusion
  settings: {da.forced_inclusion_namespace: forced}
  finds: {forced-inclusion: node-1}
- fault: a limit of pending headers
  settings: {node.max_pending_headers_and_data: 100}
  finds: {pending-limit: node-1}
- fault: raft in the file
  settings: {raft.enable: true}
  finds: {raft-already-on: node-1}
- fault: no DA
  settings: {da.address: ""}
  finds: {da-address-missing: node-1}
- fault: no namespace
  settings: {da.namespace: ""}
  finds: {namespace-missing: node-1}
- fault: another namespace than the one in use
  settings: {da.namespace: another}
  finds: {namespace-differs: node-1}
- fault: P2P on loopback
  settings: {p2p.listen_address: "/ip4/127.0.0.1/tcp/@p2p_port@"}
  finds: {p2p-on-loopback: node-1}
- fault: blanks between peers
  settings: {p2p.peers: "/ip4/10.0.0.1/tcp/7676/p2p/a, /ip4/10.0.0.2/tcp/7676/p2p/b"}
  finds: {blanks-in-peers: node-1}
- fault: an RPC for everybody
  settings: {rpc.address: "0.0.0.0:@rpc_port@"}
  finds: {rpc-exposed: node-1}
- fault: a duration without unit
  settings: {node.block_time: "1"}
  finds: {bad-setting: node-1}

# Keys
- fault: another key
  does: |
    install -d -o @user@ -g @group@ /tmp/another
    runuser -u @user@ -- @binary@ init --home /tmp/another --chain_id another --evnode.node.aggregator \
        --evnode.signer.passphrase_file=@passphrase_file@
    cat /tmp/another/config/signer.json > @home@/config/signer.json
    rm -r /tmp/another
  finds: {signer-not-proposer: node-1}
- fault: no key
  does: mv @home@/config/signer.json /root
  finds: {signer-missing: node-1}
- fault: another passphrase
  does: echo another > @passphrase_file@
  finds: {signer-locked: node-1}
- fault: no passphrase
  does: mv @passphrase_file@ /root/passphrase
  finds: {passphrase-file-missing: node-1}
- fault: a passphrase that the node cannot read
  does: chown root @passphrase_file@ && chmod 600 @passphrase_file@
  finds: {passphrase-file-unreadable: node-1}
- fault: a passphrase in memory that the joiners lack
  does: mv @passphrase_file@ /run/passphrase && ln -s /run/passphrase @passphrase_file@
  finds: {secret-in-memory: "*"}
- fault: a key that everybody can read
  does: chmod 644 @home@/config/signer.json && chmod 755 @home@ @home@/config
  finds: {secret-file-open: node-1}
- fault: a relative path of the signer, which is none
  settings: {signer.signer_path: .chain/config}
  finds: {}
- fault: a key in a KMS, and no tool to try it with
  settings: {signer.signer_type: kms}
  does: &aws_key |
    cp --preserve @home@/config/evnode.yaml /run/kept
    sed 's/provider: ""/provider: aws/; s/key_id: ""/key_id: lab/' /run/kept > @home@/config/evnode.yaml
    touch --reference=/run/kept @home@/config/evnode.yaml
  finds: {signer-in-kms: "*"}
- fault: a key in a KMS that one joiner may not use
  settings: {signer.signer_type: kms}
  everywhere: |
    printf '#!/bin/sh\n[ "$1 $2 $3 $4" = "kms get-public-key --key-id lab" ]\n' > /usr/local/bin/aws
    [ "$(hostname)" != node-4 ] || printf 'echo AccessDeniedException >&2\nexit 254\n' >> /usr/local/bin/aws
    chmod 755 /usr/local/bin/aws
  does: *aws_key
  finds: {kms-refused: node-4}

# Joiners
- fault: a second writer
  does: |
    systemctl stop @unit@ && cp --archive @home@ /run/copy && systemctl start @unit@
    systemd-run --quiet --unit=by-hand -- @binary@ start --home /run/copy --evnode.node.aggregator=true \
        --evnode.signer.passphrase_file=@passphrase_file@ --kv-endpoint 127.0.0.1:19090 \
        --evnode.rpc.address=127.0.0.1:17331 --evnode.p2p.listen_address=/ip4/127.0.0.1/tcp/17676 \
        --evnode.p2p.peers= --evnode.da.address=http://127.0.0.1:9
  finds: {second-node: node-1}
- fault: none, a full node of the chain is no writer
  does: |
    systemctl stop @unit@ && cp --archive @home@ /run/copy && systemctl start @unit@
    systemd-run --quiet --unit=by-hand -- @binary@ start --home /run/copy --evnode.node.aggregator=false \
        --kv-endpoint 127.0.0.1:19090 --evnode.rpc.address=127.0.0.1:17331 \
        --evnode.p2p.listen_address=/ip4/127.0.0.1/tcp/17676 --evnode.p2p.peers= --evnode.da.address=http://127.0.0.1:9
  finds: {}
- fault: a joiner with a unit of that name
  'on': node-2
  does: |
    printf '[Service]\nExecStart=/bin/sleep 3600\n' > /etc/systemd/system/@unit@.service
    systemctl daemon-reload
  finds: {unit-name-taken: node-2}
- fault: a joiner that is a member of some cluster
  'on': node-2
  does: mkdir -p /etc/evnode-ha/@unit@/raft && ln -s raft /etc/evnode-ha/@unit@/current
  finds: {old-member: node-2}
- fault: a joiner with another chain
  'on': node-3
  does: mkdir -p @home@/config && echo '{"chain_id":"another"}' > @home@/config/genesis.json
  finds: {other-chain: node-3}
- fault: a joiner with blocks of an unknown chain
  'on': node-3
  does: mkdir -p @home@/data && head -c 4096 /dev/urandom > @home@/data/000001.vlog
  finds: {unknown-chain: node-3}
- fault: a joiner with files of several owners in its home
  'on': node-3
  does: |
    id @user@ || useradd --system --home-dir @user_home@ @user@
    mkdir -p @home@/config @home@/data && touch @home@/config/evnode.yaml && chown 4711 @home@/data && chown @user@ @home@
  finds: {directory-refused: node-3}
- fault: a joiner on which an account other than root could replace the binary
  'on': node-4
  does: chmod 777 $(dirname @binary@)
  finds: {file-refused: node-4}
- fault: a joiner with another binary
  'on': node-2
  does: printf '#!/bin/sh\n' > @binary@
  finds: {binary-differs: node-2}
- fault: a joiner with a raft log
  'on': node-4
  does: mkdir -p @home@/raft && echo log > @home@/raft/raft-log.db
  finds: {raft-dir-not-empty: node-4}
- fault: a sequencer with a raft log
  does: mkdir -p @home@/raft && echo log > @home@/raft/raft-log.db
  finds: {raft-dir-not-empty: node-1}
