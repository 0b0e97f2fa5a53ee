---
- name: Install HAProxy
  ansible.builtin.package:
    name: haproxy
    update_cache: true
  environment:
    NEEDRESTART_SUSPEND: "1" # it could restart the nodes on all members at once
  timeout: 900
  register: clients_package
  ignore_errors: true # the next task prints the command to run by hand
  when: clients_checked.has_proxy and not clients_read.host.proxy.has_haproxy and not ansible_check_mode

- name: Start the proxy and test its connections to all members
  evnode.sequencer_ha.client_path:
    state: proxy_started
  any_errors_fatal: true
  when: clients_checked.has_proxy

- name: Update the rules that hand clients to the proxy
  evnode.sequencer_ha.client_path:
    state: proxy_switched
  register: clients_switched

- name: Close a watch port that the proxies no longer use
  ansible.builtin.include_tasks:
    file: leader.yml
  when: clients_read.host.proxy.intercepted | length > 0 and clients_switched.changes | length > 0
