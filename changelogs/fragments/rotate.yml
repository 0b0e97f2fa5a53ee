---
minor_changes:
  - Add the ``rotate`` playbook. It installs a new passphrase for the signing key (``evnode_new_passphrase_file``) without a
    restart, and a new JWT secret (``evnode_new_jwt_secret_file``) with a rolling restart of nodes and execution clients.
  - The ``restart`` and ``migrate`` playbooks warn if the passphrase or the JWT secret differs between members.
