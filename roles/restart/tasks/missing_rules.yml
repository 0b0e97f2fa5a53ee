---
# For members that are about to start or join. A failure must not prolong an outage, and the closing health reports it.
- name: Give the cluster's chain rules to the members that lack them # noqa: ignore-errors the last task reports them
  ignore_errors: true
  block:
    - name: Compare the members' chain rules
      ansible.builtin.import_tasks:
        file: chain_compare.yml

    - name: Find the members that lack the cluster's chain rules
      evnode.sequencer_ha.decide:
        about: plan_missing_rules
      run_once: true
      register: restart_missing_rules

    - name: Install the cluster's chain file
      when: restart_missing_rules.due | default({}) | length > 0
      block:
        - name: Show the missing chain rules
          ansible.builtin.debug:
            msg: "{{ restart_missing_rules.lines }}"
          vars:
            stage_progress: true
          run_once: true
        - name: Transfer the chain file
          ansible.builtin.import_tasks:
            file: chain_transfer.yml
          vars:
            restart_chain_transfer: "{{ restart_missing_rules }}"
        - name: Replace the chain file and restart the execution client
          evnode.sequencer_ha.member_chain_file:
            state: installed
            client: "{{ evnode_execution_client }}"
            chain_sha256: "{{ restart_missing_rules.due[inventory_hostname] }}"
          timeout: 900
          register: restart_chain_installed
          when: inventory_hostname in restart_missing_rules.due and restart_chain_staged is not failed

- name: Warn about chain rules that could not be installed
  ansible.builtin.debug:
    msg: "WARNING: {{ inventory_hostname }} may lack the cluster's chain rules. {{ restart_chain_errors | first }}"
  vars:
    restart_chain_errors: >-
      {{ [restart_missing_rules, restart_chain_staged | default({}), restart_chain_installed | default({})]
         | select('failed') | map(attribute='msg') | list }}
  when: restart_chain_errors | length > 0 and inventory_hostname in discovery_chain.joining + discovery_chain.starting + [evnode_maintenance]
