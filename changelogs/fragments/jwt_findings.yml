---
bugfixes:
  - A different JWT secret on a new member is reported once, as ``jwt-differs``, and no longer also as ``file-refused``.
