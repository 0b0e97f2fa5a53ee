---
title: evnode.sequencer_ha
changes_file: changelog.yaml
changes_format: combined
keep_fragments: false
mention_ancestor: true
new_plugins_after_name: removed_features
notesdir: fragments
output:
  - file: CHANGELOG.md
    format: md
    global_toc_depth: 1
prelude_section_name: release_summary
prelude_section_title: Release Summary
sections:
  - [breaking_changes, Breaking Changes / Porting Guide]
  - [removed_features, Removed Features]
  - [major_changes, Major Changes]
  - [minor_changes, Minor Changes]
  - [deprecated_features, Deprecated Features]
  - [security_fixes, Security Fixes]
  - [bugfixes, Bugfixes]
  - [known_issues, Known Issues]
trivial_section_name: trivial
use_fqcn: true
# Otherwise a release copies ignored files too, such as the hosts of a lab.
vcs: auto
