---
- name: Install HAProxy
  ansible.builtin.include_tasks:
    file: package.yml
  when: clients_checked.has_proxy and not clients_read.host.proxy.has_haproxy and not ansible_check_mode

- name: Create the proxy's key for the loopback ports
  evnode.sequencer_ha.client_path:
    state: proxy_keyed
  any_errors_fatal: true
  when: clients_checked.needs_keys or clients_checked.replaces_keys

- name: Read the digests of the keys
  ansible.builtin.include_tasks:
    file: read.yml
  when: clients_checked.needs_keys or clients_checked.replaces_keys

- name: Start the proxy on the new members, and open their client ports
  evnode.sequencer_ha.client_path:
    state: proxy_opened
  any_errors_fatal: true
  when: clients_checked.has_proxy and clients_read.host.proxy.is_closed

- name: Start the proxy
  evnode.sequencer_ha.client_path:
    state: proxy_started
  any_errors_fatal: true
  when: clients_checked.has_proxy

- name: Test the proxy's connections to all members
  evnode.sequencer_ha.client_path:
    state: proxy_tested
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

- name: Replace the disclosed keys
  ansible.builtin.include_tasks:
    file: replace_keys.yml
  when: clients_checked.replaces_keys
