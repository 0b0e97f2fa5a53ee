---
# On all hosts, so that none starts the handover after a failure.
- name: Sync as a full node
  when: inventory_hostname in rollback_check.behind
  ignore_errors: true # noqa: ignore-errors the last task reports them
  block:
    - name: Remove an abandoned block from the execution client
      evnode.sequencer_ha.member:
        state: client_repaired
        cluster: "{{ rollback_cluster }}"
        client: "{{ evnode_execution_client | default(omit, true) }}"
        timeout: "{{ evnode_block_timeout }}"
      register: rollback_repaired # a planned rollback does not get here, and no other is refused for this
      when: rollback_status.status.is_head_rejected | default(false)

    - name: Run the node as a full node
      evnode.sequencer_ha.member_unit:
        state: following
        cluster: "{{ rollback_cluster }}"
      register: rollback_following
      when: rollback_repaired is not failed

    - name: Wait for the node to catch up
      evnode.sequencer_ha.follow_progress:
        unit: "{{ evnode_unit }}"
        target_height: "{{ rollback_check.floor }}"
        timeout: "{{ evnode_follow_timeout }}"
      timeout: "{{ evnode_follow_timeout | int + 300 if evnode_follow_timeout | int > 0 else 0 }}"
      register: rollback_synced
      when: rollback_following is not skipped and rollback_following is not failed and rollback_following is reachable

- name: Evaluate the sync
  evnode.sequencer_ha.decide:
    about: evaluate_catch_up
  run_once: true
  register: rollback_caught_up

- name: Rejoin the cluster after a failed sync
  evnode.sequencer_ha.member:
    state: joined
    cluster: "{{ rollback_cluster }}"
    timeout: 15 # the cause of the failure may keep it from catching up as a member too
  ignore_errors: true # noqa: ignore-errors the health check reports its state
  when: inventory_hostname in rollback_caught_up.rejoin

- name: Stop the rollback after a failed sync
  ansible.builtin.fail:
    msg: "{{ rollback_caught_up.sentence }}"
  run_once: true
  when: rollback_caught_up.sentence | length > 0
