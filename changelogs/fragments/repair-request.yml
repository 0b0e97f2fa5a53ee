---
bugfixes:
  - The update of the DA start height, once a minute, could cancel a self-repair that had just been requested. The repair then started
    30 s or one turn later.
  - A leader that serves no clients logs why self-repair does not transfer leadership, also if the reason is a host that is down.
