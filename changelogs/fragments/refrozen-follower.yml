---
bugfixes:
  - >-
    Self-repair delayed, and then gave up on, a follower whose restarts froze its DA-included height again at a later
    block. The follower now restarts again in its next turn, up to ten times.
  - >-
    The repair before a rollback could itself freeze the DA-included height at a later block. The rollback now repeats
    the repair, up to twice.
