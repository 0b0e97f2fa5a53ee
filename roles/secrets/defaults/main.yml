---
secrets_state: present # absent removes only the files that are needed to sign blocks
