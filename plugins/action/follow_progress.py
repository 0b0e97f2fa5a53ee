# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Controller side of follow_progress: polls the follower and prints its progress."""

from __future__ import annotations

import collections
import time
import typing as t

from ansible.plugins.action import ActionBase

from ..plugin_utils._action.remote import send
from ..plugin_utils._findings.typed_command import typed_command
from ..plugin_utils._output import live as _live

# Seconds between two polls, min and max, and between two printed lines if there is no progress line.
_INTERVAL, _MAX_INTERVAL, _SAY = 2.0, 10.0, 30.0
# A member within this many blocks of the newest one is at the tip, because the chain grows while it is polled.
TIP = 2
# Seconds without a new block after which a follower counts as stuck.
_STALL_TIMEOUT_S = 300.0
# Seconds within which a follower has to get closer to the tip. If it is slower than the chain, it never arrives.
_PROGRESS_TIMEOUT_S = 1800.0
_RATE_WINDOW_S = 30.0
# A healthy follower also gets some blocks from the DA layer first, but not for this long.
_P2P_TIMEOUT_S = 60.0
# With fewer new blocks in that time, the chain is too idle to show where they come from.
_MIN_DA_BLOCKS = 3
_MAX_COMPARED_BLOCKS = 5000
_MAX_UNLINKED_BLOCKS = 5


class PollResult(t.NamedTuple):
    """Result of one poll. ``height`` is None while the follower does not answer, and ``reason`` says why."""

    height: int | None
    head: int | None
    reason: str = ""


class SyncProgress:
    def __init__(self, name: str, target: int, now: float) -> None:
        """``target`` is the lowest height to reach, ``now`` the time of a monotonic clock in seconds."""
        self.name, self.target = name, target
        self.height: int | None = None
        self._reason = "not polled yet"
        self._grew = now
        self._head_known, self._compared, self._distance = False, now, target
        self._fell_behind = False
        self._seen: collections.deque[tuple[float, int, int]] = collections.deque()

    @property
    def is_at_tip(self) -> bool:
        return self.height is not None and self.height + TIP >= self.target

    def record_poll(self, polled: PollResult, now: float) -> str:
        """Record the result of a poll, and return the line to print."""
        self._reason = polled.reason
        # The newest header that the follower knows raises the target, because the chain grows meanwhile.
        self.target = max(self.target, polled.head or 0)
        if polled.height is None:
            return f"{self.name}: no answer yet ({polled.reason or 'no reason given'})"
        if self.height is None or polled.height > self.height:
            self._grew = now
        self.height = polled.height
        self._compare(bool(polled.head), now)
        self._seen.append((now, polled.height, polled.head or 0))
        while len(self._seen) > 2 and now - self._seen[0][0] > _RATE_WINDOW_S:
            self._seen.popleft()
        return self._line()

    def _compare(self, head_known: bool, now: float) -> None:
        """Record whether the follower gets closer to the tip, once it knows the newest header."""
        distance = self.target - (self.height or 0)
        begins = head_known and not self._head_known
        if begins or now - self._compared >= _PROGRESS_TIMEOUT_S:
            self._fell_behind = not begins and distance >= self._distance
            self._head_known, self._compared, self._distance = head_known or self._head_known, now, distance

    def stuck(self, now: float) -> str | None:
        """Return why the follower will not reach the tip, None while it may."""
        if self._fell_behind and not self.is_at_tip:
            return f"{self.name} is no closer to the chain tip than {_PROGRESS_TIMEOUT_S:.0f} s ago: {self.state()}"
        if now - self._grew < _STALL_TIMEOUT_S:
            return None
        return f"{self.name} has received no new block for {now - self._grew:.0f} s: {self.state()}"

    def state(self) -> str:
        if self.height is None:
            return f"it does not respond ({self._reason or 'no reason given'})"
        return f"height {self.height} of {self.target}"

    def rate(self) -> float | None:
        """Return blocks per second over the last half minute, None before the second poll."""
        if len(self._seen) < 2:
            return None
        (then, low, _head), (now, high, _head) = self._seen[0], self._seen[-1]
        return (high - low) / (now - then) if now > then else None

    def _growth(self) -> float:
        """Return the blocks per second that the chain has added in the same time."""
        (then, _height, low), (now, _height, high) = self._seen[0], self._seen[-1]
        return (high - low) / (now - then) if low and high else 0

    def poll_interval_s(self) -> float:
        """Return the time until the next poll. Each costs the follower a second of CPU, so a long sync gets fewer."""
        rate = self.rate()
        time_left_s = (self.target - (self.height or 0)) / rate if rate else 0
        return min(max(time_left_s / 2, _INTERVAL), _MAX_INTERVAL)

    def _line(self) -> str:
        height = self.height or 0
        percent = 100 if height >= self.target else 100 * height // max(self.target, 1)
        line = f"{self.name}: {height}/{self.target} ({percent} %)"
        rate = self.rate()
        if rate is None or self.is_at_tip:
            return line
        gain = rate - self._growth()
        remaining_time = f"{(self.target - height) / gain:.0f} s left" if gain > 0 else "time left unknown"
        return (
            f"{line}, {rate:.0f} blocks/s, {remaining_time}"
            if rate >= 10
            else f"{line}, {rate:.1f} blocks/s, {remaining_time}"
        )


