---
release_summary: |-
  This release is for members that are only half broken, and for upgrades to an unknown binary. It also adds an uninstall.

  **Upgrade soon, for three security fixes:** with 1.2.0, every local account can control the client proxy, an execution
  client's account can become root during a repair, and the Raft ports are open until a migration ends.

  1. Install this version.
  2. On a cluster, run ``migrate`` and then ``preflight``.
  3. On a chain that was rolled back, run only ``migrate --tags clients``, because ``migrate`` would start a migration.

  ``docs/operate/upgrade-collection.md`` has all steps.
