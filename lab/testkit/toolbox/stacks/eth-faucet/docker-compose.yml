---
# A neighbour that knows the sequencer's execution client from a variable, and connects only now and then.
services:
  faucet:
    container_name: faucet
    image: tools:1
    restart: always
    init: true
    command: [sleep, infinity]
    environment: [WEB3_PROVIDER=http://ev-reth-sequencer:8545]
    networks: [evstack_shared]
networks:
  evstack_shared: {external: true}
