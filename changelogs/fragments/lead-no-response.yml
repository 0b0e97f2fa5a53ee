---
bugfixes:
  - If the new leader did not respond, ``lead`` failed with Ansible's "Conditionals must have a boolean result", or blamed an election. It now names the cause.
