---
# Installs the list packages_wanted on this host. It needs neither discovery nor the settings.
- name: Install packages with the package manager
  environment:
    NEEDRESTART_SUSPEND: "1" # it could restart the nodes on all members at once
  timeout: 900
  when: packages_wanted | length > 0 and not ansible_check_mode
  block:
    - name: Update the package lists and install the packages
      ansible.builtin.package:
        name: "{{ packages_wanted }}"
        update_cache: true
        lock_timeout: 300 # a new cloud host installs its updates first
      register: packages_installed
      ignore_errors: true # one broken source fails the update, although the lists of the others are there

    - name: Install the packages from the existing package lists
      ansible.builtin.package:
        name: "{{ packages_wanted }}"
        lock_timeout: 300
      register: packages_retried
      ignore_errors: true # the next task adds the remedy
      when: packages_installed is failed

    - name: Report why the packages could not be installed
      ansible.builtin.fail:
        msg: >-
          The run needs the {{ 'package' if packages_wanted | length == 1 else 'packages' }}
          {{ packages_wanted | join(', ') }}, which could not be installed on {{ inventory_hostname }}:
          {{ packages_retried.msg | default('no reason given') | regex_replace('://[^/\s]*@', '://') | trim | truncate(600) }}
          Fix the package manager or install {{ 'it' if packages_wanted | length == 1 else 'them' }} by hand, and run the same command again.
      when: packages_retried is failed
