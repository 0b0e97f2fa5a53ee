---
# ansible-playbook awx/load.yml -e @awx/site.yml
- name: Check the site's variables
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [controller.yml]
  vars: &load_vars
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    load_expected: "{{ lookup('ansible.builtin.file', 'site.example.yml') | from_yaml | list }}"
    load_given: "{{ query('ansible.builtin.varnames', '^awx_') }}"
    load_project: "{{ controller_projects[0] }}"
    load_known_hosts: evnode known hosts
  tasks:
    - name: Check the names of the variables
      ansible.builtin.assert:
        that: load_given | symmetric_difference(load_expected) | length == 0
        fail_msg: >-
          These variables are missing or unknown: {{ load_given | symmetric_difference(load_expected) | sort | join(', ')
          }}. Compare your file with awx/site.example.yml, and pass it with -e @awx/site.yml. Nothing was changed.
        quiet: true

    - name: Check the host keys
      ansible.builtin.command:
        argv: [ssh-keygen, -l, -f, "-"]
        stdin: "{{ awx_known_hosts }}"
      check_mode: false
      changed_when: false
      failed_when: false
      register: load_keys

    - name: Check that every host key is valid
      ansible.builtin.assert:
        that: load_keys.rc == 0 and load_keys.stdout_lines | length == load_lines | length
        fail_msg: >-
          awx_known_hosts has {{ load_keys.stdout_lines | length }} valid host keys in {{ load_lines | length }} lines.
          Give each host a line with its address, and the key from its file /etc/ssh/ssh_host_ed25519_key.pub. Nothing
          was changed.
        quiet: true
      vars:
        load_lines: "{{ (awx_known_hosts | default('', true)).splitlines() | select('match', '\\s*[^\\s#]') }}"

    - name: Check that AWX has what the site's variables name
      ansible.builtin.assert:
        that: query('awx.awx.controller_api', item.0, query_params=dict(name=item.1)) | length > 0
        fail_msg: AWX has no '{{ item.1 }}' among its {{ item.0 }}. Create it, or correct the name. Nothing was changed.
        quiet: true
      loop: >-
        {{ [['organizations', awx_organization]]
        + ['credentials'] | product((awx_credentials + [awx_scm_credential]) | select) | list
        + ['notification_templates'] | product(awx_notifications) | list }}

- name: Load the project and the inventory
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [controller.yml]
  vars: *load_vars
  tasks:
    - name: Load the execution environment
      awx.awx.execution_environment:
        name: "{{ item.name }}"
        image: "{{ item.image }}"
        pull: "{{ item.pull }}"
      loop: "{{ controller_execution_environments }}"

    - name: Load the project
      awx.awx.project:
        name: "{{ load_project.name }}"
        organization: "{{ awx_organization }}"
        scm_type: "{{ load_project.scm_type }}"
        scm_url: "{{ load_project.scm_url }}"
        scm_branch: "{{ load_project.scm_branch }}"
        credential: "{{ awx_scm_credential | default(omit, true) }}"
        update_project: "{{ load_project.update_project }}"

    - name: Load the inventory from the project
      when: awx_inventory_path | length > 0
      block:
        - name: Load the inventory
          awx.awx.inventory:
            name: "{{ awx_inventory }}"
            organization: "{{ awx_organization }}"
            state: exists

        - name: Load the inventory source
          awx.awx.inventory_source:
            name: evnode
            inventory: "{{ awx_inventory }}"
            organization: "{{ awx_organization }}"
            source: scm
            source_project: "{{ load_project.name }}"
            source_path: "{{ awx_inventory_path }}"
            execution_environment: "{{ controller_execution_environments[0].name }}"
            overwrite: true
            overwrite_vars: true

        - name: Sync the inventory
          awx.awx.inventory_source_update:
            name: evnode
            inventory: "{{ awx_inventory }}"
            organization: "{{ awx_organization }}"
            wait: true
            timeout: 600
          changed_when: false # the inventory changes only with the project

    - name: Check the inventory's groups
      ansible.builtin.assert:
        that: load_groups | map(attribute='name') is superset(['evnode_members', 'evnode_sequencer', 'evnode_joiners'])
        fail_msg: >-
          The inventory {{ awx_inventory }} needs the group evnode_members, with the child groups evnode_sequencer and
          evnode_joiners. Compare it with inventory.example/hosts.yml, and check that it is committed at
          awx_inventory_path. No template was changed.
        quiet: true
      vars:
        load_filter:
          inventory__name: "{{ awx_inventory }}"
          inventory__organization__name: "{{ awx_organization }}"
          name__startswith: evnode_
        load_groups: "{{ query('awx.awx.controller_api', 'groups', query_params=load_filter) }}"

