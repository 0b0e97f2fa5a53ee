# AWX or Automation Controller objects (see README.md): plan, approve, then migrate with exactly that plan.
# Set your own repository URL, inventory, credential, image and organization.
---
controller_execution_environments:
  - name: evnode
    image: evnode-sequencer-ha:1.3.0 # built from execution-environment.yml
    pull: missing

controller_projects:
  - name: evnode sequencer_ha
    organization: Default
    scm_type: git
    scm_url: https://git.example.com/sequencer_ha.git # your copy of this repository
    scm_branch: main # or a commit; use the same one in execution-environment.yml
    update_project: true

controller_templates:
  - name: "evnode: plan"
    playbook: migrate.yml
    job_tags: preflight,plan
    description: Runs the preflight checks and shows the migration plan.
    <<: &job
      job_type: run
      organization: Default
      project: evnode sequencer_ha
      inventory: evnode
      execution_environment: evnode
      credentials: [evnode ssh] # user, key and become password
      forks: 10 # at least one for each member
      job_slice_count: 1
  - name: "evnode: migrate"
    playbook: migrate.yml
    description: Migrates the chain to a Raft cluster of the members in the inventory.
    survey_enabled: true
    survey_spec:
      name: Migration
      description: Leave a field empty to use the value from the inventory.
      spec:
        - question_name: Fingerprint of the approved plan, as shown by the job "plan"
          variable: evnode_approved_plan
          type: text
          required: false
    <<: *job
  - name: "evnode: status"
    playbook: migrate.yml
    job_tags: status
    description: Shows the health of the chain, and the role and height of each member. Changes nothing.
    <<: *job
  - name: "evnode: backup"
    playbook: migrate.yml
    job_tags: backup
    description: Writes a consistent backup on a follower, without downtime.
    <<: *job
  - name: "evnode: back to the single sequencer"
    playbook: migrate.yml
    job_tags: rollback
    description: Rolls back to the single sequencer without losing blocks.
    <<: *job

controller_workflows:
  - name: "evnode: plan, approve, migrate"
    organization: Default
    description: Runs the migration only if it matches the approved plan.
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
