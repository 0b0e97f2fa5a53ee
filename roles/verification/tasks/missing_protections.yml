---
- name: List missing protections
  evnode.sequencer_ha.decide:
    about: protections
    needs: { status: verification_status }
  run_once: true
  register: verification_protections

- name: Show missing protections
  ansible.builtin.debug:
    msg: "{{ verification_protections.lines }}"
  run_once: true
  when: verification_protections.lines | length > 0
