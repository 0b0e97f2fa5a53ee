---
bugfixes:
  - >-
    When a membership change removed the leader, the client proxy could send it held transactions after it had lost its quorum.
    They were accepted and never included.
