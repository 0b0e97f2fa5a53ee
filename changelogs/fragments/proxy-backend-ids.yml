---
minor_changes:
  - >-
    The client proxy's configuration gives the backends ``leader``, ``websockets`` and ``last-leader`` the IDs that its state file
    has. Routing does not change. The next run of the stage ``clients`` reloads each proxy once, which closes WebSockets.
    ``docs/design/clients.md`` describes every backend.
