---
# The sequencer publishes only its metrics.
services:
  jwt-init-sequencer:
    container_name: jwt-init-sequencer
    image: tools:1
    command: [sh, -c, "[ -f /jwt/jwt.hex ] || od -vAn -N32 -tx1 /dev/urandom | tr -dc 0-9a-f >/jwt/jwt.hex"]
    volumes: ["jwttoken-sequencer:/jwt"]
    networks: [evstack_shared]
  ev-reth-sequencer:
    container_name: ev-reth-sequencer
    image: ev-reth:1
    restart: always
    depends_on: {jwt-init-sequencer: {condition: service_completed_successfully}}
    entrypoint: /bin/sh -c
    command:
      - >-
        ev-reth node --datadir /root/reth --chain /root/genesis.json --log.file.directory /root/logs
        --metrics 0.0.0.0:9001 --authrpc.addr 0.0.0.0 --authrpc.port 8551 --authrpc.jwtsecret /root/jwt/jwt.hex
        --http --http.addr 0.0.0.0 --http.port 8545 --ws --ws.addr 0.0.0.0 --ws.api admin,eth,net,web3
        ${RETH_FLAGS}
    ports: ["9000:9001"]
    volumes:
      - ./genesis.json:/root/genesis.json:ro
      - jwttoken-sequencer:/root/jwt:ro
      - ev-reth-sequencer-data:/root/reth
    networks: [evstack_shared]
  single-sequencer:
    container_name: single-sequencer
    image: evm:1
    restart: always
    depends_on: {ev-reth-sequencer: {condition: service_started}}
    entrypoint: [sh, /entrypoint.sh, sequencer]
    command: [start, --evnode.rpc.address=0.0.0.0:7331, --evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676]
    environment:
      EVM_ENGINE_URL: http://ev-reth-sequencer:8551
      EVM_ETH_URL: http://ev-reth-sequencer:8545
      EVM_JWT_SECRET_FILE: /root/jwt/jwt.hex
      DA_ADDRESS: http://local-da:7980
      DA_HEADER_NAMESPACE: headers
      DA_DATA_NAMESPACE: data
    extra_hosts: ["${LAB_ADAPTED}-sequencer:172.31.255.1"]
    volumes:
      - sequencer-data:/root/.evm
      - jwttoken-sequencer:/root/jwt:ro
      - sequencer-export:/volumes/sequencer_export
      - ./passphrase:/root/passphrase:ro
      - ../entrypoint.sh:/entrypoint.sh:ro
    networks: [evstack_shared]
volumes:
  jwttoken-sequencer:
  ev-reth-sequencer-data:
  sequencer-data:
  sequencer-export: {name: sequencer-export}
networks:
  evstack_shared: {external: true}
