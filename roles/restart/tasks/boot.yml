---
- name: Boot this host
  ansible.builtin.reboot:
    boot_time_command: systemctl show --property=UserspaceTimestamp # in a container, the kernel's boot id stays the same
    reboot_timeout: 1800
  vars:
    # The module compares the output of two commands. On a terminal, pam_systemd 258 adds escape sequences that differ
    # for each call, which would look like a completed reboot.
    ansible_ssh_use_tty: false
- name: Take the lock of this member again, which does not outlast a boot
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.lock
- name: Wait until this member follows
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.raft_bootstrap
    tasks_from: join.yml
