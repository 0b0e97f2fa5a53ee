---
bugfixes:
  - The guard could not find a node that runs as root (a unit without ``User=``) or has capabilities, so it could not kill
    it to prevent double-signing or after a hung shutdown. Run the playbook without tags to update the guard.
  - If the guard cannot find or signal the node, it now logs an alert, and ``EvnodeUnguarded`` fires.
  - "``evnode_seed: copy`` now works for a sequencer that runs as root."
  - On an idle lazy chain or a stalled chain, the watch service no longer floods the nodes' logs with
    ``rejecting pre-vote request``.
