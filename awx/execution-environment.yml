# ansible-builder build --file awx/execution-environment.yml --tag registry.example.com/evnode-sequencer-ha:2
# Jobs take the collection from the project, so the image needs a rebuild only if requirements.txt changes.
---
version: 3
images:
  base_image:
    name: fedora:45 # Python 3.15
dependencies:
  python_interpreter:
    package_system: python3
  ansible_core:
    package_pip: ansible-core==2.22.1 # the version in requirements.txt
  ansible_runner:
    package_pip: ansible-runner
  python: ../requirements.txt
  system:
    - openssh-clients
additional_build_steps:
  append_final: |
    RUN install --directory --mode=1777 /reports
    ENV ORIGINAL_STDOUT_CALLBACK=evnode.sequencer_ha.stages
    ENV ANSIBLE_CALLBACKS_ENABLED=evnode.sequencer_ha.report
    ENV EVNODE_REPORT_DIR=/reports
