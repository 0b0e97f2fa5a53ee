# AWX or Automation Controller objects. README.md says who should be allowed to launch which.
# Set your own repository URL, inventory, credential, image and organization.
#
# Job output refers to templates by name, and to survey questions by variable. Surveys have no defaults, because AWX
# would pass them as extra variables, which override the inventory. They also have no type for a boolean or a free list,
# so the playbook converts the texts "true" and "a,b".
---
controller_execution_environments:
  - name: evnode
    image: evnode-sequencer-ha:1.5.0 # built from execution-environment.yml
    pull: missing

controller_projects:
  - name: evnode sequencer_ha
    organization: Default
    scm_type: git
    scm_url: https://git.example.com/sequencer_ha.git # your copy of this repository
    scm_branch: main # or a commit; use the same one in execution-environment.yml
    update_project: true

controller_templates:
  # --- For operators: read only ---------------------------------------------------------------------------------------
  - name: "evnode: status"
    job_tags: status
    description: Shows the health of the chain, and the role and height of each member. Changes nothing.
    <<: &job
      playbook: migrate.yml
      job_type: run
      organization: Default
      project: evnode sequencer_ha
      inventory: evnode
      execution_environment: evnode
      credentials: [evnode ssh] # user, key and become password
      forks: 10 # at least one for each member
      job_slice_count: 1
      ask_verbosity_on_launch: true
  - name: "evnode: verify"
    job_tags: verify
    description: Compares the blocks, configuration and processes of all members. Changes nothing.
    <<: *job
  - name: "evnode: plan"
    job_tags: preflight,plan
    description: Runs the preflight checks and shows the migration plan. Changes nothing.
    <<: *job

  # --- For operators --------------------------------------------------------------------------------------------------
  - name: "evnode: repair"
    job_tags: repair
    description: Starts stopped members and repairs their configuration, also with a host down. Never starts a migration.
    extra_vars:
      evnode_approved_plan: none # matches no plan, so a changed setting is refused
    <<: *job
  - name: "evnode: lead"
    job_tags: lead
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
    job_tags: restart
    description: Restarts nodes or reboots hosts, one member at a time. Also applies changed settings of the inventory.
    survey_enabled: true
    survey_spec:
      name: Rolling restart
      description: Without answers, only members with a pending change are restarted.
      spec:
        - question_name: Members to restart in any case (evnode_restart)
          question_description: Enter all, or names separated by commas without spaces.
          variable: evnode_restart
          <<: &optional_text
            type: text
            required: false
        - question_name: Reboot the hosts (evnode_reboot)
          variable: evnode_reboot
          <<: &optional_boolean
            type: multiplechoice
            choices: ["false", "true"]
            required: false
        - &repair_da
          question_name: Repair a frozen DA-included height (evnode_repair_da)
          variable: evnode_repair_da
          <<: *optional_boolean
    <<: *job
  - name: "evnode: maintenance"
    job_tags: maintenance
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
    job_tags: halt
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
    job_tags: resume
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
    job_tags: rebuild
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
    job_tags: backup
    description: Writes a consistent backup on a follower, without downtime.
    survey_enabled: true
    survey_spec:
      name: Backup
      description: A backup normally needs no answer.
      spec: [*accept_downtime]
    <<: *job
  - name: "evnode: back to the single sequencer"
    job_tags: rollback
    description: Rolls back to the single sequencer without losing blocks. The job type Check shows the steps first.
    ask_job_type_on_launch: true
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
          question_description: Names separated by commas without spaces. Wipe these hosts before they are reconnected.
          variable: evnode_rollback_lost
          <<: *optional_text
        - *repair_da
    <<: *job

  # --- For administrators: these skip the approval, install a binary that can read the signing key, or risk a fork ----
  - name: "evnode: migrate"
    description: Migrates the chain to a Raft cluster of the members in the inventory.
    survey_enabled: true
    survey_spec:
      name: Migration
      description: Leave a field empty to use the value from the inventory.
      spec:
        - question_name: Fingerprint of the approved plan, as shown by the job "plan" (evnode_approved_plan)
          variable: evnode_approved_plan
          <<: *optional_text
    <<: *job
  - name: "evnode: upgrade"
    job_tags: restart
    description: Installs a new binary of the node, of the execution client, or of both with a rolling restart.
    extra_vars:
      evnode_execution_program: "" # makes the playbook refuse a job without any URL
    survey_enabled: true
    survey_spec:
      name: Rolling upgrade
      description: Give at least one URL. Both versions run at once during the upgrade.
      spec:
        - question_name: URL of the node binary (evnode_program)
          variable: evnode_program
          <<: *optional_text
        - question_name: Its SHA-256 checksum (evnode_program_sha256)
          variable: evnode_program_sha256
          <<: *optional_text
        - question_name: URL of the execution client's binary (evnode_execution_program)
          variable: evnode_execution_program
          <<: *optional_text
        - question_name: Its SHA-256 checksum (evnode_execution_program_sha256)
          variable: evnode_execution_program_sha256
          <<: *optional_text
        - &allow_unguarded
          question_name: Accept a binary with which the guard does not work (evnode_allow_unguarded)
          question_description: A leader can then double-sign after a failover.
          variable: evnode_allow_unguarded
          <<: *optional_boolean
    <<: *job
  - name: "evnode: resume after an upgrade"
    job_tags: resume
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
        - question_name: Its SHA-256 checksum (evnode_program_sha256)
          variable: evnode_program_sha256
          <<: *optional_text
        - question_name: The new software executes the existing blocks as before (evnode_resume_accept_lag)
          variable: evnode_resume_accept_lag
          <<: *optional_boolean
        - question_name: Members that missed the halt, and are wiped or destroyed (evnode_resume_destroyed)
          question_description: Names separated by commas without spaces.
          variable: evnode_resume_destroyed
          <<: *optional_text
        - *allow_unguarded
    <<: *job
  - name: "evnode: forced rollback"
    job_tags: rollback
    description: Continues the chain from the block store of one member. Blocks that it lacks are lost, and signed again.
    ask_job_type_on_launch: true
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
  - name: "evnode: take over the run lock"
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
    <<: *job

controller_workflows:
  - name: "evnode: plan, approve, migrate"
    organization: Default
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