- name: Load the host keys and the job templates
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [controller.yml]
  vars: *load_vars
  tasks:
    # AWX turns the check of host keys off. A credential turns it on for every job, whatever the inventory says.
    - name: Load the credential type for host keys
      awx.awx.credential_type:
        name: "{{ load_known_hosts }}"
        kind: cloud
        inputs:
          fields:
            - { id: known_hosts, label: Known hosts, type: string, multiline: true }
          required: [known_hosts]
        injectors:
          file:
            template: !unsafe "{{ known_hosts }}"
          extra_vars:
            ansible_host_key_checking: "true"
            ansible_ssh_extra_args: &checked !unsafe "-o StrictHostKeyChecking=yes -o UserKnownHostsFile={{ tower.filename }}"
            ansible_sftp_extra_args: *checked
            ansible_scp_extra_args: *checked

    - name: Load the host keys
      awx.awx.credential:
        name: "{{ load_known_hosts }}"
        organization: "{{ awx_organization }}"
        credential_type: "{{ load_known_hosts }}"
        inputs:
          known_hosts: "{{ awx_known_hosts }}"
      register: load_credential

    - name: Load the job templates
      awx.awx.job_template:
        name: "{{ item.name }}"
        description: "{{ item.description }}"
        organization: "{{ item.organization }}"
        project: "{{ item.project }}"
        playbook: "{{ item.playbook }}"
        job_type: "{{ item.job_type }}"
        job_tags: "{{ item.job_tags }}"
        inventory: "{{ item.inventory }}"
        execution_environment: "{{ item.execution_environment }}"
        credentials: "{{ item.credentials + [load_credential.id | default(load_known_hosts) | string] }}"
        forks: "{{ item.forks }}"
        job_slice_count: "{{ item.job_slice_count }}"
        extra_vars: "{{ item.extra_vars | default(omit) }}"
        survey_enabled: "{{ item.survey_enabled | default(false) }}"
        survey_spec: "{{ item.survey_spec | default(omit) }}"
        ask_verbosity_on_launch: "{{ item.ask_verbosity_on_launch }}"
        ask_job_type_on_launch: "{{ item.ask_job_type_on_launch | default(false) }}"
        ask_diff_mode_on_launch: "{{ item.ask_diff_mode_on_launch | default(false) }}"
        ask_tags_on_launch: "{{ item.ask_tags_on_launch | default(false) }}"
        ask_variables_on_launch: "{{ item.ask_variables_on_launch | default(false) }}"
        notification_templates_error: "{{ awx_notifications if awx_notifications and item.name in load_scheduled else omit }}"
      vars:
        load_scheduled: "{{ controller_schedules | map(attribute='unified_job_template') }}"
      loop: "{{ controller_templates }}"
      loop_control:
        label: "{{ item.name }}"

- name: Load the workflows, the teams and the schedules
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [controller.yml]
  vars: *load_vars
  tasks:
    - name: Load the workflows
      awx.awx.workflow_job_template:
        name: "{{ item.name }}"
        description: "{{ item.description }}"
        organization: "{{ item.organization }}"
        extra_vars: "{{ item.extra_vars | default(omit) }}"
        survey_enabled: "{{ item.survey_enabled }}"
        survey_spec: "{{ item.survey_spec }}"
      loop: "{{ controller_workflows }}"
      loop_control:
        label: "{{ item.name }}"

    - name: Load the workflows' nodes
      awx.awx.workflow_job_template_node:
        workflow_job_template: "{{ item.0.name }}"
        organization: "{{ item.0.organization }}"
        lookup_organization: "{{ item.0.organization }}"
        identifier: "{{ item.1.identifier }}"
        unified_job_template: "{{ item.1.unified_job_template | default(omit) }}"
        approval_node: "{{ item.1.approval_node | default(omit) }}"
        job_type: "{{ item.1.job_type | default(omit) }}"
        diff_mode: "{{ item.1.diff_mode | default(omit) }}"
      loop: "{{ controller_workflows | subelements('simplified_workflow_nodes') }}"
      loop_control:
        label: "{{ item.0.name }}: {{ item.1.identifier }}"

    # Before the teams get their permissions, because a node without a predecessor starts at once.
    - name: Link the workflows' nodes
      awx.awx.workflow_job_template_node:
        workflow_job_template: "{{ item.0.name }}"
        organization: "{{ item.0.organization }}"
        identifier: "{{ item.1.identifier }}"
        success_nodes: "{{ item.1.success_nodes }}"
      loop: "{{ controller_workflows | subelements('simplified_workflow_nodes') }}"
      loop_control:
        label: "{{ item.0.name }}: {{ item.1.identifier }}"
      when: item.1.success_nodes is defined

    - name: Load the teams
      awx.awx.team:
        name: "{{ item.name }}"
        organization: "{{ item.organization }}"
      loop: "{{ controller_teams }}"
      loop_control:
        label: "{{ item.name }}"

    - name: Grant the teams' permissions
      awx.awx.role:
        teams: ["{{ item.team }}"]
        role: "{{ item.role }}"
        job_templates: "{{ item.job_templates | default(omit) }}"
        workflows: "{{ item.workflows | default(omit) }}"
        lookup_organization: "{{ awx_organization }}"
      loop: "{{ controller_roles }}"
      loop_control:
        label: "{{ item.team }}: {{ item.role }}"

    - name: Create the example schedules
      awx.awx.schedule:
        name: "{{ item.name }}"
        organization: "{{ awx_organization }}"
        unified_job_template: "{{ item.unified_job_template }}"
        rrule: "{{ item.rrule }}"
        extra_data: "{{ item.extra_data | default(omit) }}"
        enabled: "{{ item.enabled }}"
        state: exists # an administrator may have enabled or edited it
      loop: "{{ controller_schedules }}"
      loop_control:
        label: "{{ item.name }}"
