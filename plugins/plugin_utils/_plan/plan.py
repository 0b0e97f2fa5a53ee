# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan of a run: its steps, the expected downtime, and a fingerprint that an operator can approve."""

from __future__ import annotations

import base64
import hashlib
import json
import re
import typing as t
from collections.abc import Mapping, Sequence

from ...module_utils._member.store import NESTED, sibling_path
from ...module_utils._node.flags import mask_arguments, mask_settings
from ...module_utils._node.quorum import quorum
from ...module_utils._types.copy_stop import SLOW_DISK_BYTES_PER_S, StopPolicy
from ...module_utils._types.profile import Profile
from .._config.pruning import prunes_blocks
from .._config.raft_log import RaftLogEstimate
from .._config.secret_files import secret_files
from .._findings.typed_command import typed_command
from .._preflight.evidence import size
from .._run.chain import ChainState, MemberFacts, Seed
from .._run.running_nodes import is_lazy, settings_of
from .downtime import (
    CHECKPOINT,
    TO_CLUSTER,
    TO_CLUSTER_UNLOGGED,
    TO_SINGLE,
    Downtime,
    expected_client_wait,
    expected_downtime,
)
from .footprint import Footprint, describe_footprint, describe_packages
from .sync_estimate import copy_plan_command, estimate_follow_s, estimate_transfer_s, is_copy_much_faster


class Choices(t.TypedDict, total=False):
    """Settings that change what a run does, see ``Rules.planned``. Further keys only go into the fingerprint."""

    application_flags: Mapping[str, Sequence[str]]
    intake_ports: Sequence[int]
    overrides: Mapping[str, str]
    config: Mapping[str, object]


class FingerprintInputs(t.TypedDict):
    """``choices``: all settings that change what the run does."""

    state: ChainState
    choices: Choices


class PlanInputs(FingerprintInputs):
    """Input of the plan, from discovery (see ``ChainFacts``), preflight and the inventory.

    ``following``: the joiners that already follow the chain. ``new_clients``: the step that installs execution clients.
    ``store_bytes`` and ``client_bytes``: the sizes of the copied data, None if unknown or not copied.
    ``copies_client``: whether a copy would include the execution client's data.
    ``checkpoint_bytes``: the disk space that a copy needs on its source. ``changing_bytes``: what has to be copied
    while the source is stopped. ``is_peered``: whether the execution clients pass transactions on to each other.
    ``execution_client``: the clients' units, and what may restart them. ``link_reasons``: by host, why it cannot have a
    store directory.
    """

    joining: Sequence[str]
    taken_out: Sequence[str]
    link_reasons: Mapping[str, str]
    hosts_without_config: Sequence[str]
    waiting: Sequence[str]
    membership_differences: Sequence[str]
    following: Sequence[str]
    new_clients: str
    routing: str
    has_proxy: bool
    is_peered: bool
    execution_client: str
    footprint: Footprint
    wiped: str
    seed: str
    seed_from: str
    raft_dir: str
    raft_port: int
    timings: Mapping[str, str]
    rtt_max_ms: float
    raft_log: RaftLogEstimate
    store_bytes: int | None
    client_bytes: int | None
    copies_client: bool
    checkpoint_bytes: int
    changing_bytes: int
    stop: StopPolicy | None
    bandwidth: float | None


# Values that the cluster is built from, by part of the fingerprint. None of them changes as the chain grows.
_PARTS = {
    "chain": ("chain_id", "genesis_sha256", "proposer_address", "namespaces"),
    "binary": ("binary", "binary_sha256"),
    "service": ("unit", "user", "group", "home", "db_path", "environment_files", "limit_nofile", "timeout_stop_s"),
    "settings": ("application_flags", "environment", "effective", "signer", "passphrase_file"),
}
_MEMBER = ("name", "node_id", "address", "sequencer")
_SEPARATOR = "."


