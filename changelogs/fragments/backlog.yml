---
bugfixes:
  - After it has restarted a member that was away for long, a run waits up to ten minutes while that member catches up. It used to
    fail with ``follower-lags``.
