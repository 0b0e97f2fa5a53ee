---
bugfixes:
  - A drill could fail with a broken client path after it had restarted an execution client to remove an abandoned block. It now
    waits up to 90 s for that client's peers to redial.