_UNITS = (("days", 86400), ("h", 3600), ("min", 60), ("s", 1))
# What causes the downtime, by key of ``Plan.pauses``.
_DOWNTIME_CAUSES = {
    "to the single sequencer": "the rollback",
    "to a checkpoint of the store": "the checkpoint",
    "to the cluster": "the cutover",
}


class Plan(t.NamedTuple):
    """``steps`` in order, one sentence each, ``pauses`` by their purpose, and ``fingerprint``.

    ``failures``: what happens to the chain if something fails, in the order of the steps. ``headline``: sentences on
    what the run does and its downtime. ``rows``: label and value of each row of the table.
    """

    headline: list[str]
    rows: list[list[str]]
    steps: list[str]
    pauses: dict[str, Downtime]
    failures: list[str]
    fingerprint: str
    idle_s: float = 0

    @property
    def expected(self) -> list[str]:
        lines = [
            f"Expected downtime for {_DOWNTIME_CAUSES[way]}: {low} to {high} s."
            for way, (low, high) in self.pauses.items()
        ]
        return lines + _lazy_note(self.pauses, self.idle_s)

    def with_steps(self, steps: Sequence[str]) -> Plan:
        """Return the plan with further steps at its end, which are numbered if the others are."""
        if self.steps and self.steps[0].startswith("1. "):
            steps = [f"{number}. {step}" for number, step in enumerate(steps, start=len(self.steps) + 1)]
        return self._replace(steps=[*self.steps, *steps])


def _lazy_note(pauses: Mapping[str, Downtime], idle_s: float) -> list[str]:
    if not pauses or not idle_s:
        return []
    return [f"In lazy mode (node.lazy_mode), without transactions, the next block follows after {idle_s:g} s as usual."]


def build_plan(profile: Profile, members: Sequence[MemberFacts], options: PlanInputs) -> Plan:
    """Return the plan of a run."""
    steps = migration_steps(profile, members, options)
    pauses = {}
    if options["state"] == "regroup":
        pauses["to the single sequencer"] = expected_downtime(profile, TO_SINGLE)
    source = next((member["name"] for member in members if member["sequencer"]), None)
    stops = options["seed"] == "copy" and options["seed_from"] == source
    if stops and options["state"] in ("regroup", "single") and not _is_prepared(options):
        pauses["to a checkpoint of the store"] = expected_downtime(profile, (CHECKPOINT[0], _stop_s(options)))
    if options["state"] in ("regroup", "single"):
        takes, starts = (TO_CLUSTER, 1) if profile["logs_blocks"] else (TO_CLUSTER_UNLOGGED, 2)
        pauses["to the cluster"] = expected_downtime(profile, takes, float(options["rtt_max_ms"]), starts)
    idle_s = float(profile["longest_interval_s"]) if is_lazy(profile) else 0
    return Plan(
        headline=_headline(members, options, pauses)
        + _describe_client_wait(profile, options, pauses)
        + _lazy_note(pauses, idle_s),
        rows=_table_rows(profile, members, options),
        steps=steps,
        pauses=pauses,
        failures=failures(members) if pauses else [],
        fingerprint=fingerprint(profile, members, options),
        idle_s=idle_s,
    )


def _describe_client_wait(profile: Profile, options: PlanInputs, pauses: Mapping[str, Downtime]) -> list[str]:
    """Return what clients see of the handovers, if these close a port. The conditions are those of the module."""
    handovers = [pauses[way] for way in ("to the single sequencer", "to the cluster") if way in pauses]
    drains_proxy = options["has_proxy"] and not options["is_peered"]
    if not handovers or not (drains_proxy or options["choices"].get("intake_ports") or profile["client_ports"]):
        return []
    waits = [expected_client_wait(profile, downtime) for downtime in handovers]
    spans = ", then ".join(f"{low:.0f} to {high:.0f} s" for low, high in waits)
    return [f"Clients wait for {spans}." if options["has_proxy"] else f"Clients are refused for {spans}."]


