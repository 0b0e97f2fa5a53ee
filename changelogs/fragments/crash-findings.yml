---
bugfixes:
  - For a node in a crash loop, ``status`` no longer adds ``da-unread`` or ``restart-pending`` with remedies that do not help.
