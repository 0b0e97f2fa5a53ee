---
namespace: evnode
name: sequencer_ha
version: 1.5.0
readme: README.md
authors:
  - The evnode.sequencer_ha authors
description: Migrate a running ev-node sequencer to a highly available Raft cluster, operate it, and roll back
license_file: LICENSE
tags:
  - infrastructure
  - raft
  - blockchain
  - migration
  - linux
dependencies: {}
repository: https://github.com/evnode/sequencer_ha
documentation: https://github.com/evnode/sequencer_ha/blob/main/README.md
homepage: https://github.com/evnode/sequencer_ha
issues: https://github.com/evnode/sequencer_ha/issues
build_ignore:
  - .ci
  - .config
  - .git
  - .github
  - .gitignore
  - .mypy_cache
  - .pytest_cache
  - .ruff_cache
  - .venv*
  - .yamllint.yml
  - ansible.cfg
  - build
  - collections
  - conftest.py
  - inventory
  - lab
  - CONTRIBUTING.md
  - Makefile
  - migrate.yml
  - molecule
  - pyproject.toml
  - reports
  - requirements
  - requirements.txt
  - tests
  - "*.tar.gz"
