---
minor_changes:
  - The public modules are ``follow_progress``, ``handover``, ``node_status_info``, ``peer_id_info``, ``rtt_info``,
    ``run_lock``, ``secret_files`` and ``sequencer_info``. Their options keep working. All other modules and the lookup
    ``run_value`` are internal, and can change in any version.
removed_features:
  - The internal module ``combined`` is removed. Every module now runs under its own name.