class NewMemberChecks:
    """Detects what the height does not show: a follower that is fed only by the DA layer, or has blocks of a fork.

    The cutover waits only seconds for the last block, which reaches the DA layer later or never. And ev-node accepts
    one wrong parent hash after each start, so a follower can reach the tip on top of a different history.
    """

    def __init__(self) -> None:
        self.unlinked_heights: set[int] = set()
        self._first_height: int | None = None
        self._height = 0
        self._source: str | None = None
        self._da_only_since: tuple[float, int] | None = None

    def next_arguments(self) -> dict[str, t.Any]:
        """Return the arguments for the next poll. A fork ends where the follower began to sync, so compare there."""
        is_past_start = self._first_height is not None and self._height > self._first_height
        return {"block_source": True, "compare": 0 if is_past_start else _MAX_COMPARED_BLOCKS}

    def record(self, status: t.Mapping[str, t.Any], *, at_tip: bool, now: float) -> None:
        if status.get("height") is None:
            return
        self._height, self._source = status["height"], status.get("block_source")
        if self._first_height is None:
            self._first_height = self._height
        self.unlinked_heights.update(fork["height"] for fork in (status.get("history") or {}).get("forks") or [])
        has_newer_headers = ((status.get("p2p_head") or {}).get("height") or 0) > self._height + TIP
        if (self._source == "da" and at_tip) or (self._source == "p2p_failed" and not has_newer_headers):
            self._da_only_since = self._da_only_since or (now, self._height)
        else:
            self._da_only_since = None

    def block_source(self, now: float) -> t.Literal["peers", "pending", "da", "unknown"]:
        if self._da_only_since is None:
            return "peers"
        since, height = self._da_only_since
        if now - since < _P2P_TIMEOUT_S:
            return "pending"
        return "da" if self._source == "p2p_failed" or self._height - height >= _MIN_DA_BLOCKS else "unknown"


def parse_poll(answer: t.Mapping[str, t.Any]) -> PollResult:
    status = answer.get("status")
    if answer.get("failed") or not isinstance(status, dict):
        return PollResult(None, None, str(answer.get("msg") or "no status was returned"))
    head = (status.get("p2p_head") or {}).get("height")
    return PollResult(status.get("height"), head, str((status.get("reasons") or {}).get("height", "")))


