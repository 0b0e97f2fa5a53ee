---
- name: Install HAProxy
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.packages
    rolespec_validate: false
  vars:
    packages_wanted: [haproxy]
  when: not load_balancer_read.host.has_haproxy

- name: Configure HAProxy
  when: packages_retried | default({}) is not failed
  block:
    - name: Keep the package's configuration for an uninstall
      ansible.builtin.copy:
        src: /etc/haproxy/haproxy.cfg
        dest: /etc/haproxy/haproxy.cfg.evnode-original
        remote_src: true
        mode: "0644"
      register: load_balancer_kept
      when:
        - load_balancer_read.host.owner == 'package' or (load_balancer_read.host.owner == 'nobody' and not load_balancer_read.host.has_haproxy)
        - not ansible_check_mode

    - name: Write the configuration
      ansible.builtin.template:
        src: haproxy.cfg.j2
        dest: /etc/haproxy/haproxy.cfg
        mode: "0644"
        validate: haproxy -c -f %s
      register: load_balancer_written
      changed_when: load_balancer_written is changed or not load_balancer_read.host.is_loaded
      notify: Reload HAProxy
      when: load_balancer_kept is not failed

- name: Start HAProxy, also at boot
  ansible.builtin.systemd_service:
    name: haproxy
    state: started
    enabled: true
  timeout: 120
  register: load_balancer_started
  when: load_balancer_written is not skipped and load_balancer_written is succeeded and not ansible_check_mode

- name: Reload HAProxy before the test
  ansible.builtin.meta: flush_handlers

- name: Send requests to the load balancer
  evnode.sequencer_ha.load_balancer_info:
    query: "{{ load_balancer_query }}"
    requests: "{{ load_balancer_plan.requests }}"
  timeout: 120
  register: load_balancer_tested
  when: load_balancer_started is not skipped and load_balancer_started is succeeded
