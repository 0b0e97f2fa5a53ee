---
- name: Upload the binary
  ansible.builtin.copy:
    src: "{{ evnode_program }}"
    dest: /var/lib/evnode-ha-{{ evnode_unit }}.upload
    owner: root
    group: root
    mode: "0600"
  when: restore_needs_binary and '://' not in evnode_program

- name: Download the binary
  ansible.builtin.get_url:
    url: "{{ evnode_program }}"
    checksum: "sha256:{{ evnode_program_sha256 }}"
    dest: /var/lib/evnode-ha-{{ evnode_unit }}.upload
    owner: root
    group: root
    mode: "0600"
  timeout: 1800
  when: restore_needs_binary and '://' in evnode_program

- name: Install the accounts, the binaries and the chain data
  evnode.sequencer_ha.restore:
    state: copied
    unit: "{{ evnode_unit }}"

- name: Install the keys and the unit, and start a full node
  evnode.sequencer_ha.restore:
    state: following
    unit: "{{ evnode_unit }}"

- name: Catch up with the DA layer and the full nodes
  evnode.sequencer_ha.restore:
    state: synced
    unit: "{{ evnode_unit }}"
  register: restore_synced

- name: Show the height reached
  ansible.builtin.debug:
    msg: "{{ restore_synced.summary }}"