def pruned_height(profile: Profile | None) -> int:
    """Return the last block that the node has pruned, 0 if it has all blocks."""
    return (profile["node"]["pruned_height"] if profile else None) or 0


def chosen_seed(setting: str, profile: Profile | None, *, copies_client: bool) -> Seed:
    """Return ``follow`` or ``copy``, for ``auto`` the one that the plan recommends."""
    if setting != "auto":
        return "copy" if setting == "copy" else "follow"
    if profile is None:
        return "follow"
    if pruned_height(profile) or is_copy_much_faster(profile, copies_client=copies_client):
        return "copy"
    return "follow"


def failures(members: Sequence[MemberFacts]) -> list[str]:
    """Return what happens to the chain if a run fails or its controller dies, before, at and after the cutover."""
    source, needed = _sequencer_name(members), quorum(len(members))
    return [
        f"If the run fails before the cutover, {source} keeps producing blocks. Run it again.",
        f"If the cutover fails before its commit, {source} resumes as the single sequencer by itself, even if the "
        "controller and all other hosts are lost.",
        f"After the commit, {needed} of {len(members)} members suffice. If they produce no block, this run rolls back.",
        f"Later, {typed_command('rollback')} returns to a single sequencer. A rollback keeps every block.",
    ]


def fingerprint(profile: Profile, members: Sequence[MemberFacts], options: FingerprintInputs) -> str:
    """Return an identifier of a migration. It has a digest for each part, which shows where two plans differ."""
    parts: dict[str, object] = {name: {key: profile.get(key) for key in keys} for name, keys in _PARTS.items()}
    ordered = sorted(members, key=lambda member: (not member["sequencer"], member["name"]))
    parts["members"] = [{key: member.get(key) for key in _MEMBER} for member in ordered]
    # Mask secrets: the fingerprint is printed, and a weak secret could be recovered from its digest by guessing.
    choices = mask_settings(options["choices"])
    flags = {name: mask_arguments(arguments) for name, arguments in (choices.get("application_flags") or {}).items()}
    parts["choices"] = {"state": options["state"], **choices, "application_flags": flags}
    return join_parts({name: digest(value) for name, value in sorted(parts.items())})


def join_parts(digests: Mapping[str, str]) -> str:
    return _SEPARATOR.join(f"{name}-{value}" for name, value in digests.items())


def digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True, default=str).encode()).hexdigest()[:10]


def shorten(long_form: str) -> str:
    """Return a fingerprint in a form that fits on a line of the plan: its digests in Base32, without their names."""
    digests = "".join(part.rpartition("-")[2] for part in long_form.split(_SEPARATOR))
    return base64.b32encode(bytes.fromhex(digests)).decode().lower()


def expand(approved: str, current: str) -> str:
    """Return the long form of an approved fingerprint, which may be in either form. ``current`` names its parts."""
    names = [part.rpartition("-")[0] for part in current.split(_SEPARATOR)]
    digests = re.findall("[a-z2-7]{8}", approved)
    if "".join(digests) != approved or len(digests) != len(names):
        return approved
    parts = zip(names, digests, strict=True)
    return _SEPARATOR.join(f"{name}-{base64.b32decode(digest.upper()).hex()}" for name, digest in parts)


def read_digests(text: str) -> list[str]:
    """Return the digests of a fingerprint in either form, in their order; none if the text is no fingerprint."""
    if re.fullmatch("([a-z2-7]{8})+", text):
        return re.findall(".{10}", base64.b32decode(text.upper()).hex())
    parts = [re.fullmatch("[a-z]+-((?:[0-9a-f]{10})+)", part) for part in text.split(_SEPARATOR)]
    return re.findall(".{10}", "".join(part[1] for part in parts if part)) if all(parts) else []


