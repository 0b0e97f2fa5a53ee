---
- name: Wait for blocks and show the health of the chain
  ansible.builtin.include_role:
    name: evnode.sequencer_ha.verification
    tasks_from: health.yml
    rolespec_validate: false

# The exit code tells a script that the cluster is not what the inventory describes.
- name: Report the skipped stages
  ansible.builtin.fail:
    msg: >-
      {{ 'Block production has resumed. ' if verification_summary.resumed | default(false) else '' }}The other stages were
      skipped, because they need {{ discovery_chain.unread | join(', ') }}. Run the same command again once every host is back.
      To do what is possible until then, run {{ lookup('evnode.sequencer_ha.run_value', 'commands').repair }}
  run_once: true
