---
bugfixes:
  - "``resume`` ended ``degraded`` if the execution client had just been restarted. It now waits up to 90 s for the client's peers."
