---
- name: Install HAProxy with the package manager
  environment:
    NEEDRESTART_SUSPEND: "1" # it could restart the nodes on all members at once
  timeout: 900
  block:
    - name: Update the package lists and install HAProxy
      ansible.builtin.package:
        name: haproxy
        update_cache: true
        lock_timeout: 300 # a new cloud host installs its updates first
      register: clients_package
      ignore_errors: true # one broken source fails the update, although the lists of the others are there

    - name: Install HAProxy from the existing package lists
      ansible.builtin.package:
        name: haproxy
        lock_timeout: 300
      register: clients_package_retry
      ignore_errors: true # the next task adds the remedy
      when: clients_package is failed

    - name: Report why HAProxy could not be installed
      ansible.builtin.fail:
        msg: >-
          The client proxy needs the package haproxy, which could not be installed on {{ inventory_hostname }}:
          {{ clients_package_retry.msg | default('no reason given') | regex_replace('://[^/\s]*@', '://') | trim | truncate(600) }}
          Fix the package manager or install it by hand, and run the same command again.
      when: clients_package_retry is failed
