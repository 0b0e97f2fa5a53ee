---
# Every member gets the upload first, because each tests it in its own client's unit before any member restarts.
- name: Read the execution client's new binary
  evnode.sequencer_ha.decide:
    about: read_client_program
  run_once: true
  register: restart_client_program

- name: Compare the execution client's binary with the new one
  evnode.sequencer_ha.member_binary:
    state: client_compared
    client: "{{ evnode_execution_client | default(omit, true) }}"
    client_sha256: "{{ restart_client_program.sha256 }}"
  timeout: 300
  register: restart_client_compared

- name: Plan the upgrade of the execution clients
  evnode.sequencer_ha.decide:
    about: plan_client_upgrade
  run_once: true
  register: restart_client_upgrade

- name: Transfer the execution client's new binary
  when: inventory_hostname in restart_client_upgrade.uploads and not ansible_check_mode
  block:
    - name: Copy the execution client's binary to the member
      ansible.builtin.copy:
        src: "{{ restart_client_program.file }}"
        dest: "{{ evnode_client_upload }}"
        owner: root
        group: root
        mode: "0600"
      when: restart_client_program.file | length > 0
    - name: Download the execution client's binary on the member
      ansible.builtin.get_url:
        url: "{{ evnode_execution_program }}"
        checksum: "sha256:{{ restart_client_program.sha256 }}"
        dest: "{{ evnode_client_upload }}"
        owner: root
        group: root
        mode: "0600"
      timeout: 1800
      when: restart_client_program.file | length == 0
