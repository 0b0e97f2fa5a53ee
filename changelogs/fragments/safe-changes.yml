---
minor_changes:
  - A configuration change is validated by the binary, proved on one member, and reverted if a member does not come back.
  - The new playbooks ``maintenance`` and ``resume`` stop one member and bring it back.
  - The playbook ``status`` quotes a failed node's last error, and shows the last leader changes, a full disk and a replaying execution client.
  - The playbooks ``restart`` and ``rollback`` repair frozen DA-included heights with ``evnode_repair_da``.
    A height that is catching up no longer degrades the cluster.
  - A rollback first transfers leadership to the sequencer host, so that its DA-included height keeps advancing.
  - With ``evnode_monitoring_dir``, runs write a Prometheus scrape job and alert rules that fit the chain.
bugfixes:
  - A member gets new settings only when it is restarted, so a wrong value can no longer stop the chain at a later restart.
  - The watch and guard services follow a new block time. Changes of the DA namespaces and of ports that the collection uses are refused.
  - The playbook ``status`` no longer takes a block from the future for a recent one, or a leader for a single sequencer if the unit name is wrong.
  - Alerts no longer fire on a healthy chain with fast blocks. Load the rules again.
  - A run in one container no longer takes over the lock of a run in another container with the same host name.
