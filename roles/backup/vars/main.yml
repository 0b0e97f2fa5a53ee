---
backup_is_source: "{{ inventory_hostname == backup_choice.member }}"
backup_client: "{{ evnode_execution_client | default(omit, true) }}"
