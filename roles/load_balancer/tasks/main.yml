---
# The play ignores errors, so that a load balancer stops no run. The last tasks report them.
- name: Read the load balancer
  evnode.sequencer_ha.load_balancer_info:
    query: "{{ load_balancer_query }}"
  timeout: 120
  register: load_balancer_read

- name: Choose the backends of the load balancer
  evnode.sequencer_ha.decide:
    about: plan_balancer
  register: load_balancer_plan

- name: Install or update the load balancer
  ansible.builtin.include_tasks:
    file: present.yml
  when: load_balancer_plan.state == 'present'

- name: Remove the load balancer
  ansible.builtin.include_tasks:
    file: absent.yml
  when: load_balancer_plan.state == 'absent'

- name: Evaluate the load balancer
  evnode.sequencer_ha.decide:
    about: report_balancer
  register: load_balancer_report

- name: Report the load balancer
  ansible.builtin.debug:
    msg: "{{ load_balancer_report.lines }}"
  when: load_balancer_report.lines | length > 0
