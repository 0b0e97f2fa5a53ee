---
- name: Copy the new binary to the member
  ansible.builtin.copy:
    src: "{{ evnode_program }}"
    dest: "{{ restart_copy }}"
    owner: root
    group: root
    mode: "0700"
  when: restart_transfers and not restart_from_url
- name: Download the new binary on the member
  ansible.builtin.get_url:
    url: "{{ evnode_program }}"
    checksum: "sha256:{{ restart_sha256 }}"
    dest: "{{ restart_copy }}"
    owner: root
    group: root
    mode: "0700"
  timeout: 1800
  when: restart_transfers and restart_from_url
