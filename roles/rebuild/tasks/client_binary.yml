---
# Another release of the client may be unable to open the data that the member is about to copy.
- name: Read the execution client's binary
  evnode.sequencer_ha.member_binary:
    state: client_compared
    client: "{{ evnode_execution_client | default(omit, true) }}"
  timeout: 300
  register: rebuild_client_compared
  when: evnode_joins or inventory_hostname == discovery_chain.seed_from

- name: Compare the member's execution client with the copy source's
  evnode.sequencer_ha.decide:
    about: plan_rebuilt_client
  run_once: true
  register: rebuild_client

- name: Give the member the execution client of the copy source
  when: rebuild_client.binary | default(none, true) is not none
  block:
    - name: Fetch the execution client's binary to the controller
      evnode.sequencer_ha.binary_export:
        unit: "{{ evnode_unit }}"
        path: "{{ rebuild_client.binary.path }}"
        binary:
          sha256: "{{ rebuild_client.binary.sha256 }}"
          unit: "{{ rebuild_client.binary.unit }}"
          user: "{{ rebuild_client.binary.user }}"
          group: "{{ rebuild_client.binary.group }}"
      timeout: 7200 # a large binary over a slow link
      register: rebuild_client_export
      when: inventory_hostname == discovery_chain.seed_from
    - name: Upload the execution client's binary to the member
      evnode.sequencer_ha.binary_export:
        state: installed
        src: "{{ hostvars[discovery_chain.seed_from].rebuild_client_export.download }}"
        unit: "{{ evnode_unit }}"
        path: "{{ evnode_client_upload }}"
        sha256: "{{ rebuild_client.binary.sha256 }}"
      timeout: 7200 # a large binary over a slow link
      when: evnode_joins
    - name: Install the execution client's binary
      evnode.sequencer_ha.member_binary:
        state: client_installed
        client: "{{ evnode_execution_client }}"
        client_sha256: "{{ rebuild_client.binary.sha256 }}"
      timeout: 900
      when: evnode_joins
  always:
    - name: Remove the download from the controller
      evnode.sequencer_ha.binary_export:
        state: absent
        unit: "{{ evnode_unit }}"
        src: "{{ hostvars[discovery_chain.seed_from].rebuild_client_export.download | default(omit) }}"
      run_once: true
