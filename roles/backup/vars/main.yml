---
backup_is_source: "{{ inventory_hostname == (backup_halted.member if backup_halted is defined else backup_choice.member) }}"
backup_is_drained: "{{ inventory_hostname == backup_choice.drained }}"
backup_client: "{{ evnode_execution_client | default(omit, true) }}"
