---
minor_changes:
  - Task names, the plan, check results, errors and service logs use standard terms such as downtime, rollback and
    leadership transfer. Scripts that match message texts or task names may need an update. Check IDs, tags, exit codes and
    the keys of the JSON report are unchanged.
  - The report's breakdown of the downtime adds up to the downtime. The JSON report has it as ``downtime_parts``.
  - The fingerprint of an ``adopt`` plan covers the text of its steps, so approve such a plan again after upgrading.
