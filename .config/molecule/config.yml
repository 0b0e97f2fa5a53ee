---
# Shared by all scenarios. The hosts are those of the lab, and only the lab's inventory is used.
prerun: false

ansible:
  executor:
    backend: ansible-playbook
    args:
      ansible_playbook:
        - --inventory=${MOLECULE_PROJECT_DIRECTORY}/build/lab/${LAB_NAME:-lab}/inventory.yml
  env:
    # Test with the checkout's own configuration instead of the one that Molecule generates.
    ANSIBLE_CONFIG: ${MOLECULE_PROJECT_DIRECTORY}/ansible.cfg
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/collections
    ANSIBLE_ROLES_PATH: ""
    PYTHONPATH: ${MOLECULE_PROJECT_DIRECTORY}
  playbooks:
    create: ../default/create.yml
    destroy: ../default/destroy.yml

dependency:
  enabled: false

scenario:
  create_sequence:
    - create
  destroy_sequence:
    - destroy
  # A scenario's tests create its lab and chain, run its playbooks and check the result.
  test_sequence:
    - verify
    - destroy
