---
- name: Read the protections of the member
  evnode.sequencer_ha.node_status_info:
    unit: "{{ evnode_unit }}"
    protections: true
    newest: 1
    grow_by: 1
    grow_timeout: 6 # not a whole interval of an idle lazy chain: the age of its newest block is enough
  timeout: 300
  register: verification_status

# Members have restarted since the stage verify, so its figures are out of date.
- name: Summarize the final state of the cluster
  evnode.sequencer_ha.decide:
    about: closing
    needs: { status: verification_status }
    values:
      cutover: "{{ raft_bootstrap_outcome | default({}) }}"
  run_once: true

- name: Report missing protections
  ansible.builtin.import_tasks:
    file: missing_protections.yml
