---
- name: Read the client path for the plan approval
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.plan
    tasks_from: client_path.yml
    rolespec_validate: false
  when:
    - evnode_approved_plan | default('', true) | string | length > 0 and clients_read is not defined
    - discovery_chain.changes and discovery_chain.state not in ['single', 'unknown']
    - evnode_client_parts | length > 0

- name: Check block production and the plan approval
  evnode.sequencer_ha.decide:
    about: check_start
  run_once: true

- name: Acquire the run lock on the member
  evnode.sequencer_ha.run_lock:
    unit: "{{ evnode_unit }}"
    run: "{{ discovery_chain.run }}"
    mode: "{{ 'raft' if lock_has_rejoined else (discovery_self.sequencer | default({})).mode | default(omit) }}"
    take_over: "{{ evnode_take_over }}"
    urgent: "{{ 'rollback' in evnode_run_tags or (discovery_chain.changes and discovery_chain.lacks_quorum) }}"
  vars:
    lock_has_rejoined: "{{ inventory_hostname in (recovery_plan | default({})).rejoin | default([]) }}"
  register: lock_taken

# A host may have been replaced, or its maintenance was ended by hand or while this member was down.
- name: Update the record of members in maintenance
  evnode.sequencer_ha.maintenance:
    unit: "{{ evnode_unit }}"
    name: "{{ inventory_hostname }}"
    members: "{{ evnode_in_maintenance }}"
  when: discovery_self.maintenance.members | default([]) | reject('in', evnode_in_maintenance) | list | length > 0

- name: Upgrade an outdated member
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.upgrade
    rolespec_validate: false
  when: inventory_hostname in discovery_chain.to_upgrade and upgrade_unit is not defined
