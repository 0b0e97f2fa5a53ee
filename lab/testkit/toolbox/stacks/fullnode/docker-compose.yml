---
# The public RPC. It publishes the ports on which the sequencer listens in its containers.
services:
  jwt-init-fullnode:
    container_name: jwt-init-fullnode
    image: tools:1
    command: [sh, -c, "[ -f /jwt/jwt.hex ] || od -vAn -N32 -tx1 /dev/urandom | tr -dc 0-9a-f >/jwt/jwt.hex"]
    volumes: ["jwttoken-fullnode:/jwt"]
    networks: [evstack_shared]
  ev-reth-fullnode:
    container_name: ev-reth-fullnode
    image: ev-reth:1
    restart: always
    depends_on: {jwt-init-fullnode: {condition: service_completed_successfully}}
    entrypoint: [sh, /entrypoint.sh, execution]
    command: >-
      node --datadir=/root/reth --chain=/root/genesis.json --log.file.directory=/root/logs
      --metrics=0.0.0.0:9001 --authrpc.addr=0.0.0.0 --authrpc.port=8551 --authrpc.jwtsecret=/root/jwt/jwt.hex
      --http --http.addr=0.0.0.0 --http.port=8545 ${RETH_FLAGS} ${ENGINE_FLAGS}
    ports: ["8545:8545", "9002:9001"]
    volumes:
      - ../single-sequencer/genesis.json:/root/genesis.json:ro
      - jwttoken-fullnode:/root/jwt:ro
      - ev-reth-fullnode-data:/root/reth
      - ../entrypoint.sh:/entrypoint.sh:ro
    networks: [evstack_shared]
  fullnode:
    container_name: fullnode
    image: evm:1
    restart: always
    depends_on: {ev-reth-fullnode: {condition: service_started}}
    entrypoint: [sh, /entrypoint.sh, fullnode]
    command: [start, --evnode.rpc.address=0.0.0.0:7331, --evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676]
    environment:
      EVM_ENGINE_URL: http://ev-reth-fullnode:8551
      EVM_ETH_URL: http://ev-reth-fullnode:8545
      EVM_JWT_SECRET_FILE: /root/jwt/jwt.hex
      DA_ADDRESS: http://local-da:7980
      DA_AUTH_TOKEN: s3cr3t"'$$x#\n
      DA_HEADER_NAMESPACE: headers
      DA_DATA_NAMESPACE: data
    extra_hosts: ["${LAB_ADAPTED}-fullnode:172.31.255.2"]
    ports: ["7331:7331"]
    volumes:
      - fullnode-data:/root/.evm
      - jwttoken-fullnode:/root/jwt:ro
      - sequencer-export:/volumes/sequencer_export
      - ../entrypoint.sh:/entrypoint.sh:ro
    networks: [evstack_shared]
volumes:
  jwttoken-fullnode:
  ev-reth-fullnode-data:
  fullnode-data:
  sequencer-export: {external: true, name: sequencer-export}
networks:
  evstack_shared: {external: true}
