---
namespace: evnode
name: sequencer_ha
version: 2.0.0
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
  - .python-version
  - .ruff_cache
  - .venv*
  - .yamllint.yml
  - ansible.cfg
  - awx/site.yml
  - build
  - collections
  - conftest.py
  - inventory
  - lab
  - ARCHITECTURE.md
  - CONTRIBUTING.md
  - TESTING.md
  - UPSTREAM.md
  - Makefile
  - migrate.yml
  - molecule
  - pyproject.toml
  - reports
  - requirements
  - requirements.txt
  - tests
  - "*.tar.gz"
