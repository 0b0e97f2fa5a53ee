# The objects that load.yml creates in AWX. The variables awx_* come from site.yml.
#
# Job output refers to templates by name, and to survey questions by variable. Surveys have no defaults, because AWX
# would pass them as extra variables, which override the inventory. They also have no type for a boolean or a free list,
# so the playbook converts the texts "true" and "a,b".
---
controller_execution_environments:
  - name: evnode
    image: "{{ awx_image }}"
    pull: missing

controller_projects:
  - name: evnode sequencer_ha
    organization: "{{ awx_organization }}"
    scm_type: git
    scm_url: "{{ awx_scm_url }}"
    scm_branch: "{{ awx_scm_branch }}"
    update_project: true

controller_templates:
  # --- For operators: read only ---------------------------------------------------------------------------------------
  - name: "evnode: status"
    playbook: playbooks/status.yml
    description: Shows the health of the chain, and the role and height of each member. Changes nothing.
    survey_enabled: true
    survey_spec:
      name: Status
      description: Without an answer, the job fails only if the chain is down.
      spec:
        - question_name: Also fail if the chain is degraded (evnode_fail_on_degraded)
          variable: evnode_fail_on_degraded
          <<: &optional_boolean
            type: multiplechoice
            choices: ["false", "true"]
            required: false
    <<: &reading_job
      job_tags: "" # clears the tag of a template that ran migrate.yml
      <<: &common
        job_type: run
        organization: "{{ awx_organization }}"
        project: evnode sequencer_ha
        inventory: "{{ awx_inventory }}"
        execution_environment: evnode
        credentials: "{{ awx_credentials }}"
        forks: 10 # at least one for each member
        job_slice_count: 1
        ask_verbosity_on_launch: true
  - name: "evnode: verify"
    playbook: playbooks/verify.yml
    description: Compares the blocks, configuration and processes of all members. Changes nothing.
    <<: *reading_job
  - name: "evnode: plan"
    playbook: playbooks/plan.yml
    description: Runs the preflight checks and shows the migration plan. Changes nothing.
    <<: *reading_job

  # --- For operators --------------------------------------------------------------------------------------------------
  - name: "evnode: repair"
    playbook: playbooks/repair.yml
    description: Starts stopped members and repairs their configuration, also with a host down. Never starts a migration.
    extra_vars:
      evnode_approved_plan: none # matches no plan, so a changed setting is refused
    <<: &job
      <<:
        - *reading_job
        - &preview
          ask_job_type_on_launch: true
          ask_diff_mode_on_launch: true
  - name: "evnode: lead"
    playbook: playbooks/lead.yml
    description: Transfers leadership to another member.
    survey_enabled: true
    survey_spec:
      name: Leadership transfer
      description: The transfer causes a short downtime.
      spec:
        - question_name: New leader (evnode_successor)
          variable: evnode_successor # in a workflow, earlier jobs overwrite evnode_leader
          <<: &required_text
            type: text
            required: true
            min: 1 # without it, the API accepts an empty answer
            max: 1024
    <<: *job
  - name: "evnode: restart"
    playbook: playbooks/restart.yml
    description: Restarts nodes or reboots hosts, one member at a time. Also applies changed settings of the inventory.
    survey_enabled: true
    survey_spec:
      name: Rolling restart
      description: Without answers, only members with a pending change are restarted.
      spec:
        - question_name: Members to restart in any case (evnode_restart)
          question_description: Enter all, or names separated by commas.
          variable: evnode_restart
          <<: &optional_text
            type: text
            required: false
        - question_name: Reboot the hosts (evnode_reboot)
          variable: evnode_reboot
          <<: *optional_boolean
        - &repair_da
          question_name: Repair a frozen DA-included height (evnode_repair_da)
          variable: evnode_repair_da
          <<: *optional_boolean
    <<: *job
  - name: "evnode: maintenance"
    playbook: playbooks/maintenance.yml
    description: Stops one member, which stays stopped until it is resumed.
    survey_enabled: true
    survey_spec:
      name: Maintenance
      description: The cluster tolerates one failure fewer until the member is resumed.
      spec:
        - question_name: Member to stop (evnode_maintenance)
          variable: evnode_maintenance
          <<: *required_text
    <<: *job
  - name: "evnode: halt"
    playbook: playbooks/halt.yml
    description: Stops block production on all members, until the chain is resumed.
    survey_enabled: true
    survey_spec:
      name: Halt
      description: The chain stays stopped, also through reboots.
      spec:
        - &chain_id
          question_name: Chain ID, as the confirmation (evnode_halt)
          question_description: With a wrong ID, the job changes nothing and prints the right one.
          variable: evnode_halt
          <<: *required_text
    <<: *job
  - name: "evnode: resume"
    playbook: playbooks/resume.yml
    description: Ends the maintenance of a member, or the halt of the chain.
    survey_enabled: true
    survey_spec:
      name: Resume
      description: Answer one of the two questions.
      spec:
        - question_name: After a maintenance, the member to start (evnode_maintenance)
          variable: evnode_maintenance
          <<: *optional_text
        - question_name: After a halt, the chain ID (evnode_halt)
          variable: evnode_halt
          <<: *optional_text
    <<: *job
  - name: "evnode: rebuild"
    playbook: playbooks/rebuild.yml
    description: Moves the data of a follower aside, and syncs the chain to it again.
    survey_enabled: true
    survey_spec:
      name: Rebuild
      description: Leave an optional field empty to use the value from the inventory.
      spec:
        - question_name: Member to rebuild (evnode_rebuild)
          variable: evnode_rebuild
          <<: *required_text
        - &seed
          question_name: How to get the chain data (evnode_seed)
          question_description: Pruned and EVM chains need a copy, which stops its source for some seconds.
          variable: evnode_seed
          type: multiplechoice
          choices: [follow, copy, auto]
          required: false
        - &seed_from
          question_name: Follower to copy from (evnode_seed_from)
          variable: evnode_seed_from
          <<: *optional_text
        - &accept_downtime
          question_name: Seconds for which a copy may stop block production (evnode_copy_accept_downtime)
          question_description: Leave this empty, unless a refused job has asked for it.
          variable: evnode_copy_accept_downtime
          type: integer
          min: 0
          max: 86400
          required: false
    <<: *job
  - name: "evnode: backup"
    playbook: playbooks/backup.yml
    description: Writes a consistent backup on a follower, without downtime.
    survey_enabled: true
    survey_spec:
      name: Backup
      description: A backup normally needs no answer.
      spec: [*accept_downtime]
    <<: *job
  - name: "evnode: back to the single sequencer"
    playbook: playbooks/rollback.yml
    description: Rolls back to the single sequencer without losing blocks.
    survey_enabled: true
    survey_spec:
      name: Rollback
      description: The job is refused if a block could be lost.
      spec:
        - question_name: Member that becomes the single sequencer (evnode_rollback_to)
          question_description: By default, the host in the group evnode_sequencer.
          variable: evnode_rollback_to
          <<: *optional_text
        - &lost_members
          question_name: Members that are permanently lost (evnode_rollback_lost)
          question_description: Names separated by commas. Wipe these hosts before they are reconnected.
          variable: evnode_rollback_lost
          <<: *optional_text
        - *repair_da
    <<: *job

  # --- For administrators: these skip the approval, install a binary that can read the signing key, or risk a fork ----
  - name: "evnode: migrate"
    playbook: playbooks/migrate.yml
    description: Migrates the chain to a Raft cluster of the members in the inventory.
    survey_enabled: true
    survey_spec:
      name: Migration
      description: Leave a field empty to use the value from the inventory.
      spec:
        - question_name: Fingerprint of the approved plan, as shown by the job "plan" (evnode_approved_plan)
          variable: evnode_approved_plan
          <<: *optional_text
        - &rpc_port
          question_name: Port at which the members serve the RPC to the network (evnode_rpc_port)
          question_description: 0 closes it. Later jobs keep the port.
          variable: evnode_rpc_port
          type: integer
          min: 0
          max: 65535
          required: false
        - &edit_compose
          question_name: Change the Docker Compose projects (evnode_edit_compose)
          variable: evnode_edit_compose
          <<: *optional_boolean
        - question_name: Migrate a chain with forced inclusion (evnode_accept_forced_inclusion)
          question_description: A failover or a rollback can then stop block production for hours.
          variable: evnode_accept_forced_inclusion
          <<: *optional_boolean
        - question_name: Send secrets to a host whose SSH host key is not checked (evnode_accept_unverified_hosts)
          question_description: Whoever answers at that address gets the signing key.
          variable: evnode_accept_unverified_hosts
          <<: *optional_boolean
    <<: *job
  - name: "evnode: upgrade"
    playbook: playbooks/restart.yml
    description: Installs new binaries or a new chain file with a rolling restart.
    extra_vars:
      evnode_execution_program: "" # makes the playbook refuse a job without any answer
    survey_enabled: true
    survey_spec:
      name: Rolling upgrade
      description: Give at least one URL or the chain file. Both versions run at once during the upgrade.
      spec:
        - &node_binary
          question_name: URL of the node binary (evnode_program)
          variable: evnode_program
          <<: *optional_text
        - &node_checksum
          question_name: Its SHA-256 checksum (evnode_program_sha256)
          variable: evnode_program_sha256
          <<: *optional_text
        - &client_binary
          question_name: URL of the execution client's binary (evnode_execution_program)
          variable: evnode_execution_program
          <<: *optional_text
        - &client_checksum
          question_name: Its SHA-256 checksum (evnode_execution_program_sha256)
          variable: evnode_execution_program_sha256
          <<: *optional_text
        - question_name: Chain file with a hard fork, as a path in the project (evnode_execution_chain_file)
          variable: evnode_execution_chain_file
          <<: *optional_text
        - &allow_unguarded
          question_name: Accept a binary with which the guard does not work (evnode_allow_unguarded)
          question_description: A leader can then double-sign after a failover.
          variable: evnode_allow_unguarded
          <<: *optional_boolean
    <<: *job
  - name: "evnode: resume after an upgrade"
    playbook: playbooks/resume.yml
    description: Ends the halt of the chain with a new node binary or execution client.
    survey_enabled: true
    survey_spec:
      name: Resume after an upgrade
      description: See docs/operate/halt.md. A wrong answer to one of the last three questions can fork the chain.
      spec:
        - *chain_id
        - question_name: URL of the node binary, unless it is installed already (evnode_program)
          variable: evnode_program
          <<: *optional_text
        - *node_checksum
        - question_name: The new software executes the existing blocks as before (evnode_resume_accept_lag)
          variable: evnode_resume_accept_lag
          <<: *optional_boolean
        - question_name: Members that missed the halt, and are wiped or destroyed (evnode_resume_destroyed)
          question_description: Names separated by commas.
          variable: evnode_resume_destroyed
          <<: *optional_text
        - *allow_unguarded
    <<: *job
  - name: "evnode: forced rollback"
    playbook: playbooks/rollback.yml
    description: Continues the chain from the block store of one member. Blocks that it lacks are lost, and signed again.
    survey_enabled: true
    survey_spec:
      name: Forced rollback
      description: This can fork the chain. See docs/migrate/rollback.md#forced-rollback.
      spec:
        - question_name: Member that becomes the single sequencer, even if it lacks blocks (evnode_rollback_trust)
          question_description: Choose the survivor with the highest block in the output of the job "status".
          variable: evnode_rollback_trust
          <<: *required_text
        - *lost_members
    <<: *job
  - name: "evnode: backup with secrets"
    playbook: playbooks/backup.yml
    description: Writes a backup with or without the signing key, whatever the inventory says.
    survey_enabled: true
    survey_spec:
      name: Backup with secrets
      description: The secrets are encrypted with the password of the template's Vault credential.
      spec:
        - question_name: Include the secrets (evnode_backup_secrets)
          variable: evnode_backup_secrets
          type: multiplechoice
          choices: [encrypted, "false"]
          required: true
    <<: *job
  - name: "evnode: adopt"
    playbook: playbooks/adopt.yml
    description: Moves a sequencer from Docker Compose or a terminal into a systemd unit, or undoes that.
    survey_enabled: true
    survey_spec:
      name: Adopt
      description: The move needs no answer. Block production stops for some seconds.
      spec:
        - question_name: Undo the move (evnode_adopt_undo)
          variable: evnode_adopt_undo
          <<: *optional_boolean
        - *edit_compose
    <<: *job
  - name: "evnode: drill"
    playbook: playbooks/drill.yml
    description: Makes the leader fail, and measures the downtime.
    <<: *job
  - name: "evnode: remove"
    playbook: playbooks/remove.yml
    description: After a rollback, removes the signing key, the unit and the configuration from the joiners.
    survey_enabled: true
    survey_spec:
      name: Remove
      description: The job is refused while the chain runs as a cluster.
      spec:
        - question_name: Also remove the proxy, the services and the accounts (evnode_uninstall)
          variable: evnode_uninstall
          <<: *optional_boolean
    <<: *job
  - name: "evnode: take over the run lock"
    playbook: playbooks/migrate.yml
    job_tags: repair
    description: Runs a repair although another run holds the lock. To repeat another refused job, enter its job tag and variables.
    ask_tags_on_launch: true
    ask_variables_on_launch: true
    extra_vars:
      evnode_approved_plan: none
    survey_enabled: true
    survey_spec:
      name: Take over the run lock
      description: See docs/troubleshoot/failed-run.md#run-lock.
      spec:
        - question_name: The run that holds the lock has ended (evnode_take_over)
          question_description: Never confirm this while that run may be active.
          variable: evnode_take_over
          type: multiplechoice
          choices: ["true"]
          required: true
    <<: [*common, *preview]