class ActionModule(ActionBase):
    """Waits until the follower on the task's host is at the tip."""

    _clock: t.Any = time

    def run(self, tmp: str | None = None, task_vars: dict[str, t.Any] | None = None) -> dict[str, t.Any]:
        result: dict[str, t.Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        _unused, args = self.validate_argument_spec(
            argument_spec={
                "unit": {"type": "str", "required": True},
                "target_height": {"type": "int", "required": True},
                "target_hash": {"type": "str", "default": ""},
                "timeout": {"type": "int", "required": True},
                "new_member": {"type": "bool", "default": False},
            },
        )
        started = self._clock.monotonic()
        name = str(variables.get("inventory_hostname", "the follower"))
        follow = SyncProgress(name, args["target_height"], started)
        last_printed = started
        checks = NewMemberChecks() if args.get("new_member") else None
        target_heights = [args["target_height"]] if args["target_height"] else []
        while True:
            answer = self._ask(args["unit"], target_heights, variables, **(checks.next_arguments() if checks else {}))
            line = follow.record_poll(parse_poll(answer), self._clock.monotonic())
            now = self._clock.monotonic()
            if _live.on:
                _live.write(self._display, line)
            elif now - last_printed >= _SAY:
                self._display.display(line)
                last_printed = now
            block_hash = _hash_at(answer, args["target_height"])
            if block_hash and args["target_hash"] and block_hash != args["target_hash"]:
                result.update(
                    failed=True,
                    msg=f"{name} is on a fork: its block {args['target_height']} has hash {block_hash} instead of "
                    f"{args['target_hash']}. Stop its node and find out where it got its blocks from.",
                )
                break
            is_compared, source = bool(block_hash or not args["target_hash"]), "peers"
            if checks:
                checks.record(answer.get("status") or {}, at_tip=follow.is_at_tip, now=now)
                source = checks.block_source(now)
                is_compared = is_compared or _is_pruned(answer, args["target_height"])
            if checks and source == "da":
                result.update(failed=True, msg=_da_only_message(name, args["unit"], checks.unlinked_heights))
                break
            if (follow.is_at_tip and is_compared and source != "pending") or self._task.check_mode:
                if source == "unknown":
                    self._display.warning(
                        f"{name} got its latest block from the DA layer, and the chain is too idle to check that it "
                        f"also receives blocks from its peers. Send a transaction and run {typed_command('sync')} "
                        "again."
                    )
                break
            stuck = follow.stuck(now)
            if stuck:
                result.update(failed=True, msg=f"{stuck}. Check the node's log, and run again once it is syncing.")
                break
            if args["timeout"] and now - started >= args["timeout"]:
                result.update(
                    failed=True,
                    msg=f"{name} did not sync to within {TIP} blocks of the chain tip in {args['timeout']} s: "
                    f"{follow.state()}. Allow more time, or check the node's log.",
                )
                break
            remaining_s = started + args["timeout"] - now if args["timeout"] else _MAX_INTERVAL
            self._clock.sleep(min(follow.poll_interval_s(), max(0.0, remaining_s)))
        if checks and not result.get("failed"):
            result.update(self._unlinked_blocks(args["unit"], checks.unlinked_heights, variables))
        result.update(changed=False, height=follow.height, target=follow.target, seconds=round(now - started, 3))
        return result

    def _unlinked_blocks(self, unit: str, heights: set[int], task_vars: dict[str, t.Any]) -> dict[str, t.Any]:
        newest = sorted(heights)[-_MAX_UNLINKED_BLOCKS:]
        headers = (self._ask(unit, newest, task_vars).get("status") or {}).get("headers") or {} if newest else {}
        # Without a digest, a block counts as different from the sequencer's.
        digests = {str(height): (headers.get(str(height)) or {}).get("header_digest", "") for height in newest}
        return {"unlinked_blocks": digests}

    def _ask(self, unit: str, heights: list[int], task_vars: dict[str, t.Any], **more: t.Any) -> dict[str, t.Any]:
        arguments = {"unit": unit, "heights": heights, "ask_raft": False, **more}
        return send(self, module_name="node_status_info", module_args=arguments, task_vars=task_vars)


def _da_only_message(name: str, unit: str, unlinked_heights: set[int]) -> str:
    if unlinked_heights:
        return (
            f"{name} holds a different history: its block {max(unlinked_heights)} is not the parent of the next block, "
            f"and it receives blocks only from the DA layer. On {name}, run `systemctl stop {unit}.service`. Then run "
            "the playbook again with -e evnode_seed=copy, which replaces the block store of a stopped joiner."
        )
    return (
        f"{name} receives blocks only from the DA layer, not from its peers, so it would miss the last block of a "
        f"cutover. On {name}, run `systemctl stop {unit}.service`. If the sequencer was unreachable when that node "
        f"started, run the playbook again. If the sequencer has pruned blocks that {name} needs, or the error "
        "returns, add -e evnode_seed=copy, which replaces the block store of a stopped joiner."
    )


def _is_pruned(answer: dict[str, t.Any], height: int) -> bool:
    """Return whether the follower is past this height, but its store no longer has the block."""
    status = answer.get("status") or {}
    return (status.get("height") or 0) > height and height in (status.get("missing_blocks") or [])


def _hash_at(answer: dict[str, t.Any], height: int) -> str:
    """Return the hash of a block that the follower has, empty if it does not have it yet."""
    header = ((answer.get("status") or {}).get("headers") or {}).get(str(height)) or {}
    return str(header.get("hash") or "")
