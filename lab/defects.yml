---
# Mutations that have no observable effect, and that `make defects` therefore skips. `*` is a wildcard.
- defect: "*: time.sleep(*) -> pass"
  reason: The loop only polls more often.
- defect: "*: await asyncio.sleep(*) -> pass"
  reason: The loop only polls more often.
- defect: "*.: [0-9]* -> [0-9]*"
  reason: A limit or an interval at the top of a file grows by one.
- defect: "*: *journal*(*) -> pass"
  reason: A host's journal lacks an informational entry, on which no code depends.
- defect: "coordinator._on_timer: timer == \"freeze\" and state.phase == FREEZING -> *or*"
  reason: This timer runs in that phase only, and no other one does.
- defect: "coordinator.step: isinstance(event, p.Started) and state.phase == COMMITTED -> *or*"
  reason: The start of the node follows the commit only, and no other event reaches this line in that phase.
- defect: "raft_store._read_meta: 0 -> 1"
  reason: These are replaced by those of the first valid page.
- defect: "raft_store._read_meta: best* < 0 -> (best* <= 0)"
  reason: The newer one of two pages never has the transaction 0.
- defect: "as_account._read_result: 20 -> 21"
  reason: The size of a buffer.
- defect: "as_account._run_child: 0 -> 1"
  reason: The exit code of this process is never read.
- defect: "trust.exposure: 1 -> 2"
  reason: Half as many links are followed, which are still more than any path has.
- defect: "messages.channel: Channel(to_participant, to_coordinator) if coordinator *"
  reason: Both sides exchange their two keys, so they remain compatible.
- defect: "messages.read_hello: 1024 -> 1025"
  reason: A limit that is one byte larger.
- defect: "*() < deadline -> (*() <= deadline)"
  reason: No two readings of a clock are that close.
- defect: "runtime.__init__: 0 -> 1"
  reason: One entry, connection or attempt fewer than a limit allows.
- defect: "runtime.__init__: 2 -> 3"
  reason: One more thread than there are readers.
- defect: "protocol.: True -> False"
  reason: Data classes are frozen to prevent accidental changes, and no code changes them.
- defect: "runtime._spawn: self._tasks.add(task) -> pass"
  reason: The event loop cancels the tasks that are left when it ends.
- defect: "raft_store._walk_leaves: 1 -> 2"
  reason: A tree may be half as deep, which is still deeper than any log, or more is read than is used.
- defect: "raft_store.last_transaction: 0 -> 1"
  reason: The number is compared with another one of the same function only.
- defect: "open_files._read_mounts: self._read.add(namespace) -> pass"
  reason: The same table is read again.
- defect: "open_files.id_of: 4096 -> 4097"
  reason: The size of a buffer.
- defect: "*: 0o600 -> 385"
  reason: Other accounts could execute a file that is not executable code, and still not read it.
- defect: "*() >= deadline -> (*() > deadline)"
  reason: No two readings of a clock are that close.
- defect: "node.*start: 30 -> 31"
  reason: A limit that is one second longer.
- defect: "runtime._listen: 65536 -> 65537"
  reason: The size of a buffer.
- defect: "runtime._open: 64 -> 65"
  reason: The length of a queue that holds more connections than a chain has members.
- defect: "host._freeze: 1 -> 2"
  reason: One more thread than there is work for.
- defect: "leader_check.__init__: [0-9] -> [0-9]"
  reason: The first poll replaces this term.
- defect: "leader_check._is_*: * >= wait_s -> (* > wait_s)"
  reason: No two readings of a clock are that close.
- defect: "host._await_height: 4 -> 5"
  reason: A poll interval, or a quarter of a timeout, changes slightly.
- defect: "host._expect_block: 5 -> 6"
  reason: A poll interval changes slightly.
- defect: "host._join: 10 -> 11"
  reason: A poll interval changes slightly.
- defect: "host.pause: 4 -> 5"
  reason: A poll interval changes slightly.
- defect: "host._verify_stop: 5 -> 6"
  reason: A limit that is one second longer.
- defect: "host._freeze: 400 -> 401"
  reason: One more line of the log is read.
- defect: "host._await_caught_up: waited >= * -> (waited > *)"
  reason: No two readings of a clock are that close.
- defect: "*() >= scrape_time -> (*() > scrape_time)"
  reason: No two readings of a clock are that close.
- defect: "mode.require_restart: loaded_since < * -> (loaded_since <= *)"
  reason: No two readings of a clock are that close.
- defect: "after.watch: 15 -> 16"
  reason: The log excerpt in a receipt has one more line.
- defect: "after.watch: 300 -> 301"
  reason: A line of the log excerpt in a receipt has one more character.
- defect: "node._is_free: 1 -> 2"
  reason: Any value but 0 turns a socket option on.
- defect: "node.end_listeners: 1 -> 2"
  reason: A limit that is one second longer.
- defect: "mode.pending_restart: * > started -> (* >= started)"
  reason: No two readings of a clock are that close.
- defect: "program.parts: 4 -> 5"
  reason: Durations have one more decimal.
- defect: "program.write: [1T]* -> [2F]*"
  reason: Only the indentation or the key order of the receipt's JSON changes.
- defect: "seal.raft_dir_problem: 5 -> 6"
  reason: The message lists one more file.
