---
- name: Narrow down the first height that differs
  ansible.builtin.include_tasks:
    file: compare_round.yml
  loop: "{{ range(9) | list }}" # each round divides the range by 64
  loop_control:
    loop_var: verification_round_number
