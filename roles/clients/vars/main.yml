---
# A repair of a single sequencer installs nothing, and starts no node.
clients_only_updates: "{{ 'repair' in evnode_run_tags and discovery_chain.state == 'single' }}"
