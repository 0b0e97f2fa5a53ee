# ansible-builder build --file awx/execution-environment.yml --tag evnode-sequencer-ha:1.5.0
---
version: 3
images:
  base_image:
    name: fedora:42 # Python 3.13
dependencies:
  python_interpreter:
    package_system: python3
  ansible_core:
    package_pip: ansible-core==2.22.0 # the version in requirements.txt for the image's Python
  ansible_runner:
    package_pip: ansible-runner
  python: ../requirements.txt
  galaxy:
    collections:
      - name: https://git.example.com/sequencer_ha.git # your copy of this repository
        type: git
        version: main # or a commit; use the same one in controller.yml
additional_build_steps:
  append_base: # the collection is fetched with git, which the base image lacks
    - RUN dnf install --assumeyes git-core
  append_final: |
    RUN install --directory --mode=1777 /reports
    ENV ORIGINAL_STDOUT_CALLBACK=evnode.sequencer_ha.stages
    ENV ANSIBLE_CALLBACKS_ENABLED=evnode.sequencer_ha.report
    ENV EVNODE_REPORT_DIR=/reports
