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
      tags: [status, adopt, backup, lead, restart, rebuild, rotate, drill, rollback, remove]

# A play of its own: a task that is skipped costs the controller a process for every host.
- name: Gather the facts that settings refer to
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # all members that cannot be read are named together
  tasks:
    - name: "Skip fact gathering: no setting refers to facts"
      ansible.builtin.meta: end_play
      when: not (hostvars['localhost'].discovery_request | default({})).facts | default(false)
    - name: Gather network facts
      ansible.builtin.setup:
        gather_subset: ["!all", network]

- name: Discover the chain's state
  hosts: evnode_members
  strategy: ansible.builtin.linear
  gather_facts: false
  become: true
  ignore_unreachable: true # all members that cannot be read are named together
  vars:
    # With --limit the play above has no host, and the next task refuses the run.
    begin_request: "{{ hostvars['localhost'].discovery_request | default({}) }}"
    begin_tags: "{{ begin_request.tags | default(playbook_tags | default(ansible_run_tags) | list) }}"
  tasks:
    # For its status every node is asked once, a sequencer that is not in a unit yet has none to read, and tags of another
    # playbook are not about this one.
    - name: "Skip: this run does not compare the members"
      ansible.builtin.meta: end_play
      when: begin_tags in [[], ['status'], ['adopt']]
    - name: Read and compare the members
      ansible.builtin.import_role:
        name: evnode.sequencer_ha.discovery
        rolespec_validate: false # done above, for values from Ansible Vault too
