---
# Copies provision_source from the sequencer to provision_dest on the new members that lack it (provision_is_missing).
# provision_binary describes a binary; without it the source is a directory, which is copied as a tar archive.
# The copy goes through the controller, so the hosts need no SSH access to each other. An archive may hold secrets: only
# root and the SSH user can read the temporary files.
- name: Copy a binary or a directory from the sequencer
  block:
    - name: Fetch the binary or directory to the controller
      evnode.sequencer_ha.binary_export:
        unit: "{{ evnode_unit }}"
        path: "{{ provision_source }}"
        binary: "{{ provision_binary | default(omit, true) }}"
      timeout: 7200 # a large binary over a slow link
      register: provision_export
      when: evnode_is_sequencer
    - name: Install the binary or directory on the new members
      evnode.sequencer_ha.binary_export:
        state: installed
        src: "{{ hostvars[evnode_sequencer_host].provision_export.download }}"
        unit: "{{ evnode_unit }}"
        path: "{{ provision_dest }}"
        sha256: "{{ hostvars[evnode_sequencer_host].provision_export.sha256 }}"
        binary: "{{ provision_binary | default(omit, true) }}"
      timeout: 7200 # a large binary over a slow link
      when: evnode_joins and provision_is_missing
  always:
    # This contacts no host, so it does not depend on a member that has become unreachable.
    - name: Remove the download from the controller
      evnode.sequencer_ha.binary_export:
        state: absent
        unit: "{{ evnode_unit }}"
        src: "{{ hostvars[evnode_sequencer_host].provision_export.download | default(omit) }}"
      run_once: true
