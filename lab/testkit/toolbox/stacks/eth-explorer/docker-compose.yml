---
# A neighbour that holds a WebSocket to the sequencer's execution client, and logs what it receives.
services:
  explorer:
    container_name: explorer
    image: tools:1
    restart: always
    init: true
    command: [sh, /explorer.sh]
    environment: [WS_URL=ws://ev-reth-sequencer:8546]
    volumes: ["./explorer.sh:/explorer.sh:ro"]
    networks: [evstack_shared]
networks:
  evstack_shared: {external: true}
