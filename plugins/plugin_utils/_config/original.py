# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The sequencer's configuration from before the migration, which every member keeps a record of."""

from __future__ import annotations

import base64
import json
import typing as t
from collections.abc import Collection, Mapping, Sequence

from ...module_utils._member.store import operator_path
from ...module_utils._node import flags
from ...module_utils._node.assumptions import RAFT_SETTINGS
from ...module_utils._system.errors import HaError
from ...module_utils._system.host_port import host_of
from ...module_utils._system.paths import MARK, ORIGINAL_CONFIG, STATE_DIR
from ...module_utils._types.config import OnDisk
from . import node_yaml
from .snapshot import Snapshot

_FORMAT = 1


class OriginalError(HaError):
    """The original configuration cannot be read."""


class Original(t.NamedTuple):
    """The configuration of ``host``, which had ``address``. It contains secrets.

    ``environment``: the variables that new members get. ``variables``: those and the ones in environment files, to
    detect drift. ``derived``: it was taken from a cluster member, so it includes the overrides of that time.
    """

    host: str
    address: str
    yaml: bytes
    arguments: Sequence[str]
    environment: Sequence[str]
    variables: Mapping[str, str]
    derived: bool = False

    def to_json(self) -> str:
        record = {**self._asdict(), "format": _FORMAT, "yaml": base64.b64encode(self.yaml).decode()}
        return json.dumps(record, indent=1, sort_keys=True) + "\n"

    @classmethod
    def from_json(cls, text: str) -> Original:
        """Parse a record. Raises OriginalError, without any of the text."""
        try:
            record = json.loads(text)
            if record.pop("format") == _FORMAT:
                return cls(**{**record, "yaml": base64.b64decode(record["yaml"], validate=True)})
        except (ValueError, LookupError, TypeError, AttributeError):
            pass
        raise OriginalError("the record of the original configuration is damaged, or from a later version")


def has_own_unit(on_disk: OnDisk) -> bool:
    """Return whether this is the first sequencer's host, where the operator's unit is in charge after a rollback."""
    return not on_disk["provisioned"] and on_disk["single"] is not None


def of_cluster(
    configs: Mapping[str, OnDisk], sequencer: str, addresses: Mapping[str, str], extra_peers: Sequence[str] = ()
) -> Original | None:
    """Return the original configuration of a cluster, from the best source on any of its members.

    Without a record, the single sequencer's files stand in for it, or else those of a member.
    Returns None if every member has lost its files. Raises OriginalError.
    """
    names = sorted(configs, key=lambda name: name != sequencer)
    records, damaged = [], []
    for name in names:
        try:
            records += [Original.from_json(text)] if (text := configs[name]["original"]) is not None else []
        except OriginalError:
            damaged.append(name)
    if exact := [record for record in records if not record.derived]:
        return exact[0]
    # Only hosts without a record can stand in: on the others, every mode's files include the inventory's overrides.
    unrecorded = [name for name in names if configs[name]["original"] is None]

    def read(name: str, mode: t.Literal["single", "raft"]) -> Original | None:
        on_disk, texts = configs[name], configs[name][mode]
        if texts is None:
            return None
        files = Snapshot.from_texts(texts)
        variables = on_disk["environment"], on_disk["variables"]
        found = Original(name, addresses[name], files.yaml, files.arguments, *variables, derived=mode == "raft")
        is_operators = mode == "single" and has_own_unit(on_disk)
        return found if is_operators else without_generated(found, addresses.values(), extra_peers)

    # On other hosts the mode single is left over from an earlier cluster.
    sequencers = [name for name in unrecorded if has_own_unit(configs[name])]
    sequencers += [sequencer] if sequencer in unrecorded and not records else []
    for name in sequencers:
        if found := read(name, "single"):
            return found
    if records:
        return records[0]
    if damaged:
        raise OriginalError(
            f"{STATE_DIR}/{configs[damaged[0]]['unit']}/{ORIGINAL_CONFIG} on {', '.join(damaged)} is damaged, or was "
            "written by a later version of the collection. Restore it from a backup. If you remove it instead, the "
            "current configuration is recorded as the original."
        )
    for name in unrecorded:
        if found := read(name, "raft"):
            return found
    return None


def without_generated(source: Original, addresses: Collection[str], extra_peers: Sequence[str]) -> Original:
    """Return a configuration without what the collection has added for a cluster whose members have ``addresses``."""
    if not source.yaml.startswith(MARK.encode()):
        return source
    node_yaml.load(source.yaml)  # a file that cannot be parsed must not be recorded as an empty one
    settings = Snapshot(source.yaml, source.arguments, {}).settings()
    raft_peers = str(settings.get("raft.peers") or "").split(",")
    members = {*addresses, *(host_of(peer.partition("@")[2]) for peer in raft_peers)}
    peers = []
    for peer in filter(None, str(settings.get("p2p.peers") or "").split(",")):
        address = [*peer.split("/"), "", ""][2]
        if address and address in members and address != source.address:
            members.remove(address)  # members come first, so a later entry is another node on the same host
        elif peer not in extra_peers:
            peers.append(peer)
    generated = {*RAFT_SETTINGS, "db_path", "p2p.peers"}
    kept = {key: value for key, value in settings.items() if key not in generated}
    kept["p2p.peers"] = ",".join(peers)
    if "db_path" in settings:
        kept["db_path"] = operator_path(str(settings["db_path"]))
    line = flags.parse(source.arguments)
    arguments = [
        line.subcommand or "start",
        *(["--home", line.home] if line.home else []),
        *(f"--evnode.{key}={value}" for key, value in line.flags.items() if key not in generated),
        *line.application,
    ]
    return source._replace(yaml=node_yaml.dump(node_yaml.with_settings({}, kept)).encode(), arguments=arguments)
