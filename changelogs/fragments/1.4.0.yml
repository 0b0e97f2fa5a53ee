---
release_summary: |-
  This release is for EVM chains with reth, and for recovering a cluster at night, also from AWX or without its first host. It adds the
  playbook ``repair``.

  **Upgrade soon:** with 1.3.0, a rollback can stop an EVM chain, a member that is cut off or new can lose the
  transactions that it accepts, and the service account can put a Jinja template into a printed command.

  1. Install this version.
  2. With peered execution clients, set ``evnode_proxy_local_filters``.
  3. Run ``repair``. This playbook never starts a migration, so it is safe on a chain that was rolled back.
  4. Run ``preflight``.
  5. With peered execution clients, point nginx at ``127.0.0.1:9311``.
  6. In AWX, load ``awx/controller.yml`` again.
  7. Check your scripts against the entries that begin with "Corrected result", which can change what scripts see.

  ``docs/operate/upgrade-collection.md`` has all steps.
