---
- name: Let the sequencer's host lead first
  ignore_errors: true # noqa: ignore-errors a rollback is the emergency exit
  block:
    - name: Read the members' heights
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.verification
        tasks_from: in_sync.yml
      vars:
        verification_reads_da: true

    - name: Check that a transfer keeps the DA-included height advancing
      evnode.sequencer_ha.decide:
        about: plan_transfer_before_rollback
      run_once: true
      register: rollback_lead

    - name: Transfer leadership to the sequencer's host
      evnode.sequencer_ha.member:
        state: leadership_transferred
        successor: "{{ evnode_sequencer_host }}"
        intake_ports: "{{ evnode_intake_ports }}"
        timeout: "{{ evnode_block_timeout }}"
      when: inventory_hostname == rollback_lead.leader | default('')
