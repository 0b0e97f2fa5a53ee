---
# The faults of an EVM chain (LAB_EXECUTION=geth), in the format of faults.yml.
- fault: nothing
  finds: {}

- fault: a client that does not run
  'on': node-3
  does: systemctl stop geth
  finds: {execution-silent: node-3}
- fault: a machine that has no client and gets one
  'on': node-3
  does: |
    systemctl disable --now geth
    rm -r /etc/systemd/system/geth.service /usr/local/bin/geth /var/lib/geth
    systemctl daemon-reload
  finds: {}
- fault: a machine with the data of a client that is gone
  'on': node-3
  does: |
    systemctl disable --now geth
    rm /etc/systemd/system/geth.service
    systemctl daemon-reload
  finds: {execution-refused: node-3}
- fault: a client of another genesis
  'on': node-4
  does: |
    systemctl stop geth
    rm -rf /var/lib/geth/geth
    sed -i 's/"gasLimit": *"[^"]*"/"gasLimit": "0x1c9c381"/' /var/lib/geth/genesis.json
    runuser --user geth -- /usr/local/bin/geth --datadir /var/lib/geth init /var/lib/geth/genesis.json
    systemctl start geth
  finds: {execution-genesis: node-4}
- fault: a client one block ahead of its node
  'on': node-2
  does: |
    python3 - <<'END'
    import json, urllib.request
    zero = f"0x{0:064x}"
    block = {"timestamp": "0x6a000000", "prevRandao": zero, "suggestedFeeRecipient": "0x" + "0" * 40,
             "withdrawals": [], "parentBeaconBlockRoot": zero}
    body = {"jsonrpc": "2.0", "id": 1, "method": "testing_commitBlockV1", "params": [block, [], None]}
    request = urllib.request.Request("http://127.0.0.1:8545", json.dumps(body).encode(), {"Content-Type": "application/json"})
    assert "error" not in json.load(urllib.request.urlopen(request))
    END
  finds: {execution-ahead: node-2}
- fault: a client that does not listen at the private address, as the sequencer's does
  'on': node-3
  does: |
    sed -i 's/--authrpc.addr 0.0.0.0/--authrpc.addr 127.0.0.1/' /etc/systemd/system/geth.service
    systemctl daemon-reload
    systemctl restart geth
    timeout 20 bash -c 'until : < /dev/tcp/127.0.0.1/8545; do sleep 0.1; done' 2> /dev/null
  finds: {execution-silent: node-3}
- fault: a client with another secret of its own
  'on': node-4
  does: |
    systemctl stop geth
    head --bytes=32 /dev/urandom | od -An -tx1 -v | tr -d ' \n' > /var/lib/geth/jwt.hex
    systemctl start geth
    timeout 20 bash -c 'until : < /dev/tcp/127.0.0.1/8545; do sleep 0.1; done' 2> /dev/null
  finds: {jwt-differs: node-4}
- fault: a client port that another process uses on a joiner
  'on': node-3
  does: |
    systemctl disable --now geth
    rm -r /etc/systemd/system/geth.service /usr/local/bin/geth /var/lib/geth
    systemctl daemon-reload
    systemd-run --quiet python3 -m http.server 8551 --bind 127.0.0.1
    timeout 20 bash -c 'until : < /dev/tcp/127.0.0.1/8551; do sleep 0.1; done' 2> /dev/null
  finds: {execution-refused: node-3}
- fault: another secret
  'on': node-5
  does: install -d /etc/ethereum && echo 00 > /etc/ethereum/jwt.hex
  finds: {jwt-differs: node-5}
- fault: a secret that everybody may read
  does: chmod 0644 /etc/ethereum/jwt.hex
  finds: {secret-file-open: node-1}
- fault: a secret that its account may not read
  does: chmod 0600 /etc/ethereum/jwt.hex
  finds: {jwt-file-unreadable: node-1}
- fault: another fee recipient on one member
  vars:
    node-3:
      evnode_application_flags: [--evm.fee-recipient=0x00000000000000000000000000000000000fee02]
  finds: {execution-flags: node-3}

# Copied with the store
- fault: clients whose data can be copied
  arguments: &copied [-e, evnode_seed=copy]
  finds: {}
- fault: a unit that is no client
  arguments: [-e, evnode_seed=copy, -e, evnode_execution_service=cron]
  finds: {execution-unit: [node-1, node-2, node-3, node-4, node-5]}
- fault: a client without a data directory of its own
  'on': node-4
  does: |
    systemctl stop geth
    sed -i 's#--datadir /var/lib/geth##' /etc/systemd/system/geth.service
    mkdir -p /var/lib/geth/.ethereum
    mv /var/lib/geth/geth /var/lib/geth/.ethereum/
    chown -R geth: /var/lib/geth/.ethereum
    systemctl daemon-reload
    systemctl start geth
    timeout 20 bash -c 'until : < /dev/tcp/127.0.0.1/8545; do sleep 0.1; done' 2> /dev/null
  arguments: [-e, evnode_seed=copy, -e, evnode_execution_service=geth]
  finds: {execution-unit: node-4}
- fault: a client that does not run and was not stopped by a copy
  'on': node-5
  does: systemctl stop geth
  arguments: *copied
  finds: {execution-silent: node-5}
