---
# The site playbook. A migration runs these roles, in this order. Their plays are in parts/stages.yml.
#
#   preflight        checks the hosts, the network and the sequencer
#   plan             shows what the run will do
#   provision        installs the node on the new members
#   secrets          copies the signing key to them
#   data_sync        syncs the chain to them
#   node_config      writes every member's configuration
#   clients          routes clients to the leader
#   raft_bootstrap   cuts over to the Raft cluster
#   verification     checks block continuity
#   finalize         applies the final Raft timeouts and peers
#
# The tag of an action, such as --tags rollback, runs parts/<action>.yml instead.
- name: Discover the chain's state
  ansible.builtin.import_playbook: parts/begin.yml
  tags: [always]

# An action neither loads nor prints these plays. A repair must not import them, because a tag of an importing playbook
# would select every stage.
- name: Run the migration stages unless only an action was requested
  ansible.builtin.import_playbook: parts/{{ 'no_stage' if run_is_repair or run_is_only_action else 'stages' }}.yml
  vars:
    run_is_repair: "{{ 'repair' in ansible_run_tags | default([]) }}"
    run_is_only_action: >-
      {{ ansible_run_tags | default([]) | length == 1 and lookup('evnode.sequencer_ha.run_value', 'action') != '' }}

# An action is imported only on request, so that the output of a migration never mentions a rollback.
- name: Release the run lock, or run the requested action
  ansible.builtin.import_playbook: parts/{{ lookup('evnode.sequencer_ha.run_value', 'action') or 'end' }}.yml
  tags: [always]

- name: Check the health of the chain
  ansible.builtin.import_playbook: parts/health.yml
  tags: [always]
