---
minor_changes:
  - The new playbook ``halt`` stops the whole chain, for a hard fork, a breaking release or an exploit. ``resume`` with
    ``evnode_halt`` compares the members' binaries, optionally installs a new one, and starts the chain again.
