---
- name: Check that no cluster needs the joiners
  ansible.builtin.assert:
    that:
      - discovery_chain.state == 'single'
    fail_msg: >-
      The joiners can only be removed while the single sequencer runs, but the chain's state is '{{
      discovery_chain.state }}', and cluster members need their keys. Run
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').rollback }} first. Nothing was changed.
    quiet: true
  run_once: true

# The joiners get the keys, to compare their files with.
- name: Check that SSH verifies the new hosts
  evnode.sequencer_ha.decide:
    about: require_verified_joiners
  run_once: true
  when: discovery_chain.joining | length > 0

- name: Check that the sequencer can still be restarted after the uninstall
  when: evnode_uninstall | bool
  any_errors_fatal: true
  block:
    - name: Check the sequencer's unit and settings
      evnode.sequencer_ha.decide:
        about: check_uninstall
      run_once: true
      register: remove_decision

    - name: Check the sequencer's files
      evnode.sequencer_ha.member_removal:
        state: uninstalled
      check_mode: true
      changed_when: false
      when: evnode_is_sequencer

    - name: Announce the uninstall
      ansible.builtin.debug:
        msg: "{{ remove_decision.notice }}"
      run_once: true
      vars:
        stage_progress: true

- name: Read the sequencer's keys to identify the copies
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.secrets
    tasks_from: read.yml

- name: Stop and disable the node, and remove the unit and configuration
  evnode.sequencer_ha.member_removal:
    state: absent
  when: not evnode_is_sequencer

- name: Remove the keys from the joiner
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.secrets
    tasks_from: write.yml
  vars:
    secrets_state: absent
  when: not evnode_is_sequencer

- name: Remove the execution client that was installed for the node
  evnode.sequencer_ha.member_client:
    state: absent
  when: not evnode_is_sequencer and evnode_execution_rpc | length > 0

- name: Remove the collection's accounts from the joiner
  evnode.sequencer_ha.member_removal:
    state: uninstalled
  when: not evnode_is_sequencer and evnode_uninstall | bool

- name: Report the remaining files
  ansible.builtin.assert:
    that:
      - remove_left | length == 0
    fail_msg: >-
      Keys may be left on {{ remove_left | join(', ') }}. Fix the error above and run again. The sequencer was not
      changed.
    success_msg: >-
      The keys, the unit and the configuration {{ 'would be' if ansible_check_mode else 'have been' }} removed from all
      joiners. These remain: the binary ({{ evnode_node.binary }}), the service account {{ evnode_node.user }}, the
      genesis file and the blocks ({{ evnode_node.home }}),
      any backups (which can contain the signing key), any execution client that was installed before, and the unit's environment files
      ({{ evnode_node.environment_files | select('in', evnode_node.member_environment_files) | map('regex_replace', '^-', '')
          | join(', ') | default('none', true) }}).
      Remove them manually if nothing else needs them.{{
      " Stop the joiners' remaining execution clients, because they accept transactions that reach no block."
      if evnode_execution_rpc | length > 0 else '' }}
  vars: # a host that failed, or was unreachable, is no longer in the play
    remove_left: "{{ groups['evnode_joiners'] | reject('in', ansible_play_hosts) | list }}"
  run_once: true

# Last, because the joiners' proxies need its /leader.
- name: Remove the proxy, services and accounts from the sequencer's host
  evnode.sequencer_ha.member_removal:
    state: uninstalled
  any_errors_fatal: true
  when: evnode_is_sequencer and evnode_uninstall | bool

- name: List the files and packages that the uninstall does not remove
  ansible.builtin.debug:
    msg: "{{ remove_decision.kept }}"
  run_once: true
  when: evnode_uninstall | bool and not ansible_check_mode

- name: Print the command that undoes the adoption
  ansible.builtin.debug:
    msg: "{{ provision_removal.lines }}"
  run_once: true
  when: (provision_removal | default({})).lines | default([]) | length > 0 and not ansible_check_mode