def changed_parts(approved: str, now: str) -> list[str]:
    """Return the parts in which two fingerprints differ; all parts if the approved text is no fingerprint."""
    digests = [dict(part.rsplit("-", 1) for part in text.split(_SEPARATOR) if "-" in part) for text in (approved, now)]
    return sorted(
        name for name in digests[0].keys() | digests[1].keys() if digests[0].get(name) != digests[1].get(name)
    )


def _duration(seconds: float) -> str:
    unit, length = next(((unit, length) for unit, length in _UNITS if seconds >= 2 * length), _UNITS[-1])
    return f"{max(1, round(seconds / length))} {unit}"


def accepted_transactions(profile: Profile, source: str, intake_ports: Sequence[int]) -> str:
    """Return what happens to transactions that the sequencer has accepted but not yet put into a block."""
    closed = ", ".join(map(str, intake_ports or profile["client_ports"]))
    if closed:
        return (
            f"Refused on TCP port {closed} of all members from a few blocks before the cutover, so that every "
            f"transaction that {source} has accepted gets into a block."
        )
    if profile["execution"]:
        return f"Pending transactions stay in the execution client on {source}, which keeps running."
    return f"Pending transactions on {source} are lost, because only the client proxy can drain a loopback port."


def _sequencer_name(members: Sequence[MemberFacts]) -> str:
    return next((member["name"] for member in members if member["sequencer"]), "the sequencer")


def _is_prepared(options: PlanInputs) -> bool:
    """Return whether all new members already follow the chain."""
    return {*options["joining"]} <= {*(options["following"])}


def _headline(members: Sequence[MemberFacts], options: PlanInputs, pauses: Mapping[str, Downtime]) -> list[str]:
    state, source = options["state"], _sequencer_name(members)
    if state == "cluster":
        return _cluster_steps(options)
    if state == "committed":
        return ["The cutover is already committed. Start the members that are not running in Raft mode."]
    if state == "replace":
        downtime = "No downtime is expected."
        if options["seed"] == "copy":
            downtime = (
                f"Expect a short downtime only if {options['seed_from'] or source}, which stops briefly for the "
                "copy, is the leader or is needed for a quorum."
            )
            if (stop := options["stop"]) and stop.causes_downtime:
                downtime = (
                    f"Expected downtime: up to {_duration(_stop_s(options))}, because {options['seed_from'] or source} "
                    "stops for the copy and is needed for a quorum."
                )
        return [f"Replace the lost host of {', '.join(options['joining'])}.", downtime]
    action = f"Migrate {source} to a {len(members)}-member Raft cluster."
    if state == "regroup":
        action = f"Replace the running cluster with a new {len(members)}-member Raft cluster."
    spans = [
        f"{low} to {high} s" + (f" for {_DOWNTIME_CAUSES[way]}" if len(pauses) > 1 else "")
        for way, (low, high) in pauses.items()
    ]
    return [action, f"Expected downtime: {', then '.join(spans)}."] if spans else [action]


