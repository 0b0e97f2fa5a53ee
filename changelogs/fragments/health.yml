---
major_changes:
  - The chain is ``healthy``, ``degraded`` or ``down``. ``status``, the last lines of every run, the report (``health``) and
    the AWX artifacts (``evnode_health``) show the state, its reasons and the remaining fault tolerance.
minor_changes:
  - The ``status`` table shows the version, the age of the newest block and pending restarts. ``evnode_status_file`` writes
    the health as JSON, and ``evnode_fail_on_degraded`` makes ``status`` fail on a degraded chain.
  - A run that ends an outage reports that block production has resumed.
  - A run that adds or replaces a host prints the new ``p2p.peers`` for other full nodes.
  - The plan prints a shorter form of its fingerprint. The long form is still accepted.
breaking_changes:
  - The ``status`` playbook fails if the leader produces no blocks, and other runs fail if the chain is down at their end. ``plan``,
    ``preflight`` and ``--check`` fail at their end only on a split brain. A degraded chain still gives exit code 0.
bugfixes:
  - Every run fails if two nodes produce blocks, also before a migration. Preflight reports a joiner that was cloned from the
    sequencer's disk as ``second-sequencer``.
  - During an outage, ``status`` no longer reports an RPC error for the Raft port.
  - The phases that are printed after a cutover add up to its downtime.
  - A later job of an AWX workflow no longer refuses the artifact ``evnode_missing_protections`` as an unknown setting.
