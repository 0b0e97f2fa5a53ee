---
# A host without a package source fails here, and not after hours of syncing.
- name: Install the packages of the client proxy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: prepare.yml
  when: "'proxy' in evnode_client_parts"

- name: Create the service account and directories
  evnode.sequencer_ha.member_unit:
    state: prepared
  register: provision_account
  when: evnode_joins

# The members get this reading, and not the one from before preflight and the run lock.
- name: Read the sequencer's configuration again, including secrets
  evnode.sequencer_ha.sequencer_info:
    unit: "{{ evnode_unit }}"
    overrides: "{{ evnode_overrides }}"
    material: true
  timeout: 300
  register: provision_material
  no_log: "{{ evnode_secure_logging }}" # it may hold a DA token
  when: evnode_is_sequencer

- name: Copy the sequencer's binary
  ansible.builtin.include_tasks:
    file: program.yml
  vars:
    provision_source: "{{ evnode_node.binary }}"
    provision_dest: "{{ evnode_node.binary }}"
    provision_binary:
      sha256: "{{ evnode_node.binary_sha256 }}"
      unit: "{{ evnode_node.unit }}"
      user: "{{ evnode_node.user }}"
      group: "{{ evnode_node.group }}"
    provision_is_missing: "{{ not provision_account.has_program }}"
  when: provision_copies

# A binary that was adopted from a container may have the libraries of its image next to it.
- name: Copy the libraries of the binary
  ansible.builtin.include_tasks:
    file: program.yml
  vars:
    provision_source: "{{ evnode_node.binary | dirname }}/evnode-libs"
    provision_dest: "{{ provision_source }}.tar"
    provision_is_missing: "{{ not provision_account.has_program }}"
  when: provision_copies and hostvars[evnode_sequencer_host].provision_export.libraries is not none

- name: Generate a node key and install the unit
  evnode.sequencer_ha.member_unit:
    state: installed
  register: provision_unit
  when: evnode_joins

- name: Close the execution client's ports
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.clients
    tasks_from: close.yml
  when: evnode_execution_rpc | length > 0 and 'proxy' in evnode_client_parts

- name: Install the execution client
  ansible.builtin.include_tasks:
    file: client.yml
  when: evnode_execution_rpc | length > 0
