---
profile: production
enable_list:
  - empty-string-compare
  - no-log-password
  - no-prompting
  - no-same-owner
  - role-argument-spec
skip_list:
  # meta/runtime.yml redirects the action of member_unit and three more modules to member. This rule then asks for the
  # module member instead, which lacks their states.
  - fqcn[canonical]
exclude_paths:
  - .venv/
  - .venv-target/
  - .venv-sanity/
  - build/
  - changelogs/
  - collections/
  - docs/
  - lab/
  - tests/
mock_modules: # of awx/load.yml
  - awx.awx.credential
  - awx.awx.credential_type
  - awx.awx.execution_environment
  - awx.awx.inventory
  - awx.awx.inventory_source
  - awx.awx.inventory_source_update
  - awx.awx.job_template
  - awx.awx.project
  - awx.awx.role
  - awx.awx.schedule
  - awx.awx.team
  - awx.awx.workflow_job_template
  - awx.awx.workflow_job_template_node
offline: true
supported_ansible_also: ["2.22"]
