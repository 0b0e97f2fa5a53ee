---
extends: default
ignore:
  - .venv*/
  - build/
  - collections/
  - changelogs/changelog.yaml
  - changelogs/.plugin-cache.yaml
rules:
  braces:
    max-spaces-inside: 1
  comments:
    min-spaces-from-content: 1
  comments-indentation: false
  line-length:
    max: 160
  octal-values:
    forbid-explicit-octal: true
    forbid-implicit-octal: true
  truthy:
    check-keys: false
