---
security_fixes:
  - >-
    The client proxy of version 1.2.0 served HAProxy's CLI on its statistics socket. Every local account on a member could
    change the proxy's access lists, and read or delete the key that protects loopback ports. The socket now serves only
    the statistics, over HTTP. Run ``migrate --tags clients`` to apply this.
  - >-
    Running ``migrate --tags clients`` replaces the keys that version 1.2.0 has created for loopback ports. It reloads each proxy three times,
    which closes WebSockets. ``status`` reports a proxy that still serves the CLI or admits such a key.
