---
minor_changes:
  - AWX - ``awx/controller.yml`` has new job templates for ``repair``, ``verify``, ``lead``, ``restart``, ``maintenance``, ``halt``,
    ``resume`` and ``rebuild``, and separate ones for an upgrade, a forced rollback and taking over the run lock. The rollback, the
    backup and the workflow have surveys, so the workflow can replace a lost host. Load the file again, and grant the permissions
    in ``awx/README.md``.
  - AWX - messages in a job name the template to launch and its survey answers, instead of job tags and ``-e`` options.
bugfixes:
  - AWX - the execution environment installs the versions in ``requirements.txt``. It took the newest ansible-core and
    cryptography, with which every job began with a deprecation warning.
