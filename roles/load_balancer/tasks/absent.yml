---
# On some distributions, the package's configuration opens a port.
- name: Stop HAProxy
  ansible.builtin.systemd_service:
    name: haproxy
    state: stopped
    enabled: false
  timeout: 120
  register: load_balancer_started

- name: Restore the package's configuration
  ansible.builtin.copy:
    src: /etc/haproxy/haproxy.cfg.evnode-original
    dest: /etc/haproxy/haproxy.cfg
    remote_src: true
    mode: "0644"
  register: load_balancer_written
  when: load_balancer_read.host.has_original and load_balancer_started is succeeded

- name: Remove the collection's files
  when: load_balancer_started is succeeded and load_balancer_written is succeeded
  block:
    - name: Remove the record of the loaded configuration
      ansible.builtin.file:
        path: /etc/haproxy/haproxy.cfg.evnode-loaded
        state: absent

    - name: Remove the copy of the package's configuration
      ansible.builtin.file:
        path: /etc/haproxy/haproxy.cfg.evnode-original
        state: absent

    - name: Remove the configuration if the host had none
      ansible.builtin.file:
        path: /etc/haproxy/haproxy.cfg
        state: absent
      when: not load_balancer_read.host.has_original
