---
minor_changes:
  - A planned leadership transfer waits for a gap between DA submissions with open client ports, and drains shortly before it.
    Clients used to be held during that whole wait. With 1 s blocks, the median of their longest wait fell from 9.6 to 5.7 s.
  - The plans of a rolling restart and of a rollback give the clients' wait beside the downtime, and the output gives both
    after a leadership transfer. The module ``member`` returns them as ``transfer``.
  - The plan of a rolling reboot says that each host's address is unavailable while it boots.
  - A rotation of the JWT secret stops the leader in a gap between DA submissions too.
bugfixes:
  - The transfer to the first member with a new binary no longer waits 8 s in vain if the DA block time equals the block time.
  - A planned transfer triggers no election if its member has lost the leadership in the meantime. That deposed a leader that
    had not been drained.