controller_workflows:
  - name: "evnode: plan, approve, migrate"
    organization: "{{ awx_organization }}"
    description: Migrates the chain, changes members or settings, or replaces a lost host, only as the approved plan says.
    survey_enabled: true
    survey_spec: # AWX passes these answers to both jobs
      name: Plan, approve, migrate
      description: A first migration needs no answer. Leave a field empty to use the value from the inventory.
      spec:
        - question_name: Member to replace, after its old host has been wiped or destroyed (evnode_wiped)
          question_description: If the old and the new host ever both run, the chain can fork.
          variable: evnode_wiped
          <<: *optional_text
        - *seed
        - *seed_from
        - *accept_downtime
        - *rpc_port
    simplified_workflow_nodes:
      - identifier: plan
        unified_job_template: "evnode: plan"
        success_nodes: [approve]
      - identifier: approve
        approval_node:
          name: Approve the plan
          description: Review the output of the previous job. If the plan changes after that, the migration is refused.
          timeout: 86400
        success_nodes: [migrate]
      - identifier: migrate # gets evnode_approved_plan from the job "plan"
        unified_job_template: "evnode: migrate"
  - name: "evnode: check, approve, upgrade"
    organization: "{{ awx_organization }}"
    description: Previews a rolling upgrade, and installs the binaries once an administrator has approved their checksums.
    extra_vars: # The inventory may change after the approval, so only the survey counts.
      evnode_program: ""
      evnode_program_sha256: ""
      evnode_execution_program: ""
      evnode_execution_program_sha256: ""
    survey_enabled: true
    survey_spec:
      name: Check, approve, upgrade
      description: Give at least one URL with its checksum. Both versions run at once during the upgrade.
      spec: [*node_binary, *node_checksum, *client_binary, *client_checksum]
    simplified_workflow_nodes:
      - identifier: check
        unified_job_template: "evnode: upgrade"
        job_type: check
        diff_mode: true
        success_nodes: [approve]
      - identifier: approve
        approval_node:
          name: Approve the upgrade
          description: The new binaries can read the signing key. Compare the checksums in the previous job's output with the publisher's.
          timeout: 86400
        success_nodes: [upgrade]
      - identifier: upgrade
        unified_job_template: "evnode: upgrade"

