---
minor_changes:
  - The manual is organized by task, and its pages have moved into subdirectories of ``docs/``. New pages cover
    requirements and sizing, known limits, backups, the watch and guard services, metrics and alert runbooks.
  - Every alert has a ``runbook_url`` annotation. Alert summaries and dashboard titles are reworded; alert and metric
    names are unchanged.
