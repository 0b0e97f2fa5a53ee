---
minor_changes:
  - Every member keeps a record of the sequencer's original configuration. Its configuration is that original plus the
    inventory, whichever host is in ``evnode_sequencer``.
  - The new setting ``evnode_environment`` sets environment variables. The DA address and token, and the log and
    instrumentation settings in ``evnode_config_overrides``, may differ between members.
  - On a cluster, ``plan`` and runs that apply the configuration list the changes, manual edits (drift) and restarts of each
    member. A run without tags reports the leader's pending restart.
breaking_changes:
  - A rollback keeps ``evnode_config_overrides``, such as a rotated DA token, and lists the settings that it cannot keep. It used to
    restore the values from before the migration.
  - Invalid overrides are refused on a running cluster too. ``status`` lists them.
  - The plan's fingerprint covers ``evnode_environment``. Approve a pending plan again after you upgrade.
bugfixes:
  - With ``--diff``, the previous value of an override from Ansible Vault is masked too.
  - Removing an override restores the original value after a former joiner has moved to ``evnode_sequencer``.
  - The first sequencer keeps its own unit when another member moves to ``evnode_sequencer``.