controller_teams:
  - name: evnode operators
    organization: "{{ awx_organization }}"
  - name: evnode approvers
    organization: "{{ awx_organization }}"

controller_roles:
  - team: evnode operators
    role: execute
    workflows: ["evnode: plan, approve, migrate", "evnode: check, approve, upgrade"]
    job_templates:
      - "evnode: status"
      - "evnode: verify"
      - "evnode: plan"
      - "evnode: repair"
      - "evnode: lead"
      - "evnode: restart"
      - "evnode: maintenance"
      - "evnode: halt"
      - "evnode: resume"
      - "evnode: rebuild"
      - "evnode: backup"
      - "evnode: back to the single sequencer"
  - team: evnode operators
    role: read
    job_templates:
      - "evnode: migrate"
      - "evnode: upgrade"
      - "evnode: resume after an upgrade"
      - "evnode: forced rollback"
      - "evnode: backup with secrets"
      - "evnode: adopt"
      - "evnode: drill"
      - "evnode: remove"
      - "evnode: take over the run lock"
  - team: evnode approvers
    role: approval
    workflows: ["evnode: plan, approve, migrate"]
  - team: evnode approvers
    role: read
    job_templates: ["evnode: status", "evnode: plan", "evnode: migrate"]

controller_schedules:
  - name: "evnode: status every 15 minutes"
    unified_job_template: "evnode: status"
    rrule: DTSTART:20270101T000000Z RRULE:FREQ=HOURLY;INTERVAL=1;BYMINUTE=0,15,30,45
    extra_data:
      evnode_fail_on_degraded: "true"
    enabled: false
  - name: "evnode: daily backup"
    unified_job_template: "evnode: backup"
    rrule: DTSTART:20270101T030700Z RRULE:FREQ=DAILY;INTERVAL=1
    enabled: false
