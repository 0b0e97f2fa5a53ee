---
# Every proxy admits the old and the new keys by now.
- name: Switch to the new keys, and revoke the old ones
  any_errors_fatal: true
  block:
    - name: Reload the proxy with its new key
      evnode.sequencer_ha.client_path:
        state: proxy_rekeyed

    - name: Read the digests of the keys in use
      ansible.builtin.import_tasks:
        file: read.yml

    - name: Revoke the old keys
      evnode.sequencer_ha.client_path:
        state: proxy_started

    - name: Test the new keys
      evnode.sequencer_ha.client_path:
        state: proxy_tested

    - name: Record the digests of the new keys
      evnode.sequencer_ha.client_path:
        state: proxy_switched
