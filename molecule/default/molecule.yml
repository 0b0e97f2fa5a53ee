---
# The standard Molecule cycle: migrate a chain, migrate again without a change, and check the cluster.
ansible:
  env:
    LAB_HOSTS: "3"
    # As in the other scenarios. With a real fsync, preflight can refuse the disk that the rest of CI writes to.
    LAB_VOLATILE: "1"
    LAB_BYTECODE: "1"
    # Molecule reads the recap of the default callback to tell whether the second run changed anything.
    ANSIBLE_STDOUT_CALLBACK: ansible.builtin.default
    EVNODE_REPORT_DIR: ${MOLECULE_PROJECT_DIRECTORY}/build/scenarios/default

scenario:
  test_sequence:
    # Molecule remembers the hosts that an interrupted run created, even if they no longer exist.
    - destroy
    - create
    - converge
    - idempotence
    - verify
    - destroy
