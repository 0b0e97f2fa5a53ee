---
- name: Reload HAProxy
  ansible.builtin.systemd_service:
    name: haproxy
    state: reloaded
  timeout: 120
  register: load_balancer_reloaded
  when: load_balancer_written is succeeded and not ansible_check_mode

# It differs from the configuration if a run has ended before its reload.
- name: Record the loaded configuration
  ansible.builtin.copy:
    src: /etc/haproxy/haproxy.cfg
    dest: /etc/haproxy/haproxy.cfg.evnode-loaded
    remote_src: true
    mode: "0644"
  listen: Reload HAProxy
  when: load_balancer_reloaded is changed
