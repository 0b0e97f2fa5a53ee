---
# It relays to the lab's DA node, because local-da forgets its blobs when it restarts.
services:
  local-da:
    container_name: local-da
    image: tools:1
    restart: always
    init: true
    command: [socat, "TCP-LISTEN:7980,fork,reuseaddr", "TCP:${LAB_DA}"]
    networks: [evstack_shared]
networks:
  evstack_shared: {external: true}
