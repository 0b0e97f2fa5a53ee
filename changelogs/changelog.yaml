ancestor: null
releases:
  1.0.0:
    changes:
      major_changes:
      - A run without tags migrates the chain. On a cluster, it starts stopped members,
        and adds, removes or replaces members to match the inventory.
      - An AWX workflow separates plan, approval and migration.
      - EVM chains are supported, with one execution client per member.
      - Each member serves a leader health check for load balancers, and Prometheus
        metrics. Alerts, a dashboard and an HAProxy configuration are included.
      - New members sync the chain from the sequencer, or copy the block store of
        the sequencer or another member.
      - The ``adopt`` tag moves a sequencer from a Docker container or a terminal
        into a systemd unit, and can undo the move.
      - The ``preflight`` tag detects problems that would make a migration fail, and
        reports a remedy for each. The ``plan`` tag shows the expected downtime and
        a fingerprint for approval.
      - The ``prepare`` tag installs and syncs new members ahead of the migration.
      - The ``restart`` tag performs a rolling upgrade, configuration change or reboot.
        The ``lead`` tag transfers leadership, and ``drill`` tests failover.
      - The ``rollback`` tag returns to the single sequencer and keeps every block.
      - The output shows one line per stage, and runs write an HTML and a JSON report.
      minor_changes:
      - Deprecated settings, tags, playbooks and module options are still accepted,
        with a warning that names the replacement. Removed modules name their replacement
        too.
      release_summary: Migrates a running ev-node sequencer to a Raft cluster of three
        or more members, and rolls it back, with a few seconds of downtime and no
        lost blocks.
    fragments:
    - 1.0.0.yml
    modules:
    - description: Move a sequencer from a container or a terminal into a systemd
        unit, or undo the move
      name: adopt
      namespace: ''
    - description: Evaluate the results of all members on the controller
      name: decide
      namespace: ''
    - description: Wait for a node to catch up, and print its progress
      name: follow_progress
      namespace: ''
    - description: Perform a cutover or a rollback
      name: handover
      namespace: ''
    - description: Gather the host facts that a migration depends on
      name: host_info
      namespace: ''
    - description: Set up, start or remove a cluster member
      name: member
      namespace: ''
    - description: Install the sequencer's execution client on a new member
      name: member_client
      namespace: ''
    - description: Write a member's command line and evnode.yaml for each mode
      name: member_config
      namespace: ''
    - description: Query a node's height, hash, role and peers
      name: node_status_info
      namespace: ''
    - description: Derive a node's peer id from its key file
      name: peer_id_info
      namespace: ''
    - description: Measure the RTT from a host to its peers, and check their ports
      name: rtt_info
      namespace: ''
    - description: Lock a member against concurrent runs
      name: run_lock
      namespace: ''
    - description: Read, write or remove small secret files
      name: secret_files
      namespace: ''
    - description: Return the configuration and state of an ev\-node sequencer
      name: sequencer_info
      namespace: ''
    - description: Copy the block store to new members
      name: store_copy
      namespace: ''
    plugins:
      callback:
      - description: Write a report of each run as an HTML page and as JSON
        name: report
        namespace: null
      - description: Print a line for each stage of a run, with its duration and findings
        name: stages
        namespace: null
    release_date: '2026-12-17'
