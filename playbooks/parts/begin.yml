---
- name: Check the inventory
  hosts: localhost
  strategy: ansible.builtin.linear
  connection: local
  gather_facts: false
  tasks:
    - name: Check tags and settings
      evnode.sequencer_ha.decide:
        about: request
      register: discovery_request
    - name: Declare the tags of the on-demand actions # its plays are imported by the last lines of migrate.yml
      ansible.builtin.meta: noop
      tags: ["{{ lookup('evnode.sequencer_ha.run_value', 'actions') }}"]

# A separate play, because even a skipped task costs the controller a process for every host.
- name: Gather the facts that settings refer to
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # one error lists all unreadable members
  tasks:
    - name: "Skip fact gathering: no setting refers to facts"
      ansible.builtin.meta: end_play
      when: not (hostvars['localhost'].discovery_request | default({})).facts | default(false)
    - name: "Skip: the rollback treats this member as lost"
      ansible.builtin.meta: end_host
      when: inventory_hostname in (hostvars['localhost'].discovery_request | default({})).lost | default([])
    - name: Gather network facts
      ansible.builtin.setup:
        gather_subset: ["!all", network]

- name: Discover the chain's state
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # one error lists all unreadable members
  vars:
    # With --limit the play above has no host, and the next task refuses the run.
    begin_request: "{{ hostvars['localhost'].discovery_request | default({}) }}"
    begin_tags: "{{ begin_request.tags | default(playbook_tags | default(ansible_run_tags) | list) }}"
  tasks:
    # Status reads every node itself, a sequencer that is still to be adopted or restored has no unit to read, and
    # the tags of an importing playbook select nothing here.
    - name: "Skip: this run does not compare the members"
      ansible.builtin.meta: end_play
      when: begin_tags in [[], ['status'], ['adopt'], ['restore']]
    - name: "Skip: the rollback treats this member as lost"
      ansible.builtin.meta: end_host
      when: inventory_hostname in (hostvars['localhost'].discovery_request | default({})).lost | default([])
    - name: Read and compare the members
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.discovery
        rolespec_validate: false # already validated above, including vaulted values
