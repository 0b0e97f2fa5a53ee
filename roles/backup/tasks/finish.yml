---
- name: Write the binaries, the configuration, the manifest and the checksums
  evnode.sequencer_ha.backup:
    state: finished
    directory: "{{ evnode_backup_dir }}"
    client: "{{ backup_client }}"
    halted_block: "{{ backup_halted.block | default(omit) }}"
    timeout: "{{ evnode_copy_timeout }}"
  timeout: "{{ evnode_copy_timeout }}" # reading the data for the checksums has no other limit
  register: backup_written
  when: backup_is_source

- name: Report the backup
  ansible.builtin.debug:
    msg: "{{ backup_written.summary }}"
  when: backup_is_source
