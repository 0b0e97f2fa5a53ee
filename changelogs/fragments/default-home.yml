---
minor_changes:
  - Preflight (``version-untested``) and ``--tags restart`` warn if the binary has an ev-node version outside the tested range.
bugfixes:
  - A sequencer without ``--home`` can be migrated under any binary name. Its home is now read from the binary's help instead of
    being guessed from the file name.
  - Preflight no longer reports findings that only follow from another one, such as an unknown home, an unreadable
    ``evnode.yaml``, or a missing binary or environment file.
  - Preflight reports ``path-outside-home`` also if only the command line of a node below a script has such a path.
