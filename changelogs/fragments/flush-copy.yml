---
bugfixes:
  - >-
    The copy of a block store or a container image counted as complete even if it could not be flushed to disk, and the flush could hang on
    an unrelated mount. It now flushes only the file systems of the copy, with a timeout. From Linux 5.8, a write error fails the copy.
