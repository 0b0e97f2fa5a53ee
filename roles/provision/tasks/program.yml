---
# Copies provision_source from the sequencer to provision_dest on the new members that lack it (provision_is_missing).
# provision_binary describes a binary; without it the source is a directory, which is copied as a tar archive.
# The copy goes through the controller, so the hosts need no SSH access to each other. An archive may hold secrets: only
# root and the SSH user can read the temporary files.
- name: Copy a binary or a directory from the sequencer
  block:
    - name: Create a temporary directory on the controller
      ansible.builtin.tempfile:
        state: directory
        prefix: evnode-ha-program.
      delegate_to: localhost
      run_once: true
      vars:
        ansible_become: false
      register: provision_directory
      changed_when: false
    - name: Read the ID of the SSH user
      ansible.builtin.command: id -u
      vars:
        ansible_become: false
      register: provision_reader
      changed_when: false
      when: evnode_is_sequencer
    - name: Stage the binary or its libraries in /var/tmp on the sequencer
      evnode.sequencer_ha.binary_export:
        unit: "{{ evnode_unit }}"
        path: "{{ provision_source }}"
        binary: "{{ provision_binary | default(omit, true) }}"
        reader_uid: "{{ provision_reader.stdout }}"
      timeout: 600
      register: provision_export
      when: evnode_is_sequencer
    # With become, fetch would load the whole file into memory.
    - name: Fetch the binary or directory to the controller
      ansible.builtin.fetch:
        src: "{{ provision_export.export }}"
        dest: "{{ provision_directory.path }}/program"
        flat: true
      vars:
        ansible_become: false
      changed_when: false
      when: evnode_is_sequencer
    - name: Upload the binary or directory to the new members
      ansible.builtin.copy:
        src: "{{ provision_directory.path }}/program"
        dest: /var/lib/evnode-ha-{{ evnode_unit }}.upload
        owner: root
        group: root
        mode: "0600"
      changed_when: false
      when: evnode_joins and provision_is_missing
    - name: Install the binary or directory on the new members
      evnode.sequencer_ha.binary_export:
        state: installed
        unit: "{{ evnode_unit }}"
        path: "{{ provision_dest }}"
        sha256: "{{ hostvars[evnode_sequencer_host].provision_export.sha256 }}"
        binary: "{{ provision_binary | default(omit, true) }}"
      timeout: 600
      when: evnode_joins and provision_is_missing
  always:
    # The controller comes first: this cleanup must not depend on a member that has become unreachable.
    - name: Clean up the controller
      delegate_to: localhost
      run_once: true
      vars:
        ansible_become: false
      when: provision_directory.path is defined
      block:
        # A younger directory may belong to a run for another chain.
        - name: Find temporary directories of killed runs
          ansible.builtin.find:
            paths: "{{ provision_directory.path | dirname }}"
            patterns: evnode-ha-program.*
            file_type: directory
            age: 1h
          register: provision_stale
        - name: Remove the temporary directories on the controller
          ansible.builtin.file:
            path: "{{ provision_removed }}"
            state: absent
          loop: >-
            {{ [provision_directory.path]
               + provision_stale.files | default([]) | selectattr('uid', 'eq', provision_directory.uid | default(none))
                 | map(attribute='path') | list if provision_directory.path is defined else [] }}
          loop_control:
            loop_var: provision_removed
          changed_when: false
    - name: Remove the export on the sequencer
      evnode.sequencer_ha.binary_export:
        state: absent
        unit: "{{ evnode_unit }}"
      when: evnode_is_sequencer
