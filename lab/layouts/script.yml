---
# A unit that starts a script, which sets variables, builds the command line from them, and waits for the node.
# It has no User=, so the node runs as root.
unit: sequencer
user: root
group: root
user_home: /root
home: /var/lib/evnode/chain
binary: /usr/local/bin/evnode
passphrase_file: /var/lib/evnode/chain/passphrase
chain_id: script-1
ports: {rpc: 7331, p2p: 7676, raft: 5001, app: 9090}

settings:
  node.block_time: 1s
  da.address: "@da_address@"
  da.block_time: 1s
  da.namespace: "script-header"
  da.data_namespace: "script-data"
  signer.signer_path: "@home@/config"
  p2p.listen_address: "/ip4/0.0.0.0/tcp/@p2p_port@"

application: --kv-endpoint 0.0.0.0:@app_port@

unit_file: |
  [Unit]
  Description=Sequencer
  After=network-online.target

  [Service]
  ExecStart=/bin/sh /usr/local/lib/sequencer.sh
  KillMode=mixed
  LimitNOFILE=65536

  [Install]
  WantedBy=multi-user.target

files:
  /usr/local/lib/sequencer.sh: |
    #!/bin/sh
    CHAIN_HOME="${CHAIN_HOME:-@home@}"
    export SET_BY_SCRIPT="a b"
    cd "$CHAIN_HOME"
    @binary@ start --home "$CHAIN_HOME" \
        --evnode.node.aggregator=true --evnode.signer.passphrase_file="$CHAIN_HOME/passphrase" @application@
