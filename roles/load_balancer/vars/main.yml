---
load_balancer_query: "{{ lookup('evnode.sequencer_ha.run_value', 'balancer_query') }}"
