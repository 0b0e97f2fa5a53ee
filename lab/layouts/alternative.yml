---
# An unusual setup: other names, paths and ports, a node home outside the user's, and members on IPv6. The command line
# is spread over the unit, two drop-ins, a root-owned environment file, one in the account's home, and evnode.yaml, and
# contains quotes. The unit may write only to the node's home, and may not open Unix sockets.
unit: rollup-sequencer
user: chain
group: chaind
user_home: /var/lib/chain
home: /srv/rollup/node
binary: /opt/rollup/bin/rollupd
passphrase_file: /etc/rollup/signer.pass
chain_id: rollup-77
ports: {rpc: 17331, p2p: 26656, raft: 15001, app: 18080}

settings:
  node.block_time: 1s
  da.address: "@da_address@"
  da.block_time: 1s
  signer.signer_path: "@home@/config"
  p2p.listen_address: "@any@/tcp/@p2p_port@"

ipv6: true

# The Raft port is not the default, and cannot be discovered on a joiner.
inventory_vars:
  evnode_raft_port: 15001

application: --kv-endpoint=0.0.0.0:@app_port@

unit_file: |
  [Unit]
  Description=Rollup sequencer
  After=network.target

  [Service]
  Type=simple
  User=@user@
  Group=@group@
  ExecStart=@binary@ start --home=@home@
  Restart=always
  RestartSec=5

  [Install]
  WantedBy=multi-user.target

drop_ins:
  10-environment.conf: |
    [Service]
    EnvironmentFile=-/etc/default/rollup-sequencer
    EnvironmentFile=/var/lib/chain/node.env
    WorkingDirectory=/
    LimitNOFILE=131072
  20-flags.conf: |
    [Service]
    ExecStart=
    ExecStart=@binary@ start --home=@home@ --evnode.node.aggregator \
      --evnode.signer.passphrase_file "@passphrase_file@" \
      '--evnode.da.namespace=rollup headers' --evnode.da.data_namespace=${DA_DATA_NAMESPACE} \
      --evnode.rpc.address=127.0.0.1:@rpc_port@ $EXTRA_ARGS $LOG_ARGS
  30-hardening.conf: |
    [Service]
    PermissionsStartOnly=yes
    ExecStartPre=/usr/bin/install -d -o @user@ -g @group@ @home@/data
    ProtectSystem=strict
    ProtectHome=yes
    ReadWritePaths=@home@
    RestrictAddressFamilies=AF_INET AF_INET6

files:
  /etc/default/rollup-sequencer: |
    # Read by rollup-sequencer.service.
    DA_DATA_NAMESPACE="rollup data"
    EXTRA_ARGS="@application@"
  /var/lib/chain/node.env: |
    LOG_ARGS=--evnode.log.format=json
