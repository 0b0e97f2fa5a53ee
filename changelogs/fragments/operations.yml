---
security_fixes:
  - >-
    Quoted log lines could contain a key from the DA address, or a value from the unit's ``EnvironmentFile=``. Every message
    now masks the unit's variables and secret flags, and shows only the host of a URL.
minor_changes:
  - >-
    Members with needrestart get an exclusion for the node, the collection's units and the execution client. Run ``migrate`` to
    add it to an existing cluster.
  - Preflight refuses a Python without ``os.memfd_create`` (``python-incomplete``), which used to fail in the stage ``sync``.
  - The alert ``EvnodeProxyNotServing`` pages if a member's client proxy cannot deliver requests while the chain produces blocks.
  - >-
    Maintenance no longer pages. See the metric ``evnode_ha_maintenance`` and the alert ``EvnodeLongMaintenance``. Run ``migrate``
    to update the watch service.
  - The last line of a run lists why the chain is not healthy. With another stdout callback, it is also an Ansible warning.
bugfixes:
  - >-
    Several chains can share one Prometheus. The generated scrape job is now named ``evnode-<chain ID>``. Its targets keep the label
    ``job="evnode"``, and get ``evnode_chain``. Existing scrape jobs keep working.
  - The alert ``EvnodeMemberDown`` also fires for a target that Prometheus has never reached.
  - The check ``automatic-upgrades`` named ``unattended-upgrades.service``, which starts no upgrade. It now names apt's timer.
  - >-
    A copy, a rebuild or a backup failed if a running database replaced its files, as reth does with every block, or truncated a
    sparse file.
  - >-
    A backup to a network share failed with ``Permission denied``. Members can now share one directory, and a share that does not keep
    owners and modes is refused.
  - >-
    ``status`` advised ``migrate`` for a member whose rebuild had failed, and ``rebuild`` without ``evnode_seed=copy`` on an EVM chain.
  - Preflight warns if reth runs with ``--engine.allow-unwind-canonical-header``, which makes it discard committed blocks.
  - >-
    A run that starts members while a host is unreachable now reports first that block production has resumed, and skips the preflight
    that had to fail. Its exit code is still 2. Remedies say if their command needs the missing host.
  - After a rollback, the generated scrape job lists only the sequencer.
  - A restore from a FUSE mount that reports no allocated blocks would have written files of zeros.
