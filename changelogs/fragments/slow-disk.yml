---
bugfixes:
  - For a disk that it refuses (``slow-disk``), preflight no longer adds latency warnings about the other members.
