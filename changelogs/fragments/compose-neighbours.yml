---
minor_changes:
  - >-
    The plan, the migration and ``status`` name each connected full node that has only one member as its peer
    (``full-node-one-peer``). The manual has a Compose override for the full nodes of ev-toolbox.
  - >-
    The plan and the migration report if no member will serve clients, and print the setting that changes it
    (``no-client-address``).
  - After ``adopt`` and its undo, the run waits up to 90 s for the earlier P2P peers, and reports a missing one (``peer-missing``).
bugfixes:
  - >-
    Corrected result - ``adopt`` **cut off a full node in a neighbouring container, which then accepted transactions that reached no
    block.** It now refuses until every neighbour uses an address that stays, and prints the changes. A Compose file that it accepted
    before may need such a change.
  - >-
    Corrected result - the forwards of ``adopt`` took ports that other containers publish, so those containers did not start after a
    reboot. Run ``adopt`` again to remove them. A forward that does not start is now an error.
  - The Compose lines of ``adopt`` mixed several projects, which broke ``docker compose up``. Each project now gets its own block.
  - An adopted chain could not be uninstalled, either before or after the undo. The uninstall now works after it.
  - The plan named port 9311 even if no proxy was going to be installed.
  - >-
    ``adopt`` refused a binary that ``patchelf`` had changed, because it took it for a static one.
  - >-
    Corrected result - for a sequencer in a container, ``status`` reported the state of a full node that publishes the same RPC port number.
  - >-
    Corrected result - the plan of ``adopt``'s undo did not say that the execution client is restarted and its data directory moved.
    For such a chain, the plan has a new fingerprint.
