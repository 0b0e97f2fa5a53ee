---
# The members whose secrets were read, each with its result.
secrets_results: >-
  {{ groups['evnode_members'] | zip(groups['evnode_members'] | map('extract', hostvars, 'secrets_compared') | map('default', {}))
     | selectattr('1.checksums', 'defined') | list }}
# A list, because ansible-core 2.16 turns a tuple into a string.
secrets_reference: "{{ (secrets_results | selectattr('0', 'eq', evnode_sequencer_host) | list or secrets_results) | first | list }}"
secrets_other_passphrase: >-
  {{ secrets_results | rejectattr('1.checksums.passphrase', 'eq', secrets_reference[1].checksums.passphrase) | map('first') | join(', ') }}
secrets_other_jwt: "{{ secrets_results | rejectattr('1.checksums.jwt', 'eq', secrets_reference[1].checksums.jwt) | map('first') | join(', ') }}"
secrets_interrupted: "{{ secrets_results | selectattr('1.interrupted') | map('first') | join(', ') }}"
secrets_warnings: >-
  {{ [] if not secrets_results else [
       'WARNING: The passphrase of the signing key on ' ~ secrets_other_passphrase ~ ' differs from the one on ' ~ secrets_reference[0]
       ~ '. To install one passphrase on all members, run --tags rotate -e evnode_new_passphrase_file=FILE.' if secrets_other_passphrase else
       'WARNING: A rotation of the passphrase was interrupted on ' ~ secrets_interrupted
       ~ '. Complete it with --tags rotate -e evnode_new_passphrase_file=FILE.' if secrets_interrupted else '',
       'WARNING: The JWT secret on ' ~ secrets_other_jwt ~ ' differs from the one on ' ~ secrets_reference[0]
       ~ '. To install one secret on all members, run --tags rotate -e evnode_new_jwt_secret_file=FILE.' if secrets_other_jwt else ''
     ] | select | list }}
