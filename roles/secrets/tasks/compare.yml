---
- name: Read keyed checksums of the passphrase and the JWT secret
  evnode.sequencer_ha.secret_rotation:
    state: read
    run_key: "{{ discovery_run_key }}"
  timeout: 60
  register: secrets_compared
  ignore_errors: true # other checks report a member whose files cannot be read

- name: Warn about secrets that differ between members
  ansible.builtin.debug:
    msg: "{{ secrets_warnings }}"
  run_once: true
  when: secrets_warnings | length > 0
