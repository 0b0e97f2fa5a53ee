---
release_summary: |-
  This release is for EVM chains from Docker Compose that run for months without an operator. Self-repair restarts a member before it runs
  out of memory, ``restart`` upgrades reth, and the manual has a walkthrough.

  **Upgrade soon:** with 1.4.0, the followers can run out of memory together, a rollback can start a second sequencer or lose blocks, and
  ``adopt`` can cut off a full node.

  1. Install this version.
  2. Run ``repair``. It updates the services, and reloads each client proxy once, which closes WebSockets.
  3. If you have run ``adopt`` with Docker, run ``adopt`` again. Then send a transaction to each full node on that host.
  4. If you use the example ``keepalived.conf``, update your copy.
  5. Load the alert rules and the dashboard again. In AWX, also load ``awx/controller.yml`` again.
  6. If you have copied ``ssh_args`` from the manual, add ``-C`` to it.
  7. Check your scripts against the entries that begin with "Corrected result", which can change what scripts see.

  ``docs/operate/upgrade-collection.md`` has all steps.
