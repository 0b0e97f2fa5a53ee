---
minor_changes:
  - Each entry of ``missing_protections``, in the JSON report and in the result of ``node_status_info``, has the new key
    ``command`` with the playbook that its remedy asks to run.
