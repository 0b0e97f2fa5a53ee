---
release_summary: >-
  Migrates a running ev-node sequencer to a Raft cluster of three or more members, and rolls it back, with a few seconds
  of downtime and no lost blocks.
major_changes:
  - A run without tags migrates the chain. On a cluster, it starts stopped members, and adds, removes or replaces
    members to match the inventory.
  - The ``rollback`` tag returns to the single sequencer and keeps every block.
  - The ``adopt`` tag moves a sequencer from a Docker container or a terminal into a systemd unit, and can undo the
    move.
  - The ``preflight`` tag detects problems that would make a migration fail, and reports a remedy for each. The ``plan``
    tag shows the expected downtime and a fingerprint for approval.
  - The ``prepare`` tag installs and syncs new members ahead of the migration.
  - New members sync the chain from the sequencer, or copy the block store of the sequencer or another member.
  - EVM chains are supported, with one execution client per member.
  - The ``restart`` tag performs a rolling upgrade, configuration change or reboot. The ``lead`` tag transfers
    leadership, and ``drill`` tests failover.
  - Each member serves a leader health check for load balancers, and Prometheus metrics. Alerts, a dashboard and an
    HAProxy configuration are included.
  - The output shows one line per stage, and runs write an HTML and a JSON report.
  - An AWX workflow separates plan, approval and migration.
minor_changes:
  - Deprecated settings, tags, playbooks and module options are still accepted, with a warning that names the
    replacement. Removed modules name their replacement too.
