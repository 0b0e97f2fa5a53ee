---
bugfixes:
  - Once the members had pruned the blocks of the cutover, ``verify`` failed, and with it every run that includes this stage.
  - >-
    A member with a small ``pruning_keep_recent`` could fail at every start. Preflight and configuration changes now refuse such a value,
    and ``status`` reports it in an existing cluster (``pruning-too-short``). ev-node's default is not affected.
  - >-
    On a pruned chain, ``status`` advised a ``rebuild`` that could get no blocks from the other members. It now adds ``evnode_seed=copy``,
    and ``rebuild`` asks for that before it moves any data.
