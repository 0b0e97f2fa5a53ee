---
release_summary: >-
  This release is for EVM chains with reth, and for recovering a cluster at night, also from AWX or without its first host. It adds the
  playbook ``repair``. **Upgrade soon:** with 1.3.0, a rollback can stop an EVM chain, a member that is cut off or new can lose the
  transactions that it accepts, and the service account can put a Jinja template into a printed command. After you install this version,
  run ``repair`` and then ``preflight``. ``repair`` never starts a migration, so it is safe on a chain that was rolled back. With peered execution
  clients, first set ``evnode_proxy_local_filters``, and afterwards point nginx at ``127.0.0.1:9311``. In AWX, load ``awx/controller.yml`` again.
  ``docs/operate/upgrade-collection.md`` has all steps. The entries that begin with "Corrected result" can change what your scripts see.
