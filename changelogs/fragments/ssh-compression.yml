---
bugfixes:
  - >-
    The ``ssh_args`` in the checkout's ``ansible.cfg`` and in ``docs/start/install.md`` had dropped Ansible's default ``-C``, which
    doubled the upload of a migration. If you have copied that line, add ``-C`` to it.
