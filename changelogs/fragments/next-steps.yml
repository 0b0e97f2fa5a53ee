---
minor_changes:
  - A migration ends with a numbered list of what is left to do on this chain. The report has it too, in JSON as ``next_steps``.
