---
# A resume writes no settings. A rolling restart does, after it has tested the DA node's request size limit.
- name: Read whether the new binary can poll the DA node
  evnode.sequencer_ha.member_binary:
    state: binary_compared
    program_sha256: "{{ halt_plan.new_binary }}"
  timeout: 300
  register: halt_compared

- name: Ask for the restart that updates the DA polling
  ansible.builtin.debug:
    msg: >-
      WARNING: Unlike the previous binary, the new one {{ 'can' if halt_compared.binaries.can_poll else 'cannot' }}
      poll the DA node. DA-included heights can freeze until you run
      {{ lookup('evnode.sequencer_ha.run_value', 'commands').restart }}
  when: halt_compared.binaries.can_poll != discovery_self.sequencer.can_poll_da
