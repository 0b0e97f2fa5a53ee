---
security_fixes:
  - Arguments, variables and paths of a running process can no longer inject settings into a unit that root loads.
  - The libraries of an adopted node (``evnode-libs``) are copied to new members only if root alone can change them.
    Previously, a service account that could write next to its binary could have any directory of the sequencer host copied.
  - The checksum of the sequencer's binary is verified before the binary is installed on a new member.
  - A node could choose a process name that made preflight run its binary as root.
known_issues:
  - A compromised service account or execution client container can gain more than the node in some setups, for example if
    a script starts the node. See the section "Security" in ``docs/start/limits.md`` for the workarounds.
