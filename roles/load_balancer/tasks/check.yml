---
- name: Inspect the load balancer
  evnode.sequencer_ha.load_balancer_info:
    query: "{{ load_balancer_query }}"
  timeout: 120
  register: load_balancer_checked
  when: load_balancer_query is not none
