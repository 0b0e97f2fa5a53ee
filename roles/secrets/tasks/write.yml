---
# The module masks the contents itself; the task is masked too unless a diff was asked for, which shows fingerprints.
- name: "Signer, passphrase, JWT, genesis and environment files: {{ secrets_state }}"
  evnode.sequencer_ha.secret_files:
    files: "{{ evnode_keys | zip(discovery_chain.secrets) | map('combine') }}"
    root_paths: "{{ discovery_chain.secret_root_paths }}"
    user: "{{ evnode_node.user }}"
    group: "{{ evnode_node.group }}"
    state: "{{ secrets_state }}"
    signer: "{{ evnode_node if secrets_tests_signer | default(false) | bool else omit }}"
  timeout: 300
  register: secrets_written
  no_log: "{{ evnode_secure_logging and not ansible_diff_mode }}"
