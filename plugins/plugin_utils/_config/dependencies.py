# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node settings on which runs and services depend: those that they follow, and those that must not change."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping

from ...module_utils._node import flags, pending_limit
from ...module_utils._system.errors import HaError
from ...module_utils._types.mode import Mode
from .._findings.finding import as_sentence
from .._run.module_results import FollowedSettings
from .._run.registered import Result
from .._run.run import Run
from . import effective, sources
from .da_batching import submit_timeout_s
from .desired import Applied, desired
from .pruning import check_planned_retention, check_retention
from .snapshot import Snapshot, as_texts

_CLIENT_FLAGS = ("evm.eth-url", "evm.engine-url", *flags.JWT_FLAGS)
_ROLL_BACK = "To change it, do so on the single sequencer, before the migration or after a rollback"


def followed_settings(snapshot: Snapshot) -> FollowedSettings:
    """Return nothing for a configuration that the node would reject."""
    with contextlib.suppress(HaError):
        given = snapshot.settings()
        settings = effective.effective({}, given)
        block, lazy, scrape = (
            effective.seconds(settings[key].value, key)
            for key in ("node.block_time", "node.lazy_block_interval", "node.scrape_interval")
        )
        return {
            "block_time_s": block,
            "longest_interval_s": lazy if effective.is_on(settings, "node.lazy_mode") else block,
            "scrape_interval_s": scrape,
            "rpc_address": effective.on_loopback(str(settings["rpc.address"].value)),
            "has_forced_inclusion": bool(given.get("da.forced_inclusion_namespace")),
            "pending_limit": pending_limit.parse_limit(given.get(pending_limit.SETTING)),
            "submit_timeout_s": submit_timeout_s(given),
        }
    return {}


def member_settings(run: Run) -> FollowedSettings:
    """Return those of the task's host: as this run has written them, or else as it has found them."""
    followed: FollowedSettings = {
        **((run.results.get(Result.NODE_CONFIG_WRITTEN, run.host) or {}).get("followed") or {})
    }
    on_disk = (run.results.get(Result.DISCOVERY_SELF, run.host) or {}).get("config")
    if not followed and on_disk and on_disk["mode"] == Mode.RAFT:
        # Not a file that another tool has put in place of the link: the run restores that link.
        with contextlib.suppress(HaError):
            followed = followed_settings(Snapshot.from_texts(on_disk["raft"])) if on_disk["raft"] else {}
    if followed and run.settings.get("evnode_overrides").get("rpc_address"):
        del followed["rpc_address"]
    return followed


def block_timeout_s(run: Run) -> float:
    """Return the timeout for a new block. An idle lazy chain produces one only after its lazy interval."""
    if not run.chain.get("sequencer"):  # before ansible-core 2.19, a template's unused variables are evaluated too
        return float(run.settings.get("evnode_health_timeout"))
    profiles: list[Mapping[str, object]] = [run.chain["sequencer"], member_settings(run)]
    with contextlib.suppress(HaError):
        # During a rolling restart, the leader may already have the settings of the inventory.
        wanted = desired(sources.original_of(run), sources.inventory_inputs(run, run.host), run.addresses[run.host])
        profiles.append(followed_settings(wanted))
    keys = ("longest_interval_s", "block_time_s")
    intervals = [[float(str(profile.get(key) or 0)) for key in keys] for profile in profiles]
    return float(run.settings.get("evnode_health_timeout") + max(0, *(longest - block for longest, block in intervals)))


def _fixed_values(snapshot: Snapshot, *, is_member: bool) -> dict[str, tuple[object, str]]:
    """Return each setting that must not change, with its value and the reason."""
    settings = {**as_texts(effective.DEFAULTS), **as_texts(snapshot.settings())}
    namespace, application = settings.get("da.namespace"), flags.parse(snapshot.arguments).application
    elsewhere = "The leader would publish where full nodes do not look. Check the value for typos and spaces"
    fixed: dict[str, tuple[object, str]] = {
        "da.namespace": (namespace, elsewhere),
        "da.data_namespace": (settings.get("da.data_namespace") or namespace, elsewhere),
        "the port in rpc.address": (
            effective.port_of(settings["rpc.address"], "rpc.address"),
            f"The handover of a cutover or rollback queries the node at one address. {_ROLL_BACK}",
        ),
        "signer.signer_type": (settings["signer.signer_type"], f"Runs copy and check the key by it. {_ROLL_BACK}"),
    }
    if is_member:
        port = effective.port_of(settings["p2p.listen_address"], "p2p.listen_address")
        fixed["the port in p2p.listen_address"] = (port, f"Members and full nodes dial it. {_ROLL_BACK}")
        for flag in _CLIENT_FLAGS:
            reason = f"Runs and services reach the execution client through it. {_ROLL_BACK}"
            fixed[f"--{flag}"] = (flags.application_value(application, [flag]), reason)
    return fixed


def find_refused_changes(run: Run) -> Iterator[str]:
    """Yield an error for each change that a cluster cannot follow. A value that a member already has passes."""
    with contextlib.suppress(HaError):  # other checks report a configuration that cannot be read
        original, configs = sources.original_of(run), sources.cluster_configs(run)
        running = {name: Snapshot.from_texts(on_disk["raft"]) for name, on_disk in configs.items() if on_disk["raft"]}
        current = running if configs else {run.sequencer: Snapshot(original.yaml, original.arguments, {})}
        before = [_fixed_values(snapshot, is_member=bool(configs)) for snapshot in current.values()]
        has_safe_retention = bool(running) and not any(check_retention(each.settings()) for each in running.values())
        for name in current:
            inputs = sources.inventory_inputs(run, name)
            applied = Applied.of(configs[name]) if configs else None
            if applied and applied.inputs[:2] == inputs[:2]:
                continue  # any difference is a manual edit, which the run reverts
            wanted = desired(original, inputs, run.addresses[name])
            if has_safe_retention and (short := check_planned_retention(wanted.settings(), inputs.overrides)):
                yield f"{short.message} {as_sentence(short.remedy)}"
            for key, (value, reason) in _fixed_values(wanted, is_member=bool(configs)).items():
                if all(value != values[key][0] for values in before):
                    yield f"The inventory changes {key}, which is not possible. {reason}."
            if applied and applied.inputs.overrides.get("raft.raft_dir") != inputs.overrides.get("raft.raft_dir"):
                yield f"The inventory changes raft.raft_dir, so members would lose their Raft logs. {_ROLL_BACK}."
