---
# The stage clients opens the port itself, unless an execution client has to be restarted first.
- name: Read the hosts
  ansible.builtin.import_tasks:
    file: read.yml

- name: Restart the execution clients without the admin API
  ansible.builtin.include_tasks:
    file: without_admin.yml

- name: Open the port
  when: not ansible_check_mode
  block:
    - name: Ask the execution clients again
      ansible.builtin.import_tasks:
        file: read.yml

    - name: Check that no execution client serves the admin API
      evnode.sequencer_ha.decide:
        about: require_rpc_port
      run_once: true

    - name: Start the proxy with the RPC port
      evnode.sequencer_ha.client_path:
        state: proxy_started

    - name: Test the proxy's connections to all members
      evnode.sequencer_ha.client_path:
        state: proxy_tested

    - name: Record the RPC port
      evnode.sequencer_ha.client_path:
        state: proxy_switched
