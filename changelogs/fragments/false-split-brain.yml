---
bugfixes:
  - Corrected result - ``status`` could take a member that was starting or exiting for a single sequencer, and report ``split-brain``.
    ``node_status_info`` returns ``raft=false`` only for a node that answers another request.
