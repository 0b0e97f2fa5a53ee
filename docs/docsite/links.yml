---
edit_on_github:
  repository: evnode/sequencer_ha
  branch: main
  path_prefix: ""
extra_links:
  - description: Report a problem
    url: https://github.com/evnode/sequencer_ha/issues/new
  - description: Migration guide
    url: https://github.com/evnode/sequencer_ha/blob/main/docs/migrate/migration.md
