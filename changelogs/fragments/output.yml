---
minor_changes:
  - Task names, the plan, check results, errors, service logs, alert summaries and dashboard titles use standard terms such
    as downtime, rollback and leadership transfer. Scripts that match these texts may need an update. Check IDs, tags,
    existing JSON keys, and alert and metric names are unchanged.
  - Every run, including a failed or interrupted one, ends by reporting which node produces blocks and the command to run
    next. Stage lines show their tag and the time of day.
  - The ``plan`` playbook includes preflight, lists the settings that it has read, and also covers host replacements and
    membership changes. With ``--check``, ``restart`` and ``rollback`` list their steps and the expected downtime.
  - The closing summary, ``status`` and the report (``missing_protections``) list members that have no Raft firewall, have
    no store link, or cannot close dead connections. Each warning has a remedy, such as the package to install.
  - The JSON report has the whole plan in ``plan.text``, a ``message`` for each check result, and ``downtime_parts``, a
    breakdown that adds up to the downtime.
  - The manual is organized by task, in subdirectories of ``docs/``. New pages cover requirements and sizing, known limits,
    backups, the watch and guard services, metrics and alert runbooks. Every alert has a ``runbook_url`` annotation.
