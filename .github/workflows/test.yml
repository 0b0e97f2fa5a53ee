---
name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test-all:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the scenario `released` runs old commits
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.9
            3.15
      - run: sudo --preserve-env --set-home env "PATH=$PATH" make test-all

  unit-without-root:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - run: sudo make tools
      - run: make unit

  list-scenarios:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "names=$(make list-scenarios)" >>"$GITHUB_OUTPUT"

  extended:
    needs: list-scenarios
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        scenario: ${{ fromJSON(needs.list-scenarios.outputs.names) }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the scenario `released` runs old commits
      - uses: actions/setup-python@v5
        with:
          python-version: |
            3.9
            3.15
      - run: sudo --preserve-env --set-home env "PATH=$PATH" make test-extended S=${{ matrix.scenario }}