def _table_rows(profile: Profile, members: Sequence[MemberFacts], options: PlanInputs) -> list[list[str]]:
    state, source, joining = options["state"], _sequencer_name(members), options["joining"]
    if state in ("cluster", "committed"):
        packages = describe_packages(options["footprint"]["packages"])
        return [["Packages", packages]] if packages else []
    hosts = {member["name"]: f"{member['name']} ({member['address']})" for member in members}
    rows = {
        "Sequencer" if state == "single" else "Members": ", ".join(
            host for name, host in hosts.items() if name not in joining
        ),
        "New members": ", ".join(host for name, host in hosts.items() if name in joining),
    }
    if state == "regroup":
        rows["Changes"] = " ".join(options["membership_differences"])
    if overrides := options["choices"].get("overrides"):
        rows["Confirmed"] = ", ".join(f"{key} {value}" for key, value in overrides.items()) + " (evnode_overrides)"
    if not _is_prepared(options):
        root_owns = " (environment files: root)" if profile["environment_files"] else ""
        files = ", ".join(entry["path"] for entry in secret_files(profile))
        rows["Node"] = (
            f"{profile['unit']}.service, account {profile['user']}, binary {profile['binary']}, as on {source}"
        )
        rows["Files"] = f"{files}; mode 0600, owner {profile['user']}{root_owns}"
        rows |= _sync_rows(profile, source, len(joining), options)
    rows |= describe_footprint(profile, options["footprint"], options["raft_port"])
    rows["Execution"] = options["execution_client"]
    if raft_log := options["raft_log"]:
        rows["Raft log"] = f"{options['raft_dir']}, about {size(raft_log.size_bytes)} for {raft_log.blocks} blocks"
    if state == "replace":
        rows["Clients"] = _describe_replacement_clients(options)
    else:
        rows["Raft timeouts"] = ", ".join(
            f"{key.removesuffix('_timeout')} {value}" for key, value in options["timings"].items()
        )
        intake_ports = options["choices"].get("intake_ports") or []
        rows["Routing"] = options["routing"]
        if not options["has_proxy"]:
            rows["Clients"] = accepted_transactions(profile, source, intake_ports)
        rows["Backups"] = _describe_backups(profile["db_path"], options["link_reasons"])
        if prunes_blocks({**settings_of(profile), **options["choices"].get("config", {})}):
            rows["Pruning"] = (
                "a member stops pruning if its DA-included height freezes. See docs/operate/data-availability.md"
            )
    return [[label, value] for label, value in rows.items() if value]


def _describe_backups(db_path: str, reasons: Mapping[str, str]) -> str:
    if not reasons:
        return f"the block store moves to {db_path}/{NESTED}, and so stays in archives of {db_path}"
    causes = " ".join(f"On {name}, {db_path} becomes a symlink, because {why}." for name, why in reasons.items())
    return f"{causes} Add {sibling_path(db_path)} to the backup jobs there"


def _describe_replacement_clients(options: PlanInputs) -> str:
    if options["has_proxy"]:
        return "The new host refuses clients until it has its proxy."
    return (
        f"Take the address of {', '.join(options['joining'])} out of service until this run has ended. Without the "
        "client proxy, the new host accepts transactions while it syncs, and can lose them."
    )


def _sync_rows(profile: Profile, source: str, joiners: int, options: PlanInputs) -> dict[str, str]:
    """Return how the new members get the chain data, and how long the other method would take if that matters."""
    stored, clients = options["store_bytes"], options["client_bytes"]
    store_size = f" ({size(float(stored))} per member)" if stored else ""
    follow_s = estimate_follow_s(profile)
    transfer_s = estimate_transfer_s(
        profile, store_bytes=stored, client_bytes=clients, joiners=joiners, bandwidth=options["bandwidth"]
    )
    following = f"about {_duration(follow_s)}"
    if options["seed"] == "copy":
        executes_all = profile["execution"] and not options["copies_client"]
        copying = f"about {_duration(transfer_s + (follow_s if executes_all else 0))}"
        client_data = f" and the execution client's data ({size(float(clients))} per member)" if clients else ""
        rows = {
            "Sync": f"copy the block store{store_size}{client_data}, {copying}",
            "Checkpoint": f"{size(float(options['checkpoint_bytes']))} of disk on "
            f"{options['seed_from'] or source}, until all new members have the data",
            "Stop": _describe_stop(options),
            "Alternative": f"fetch all blocks, {following} (evnode_seed: follow)",
        }
        if pruned_height(profile):
            rows["Alternative"] = f"none, because {source} has pruned its blocks up to {pruned_height(profile)}"
    else:
        rows = {"Sync": f"fetch all blocks{store_size}, {following}, no downtime"}
        if is_copy_much_faster(profile, transfer_s, copies_client=options["copies_client"]):
            client_data = " plus the time for the execution client's data" if profile["execution"] else ""
            how = f"To see that plan, run {copy_plan_command()}"
            if options["state"] == "replace":
                how = "Add -e evnode_seed=copy -e evnode_seed_from=FOLLOWER. That causes downtime in a 3-member cluster"
            rows["Recommended"] = (
                f"copy the block store instead: about {_duration(transfer_s)}{client_data}, with one stop of its "
                f"source. {how}"
            )
    return rows


