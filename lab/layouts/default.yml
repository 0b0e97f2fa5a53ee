---
# The most common setup: one hand-written unit, with the chain's home below the service user's home.
unit: ev-node
user: evnode
group: evnode
user_home: /home/evnode
home: /home/evnode/.chain
binary: /usr/local/bin/evnode
passphrase_file: /home/evnode/.chain/passphrase
chain_id: lab-chain-1
ports: {rpc: 7331, p2p: 7676, raft: 5001, app: 9090}

settings:
  node.block_time: 1s
  da.address: "@da_address@"
  da.block_time: 1s
  da.namespace: "lab-header"
  da.data_namespace: "lab-data"
  signer.signer_path: "@home@/config"
  rpc.address: "127.0.0.1:@rpc_port@"
  p2p.listen_address: "/ip4/0.0.0.0/tcp/@p2p_port@"

application: --kv-endpoint 0.0.0.0:@app_port@

unit_file: |
  [Unit]
  Description=ev-node sequencer
  Wants=network-online.target
  After=network-online.target

  [Service]
  User=@user@
  Group=@group@
  WorkingDirectory=@user_home@
  ExecStart=@binary@ start \
      --home @home@ \
      --evnode.node.aggregator=true \
      --evnode.signer.passphrase_file=@passphrase_file@ \
      @application@
  LimitNOFILE=65536

  [Install]
  WantedBy=multi-user.target
