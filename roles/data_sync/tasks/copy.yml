---
# The source node is stopped only while its host writes a local checkpoint, even if the controller or a joiner fails.
- name: Check that the copy source has the chain
  ansible.builtin.assert:
    that:
      - data_sync_source in evnode_cluster.members | map(attribute='name')
      - data_sync_source not in data_sync_to | map(attribute='name')
    fail_msg: >-
      evnode_seed_from is {{ data_sync_source }}, which is not running the chain. Name a member that is, or leave it
      empty to copy from the sequencer.
    quiet: true
  run_once: true
- name: Check that the source can be stopped safely
  when:
    - discovery_chain.state != 'single' and 'rebuild' not in evnode_run_tags # a rebuild has checked it before its own stop
    - hostvars[data_sync_source].discovery_self.sequencer.mode | default('') == 'raft'
  block:
    - name: Read the members' heights
      ansible.builtin.include_role:
        name: evnode.sequencer_ha.verification
        tasks_from: in_sync.yml
      when: not evnode_joins
    - name: Check the members that the quorum depends on
      evnode.sequencer_ha.decide:
        about: check_copy_stop
        values:
          causes_downtime: "{{ data_sync_stop.causes_downtime }}"
      run_once: true
- name: Let a rollback or an outage recovery abort the copy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: copy.yml
    rolespec_validate: false
  vars:
    lock_state: interruptible
    lock_is_required: "{{ data_sync_serves or data_sync_takes }}"
  when: discovery_chain.state != 'single'
- name: Copy the block store
  module_defaults:
    evnode.sequencer_ha.store_copy:
      profile: "{{ evnode_node }}"
      client: "{{ data_sync_client }}"
      address: "{{ evnode_me.address }}"
      limit: "{{ evnode_copy_timeout }}"
      bandwidth: "{{ evnode_copy_bandwidth }}"
  block:
    - name: Generate a one-time SSH key for the copy
      evnode.sequencer_ha.store_copy:
        state: key
      register: data_sync_key
      changed_when: false # it is removed when the copy ends
      when: data_sync_takes
    - name: Start a temporary SSH server for the new members
      evnode.sequencer_ha.store_copy:
        state: served
        readers: >-
          {{ dict(data_sync_to | map(attribute='address')
             | zip(data_sync_to | map(attribute='name') | map('extract', hostvars, ['data_sync_key', 'public_key']))) }}
        port: "{{ lookup('evnode.sequencer_ha.run_value', 'copy_port') }}"
        stop: "{{ data_sync_stop }}"
      register: data_sync_share
      changed_when: false # it is removed when the copy ends
      when: data_sync_serves
    - name: Show the estimate
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }}: {{ data_sync_share.estimate }}"
      when: data_sync_serves
    - name: Copy the live block store (no downtime)
      evnode.sequencer_ha.store_copy:
        state: copied
        sources: "{{ hostvars[data_sync_source].data_sync_share.sources }}"
      when: data_sync_takes
    - name: Stop the source to checkpoint the changed files
      evnode.sequencer_ha.store_copy:
        state: checkpoint
        stop: "{{ data_sync_stop }}"
        intake_ports: "{{ evnode_intake_ports }}"
      when: data_sync_serves
    - name: Copy the checkpoint (no downtime)
      evnode.sequencer_ha.store_copy:
        state: completed
        sources: "{{ hostvars[data_sync_source].data_sync_share.sources }}"
      when: data_sync_takes
  always:
    - name: Clean up the copy source
      evnode.sequencer_ha.store_copy:
        state: closed
      when: data_sync_serves
- name: Make the run lock exclusive again
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
    tasks_from: copy.yml
    rolespec_validate: false
  vars:
    lock_state: exclusive
    lock_is_required: "{{ data_sync_serves or data_sync_takes }}"
  when: discovery_chain.state != 'single'
