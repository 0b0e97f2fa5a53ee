---
- name: Reboot the host
  ansible.builtin.reboot:
    boot_time_command: systemctl show --property=UserspaceTimestamp # in a container, the kernel's boot id stays the same
    reboot_timeout: 1800
  vars:
    # The module compares the output of two commands. On a terminal, pam_systemd 258 adds escape sequences that differ
    # for each call, which would look like a completed reboot.
    ansible_ssh_use_tty: false
- name: Acquire the run lock again after the reboot
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
- name: Wait for the member to be in sync
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.raft_bootstrap
    tasks_from: join.yml