def _stop_s(options: PlanInputs) -> float:
    """Return how long the source of a copy is stopped if its disk is slow."""
    return CHECKPOINT[1] + float(options["changing_bytes"]) / SLOW_DISK_BYTES_PER_S


def _describe_stop(options: PlanInputs) -> str:
    stop, seconds = options["stop"], _stop_s(options)
    if stop is None:
        return ""
    text = (
        f"about {_duration(seconds)} for the checkpoint at {SLOW_DISK_BYTES_PER_S / 1e6:g} MB/s (limit: {stop.limit} s)"
    )
    if stop.allows(seconds):
        return text
    return f"{text}. Unless the disk is faster, the run refuses to copy. {stop.describe_remedy(seconds)}"


def _cluster_steps(options: PlanInputs) -> list[str]:
    steps = ["Already migrated: all members run in Raft mode. Only changed settings are applied."]
    if options["wiped"]:
        steps.append(
            f"{options['wiped']} is a member again. Stop passing evnode_wiped, or it will also apply to the next host "
            "with that name."
        )
    return steps


def _preparation_steps(members: Sequence[MemberFacts], options: PlanInputs) -> list[str]:
    if not options["joining"]:
        return []
    if _is_prepared(options):
        return ["Update the new members. They are already prepared and follow the chain."]
    sync = "Sync the new members as full nodes. Block production continues."
    if options["seed"] == "copy":
        sync = (
            "Copy the block store to the new members while block production continues. Stop "
            f"{options['seed_from'] or _sequencer_name(members)} once for a checkpoint of the latest changes, then "
            "start the new members as full nodes."
        )
    return [
        "Install the node on the new members, and copy the files listed above to them.",
        *filter(None, [options["new_clients"]]),
        sync,
    ]


def migration_steps(profile: Profile, members: Sequence[MemberFacts], options: PlanInputs) -> list[str]:
    """Return what a run will do, in order."""
    if options["state"] == "cluster":
        return _cluster_steps(options)
    if options["state"] == "committed":
        for_members = {
            "restore the configuration that another tool has removed, and start the node": options[
                "hosts_without_config"
            ],
            "start as a member of the existing cluster": options["waiting"],
        }
        return [f"{', '.join(members)}: {step}." for step, members in for_members.items() if members]
    source, steps = _sequencer_name(members), _preparation_steps(members, options)
    if options["state"] == "replace":
        steps.append(
            f"Rejoin {', '.join(options['joining'])} to the cluster, once a quorum of the other members has "
            "the complete Raft log. Block production continues."
        )
        return [f"{number}. {step}" for number, step in enumerate(steps, start=1)]
    if options["state"] == "regroup":
        steps.append(
            f"Roll back to {source} as the single sequencer after one last block; the other members become full "
            "nodes. The membership of a running cluster cannot be changed."
        )
    if options["taken_out"]:
        steps.append(
            f"Delete the signing key and its passphrase on {', '.join(options['taken_out'])}, unless that host is "
            "still in the inventory."
        )
    firewall = " and the Raft firewall" if options["footprint"]["has_raft_firewall"] else ""
    steps += [
        *(["Start HAProxy on all members, test it, and redirect the clients to it."] if options["has_proxy"] else []),
        f"Write the Raft membership, and install the guard{firewall}.",
        f"Add a systemd drop-in to {profile['unit']}.service on {source} (no restart).",
        f"Cutover: stop {source} after one last block, check that all members have that block, commit, and start all "
        "members together.",
        "Compare block hashes, restart the followers one at a time, and start the other services.",
    ]
    return [f"{number}. {step}" for number, step in enumerate(steps, start=1)]
