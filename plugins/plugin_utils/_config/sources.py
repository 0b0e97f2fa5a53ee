# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the inputs of the desired configuration from the inventory and from what the run has read.

Everything here returns secrets, such as ``da.auth_token``. They come from the single sequencer's ``SecretConfig`` or a
member's ``OnDisk``, are recorded as the ``Original``, and become a member's ``Snapshot`` with the inventory's inputs.
Discovery reads the hosts, and a decision may name a later result as ``config_from``.
"""

from __future__ import annotations

import base64
import typing as t
from collections.abc import Mapping

from ...module_utils._node.da_polling import is_polling, with_polling
from ...module_utils._types.config import OnDisk
from ...module_utils._types.mode import Mode
from .._run.module_results import SecretConfig
from .._run.registered import Result
from .._run.run import Run
from .da_polling import has_changed_support, has_polled, may_poll, wants_polling
from .desired import Inputs, desired, last_applied, single_arguments, single_yaml
from .member_files import read_arguments
from .original import Original, OriginalError, has_own_unit, of_cluster, without_generated
from .snapshot import APPLICATION_FLAGS, Snapshot, as_texts


def configs_of(run: Run) -> dict[str, OnDisk]:
    """Return the configuration on disk of each host that was read."""
    return run.results.parts(run.config_from, lambda each: each["config"])


def read_errors(run: Run) -> dict[str, str]:
    """Return why the configuration of a reachable host could not be read."""
    return run.results.parts(run.config_from, lambda each: each["config_error"])


def find_secret_config(run: Run) -> SecretConfig | None:
    """Return the sequencer's own configuration, None if it was not read or is refused."""
    result = run.results.get(Result.PROVISION_MATERIAL, run.sequencer) or run.results.get(
        Result.DISCOVERY_SELF, run.sequencer
    )
    return (result or {}).get("material")


def refuse_untrusted_config(run: Run) -> None:
    """Raise OriginalError if members would get a path or a binary that the service account may have chosen."""
    if error := (run.results.get(Result.DISCOVERY_SELF, run.sequencer) or {}).get("material_error"):
        raise OriginalError(f"{run.sequencer}: {error}")


def cluster_configs(run: Run, fresh: Mapping[str, OnDisk] | None = None) -> dict[str, OnDisk]:
    """Return the configuration of the members of the newest cluster; none while a single sequencer runs."""
    configs = {**configs_of(run), **(fresh or {})}
    members = {
        name: on_disk
        for name, on_disk in configs.items()
        # The sequencer's host is a full node while it fetches blocks for a rollback.
        if on_disk["mode"] in (Mode.RAFT, Mode.LOST) or (name == run.sequencer and on_disk["mode"] == Mode.FOLLOWER)
    }
    sequencer = configs.get(run.sequencer)
    if sequencer and sequencer["mode"] in (Mode.SINGLE, Mode.UNMANAGED) and not members.keys() & (fresh or {}):
        return {}
    newest = max((on_disk["cluster"] for on_disk in members.values()), default=0)
    return {name: on_disk for name, on_disk in members.items() if on_disk["cluster"] == newest}


def running_sequencer(run: Run) -> Original:
    """Return the configuration of the single sequencer, exactly as it runs. Raises OriginalError."""
    name = run.sequencer
    refuse_untrusted_config(run)
    secret_config, on_disk, error = find_secret_config(run), configs_of(run).get(name), read_errors(run).get(name)
    # Without the files on disk it is unknown whether these are those of a single sequencer.
    if not secret_config or error:
        raise OriginalError(f"The configuration of {name} could not be read: {error or 'no result'}")
    # The unit gets the directory from discovery, and later runs trust the relative paths that are resolved against it.
    directory = secret_config.get("working_directory")
    if directory and directory != run.sequencer_profile["working_directory"]:
        raise OriginalError(
            f"The working directory of the node on {name} has changed during this run, to {directory}. Find out why, "
            "then run the playbook again."
        )
    return Original(
        host=name,
        address=run.addresses[name],
        yaml=base64.b64decode(secret_config["base"]),
        arguments=read_arguments(secret_config["arguments"]),
        environment=secret_config.get("environment") or [],
        variables=on_disk["variables"] if on_disk else {},
    )


def original_of(run: Run, fresh: Mapping[str, OnDisk] | None = None) -> Original:
    """Return the original configuration. ``fresh``: configurations that are newer than the run's. Raises OriginalError.

    A membership change reads the hosts before its rollback, so the new cluster keeps the original of the old one.
    """
    extra_peers = run.settings.get("evnode_extra_peers")
    configs = cluster_configs(run, fresh)
    try:
        found = of_cluster(configs, run.sequencer, run.addresses, extra_peers)
    except OriginalError:
        if "rollback" not in run.tags.selected:
            raise
        # A rollback needs only the current settings, which the members' files have too.
        configs = {name: {**on_disk, "original": None} for name, on_disk in configs.items()}
        found = of_cluster(configs, run.sequencer, run.addresses, extra_peers)
        found = found._replace(derived=True) if found else None
    if found:
        return found
    running = running_sequencer(run)
    on_disk = configs_of(run).get(run.sequencer)
    if on_disk and on_disk["provisioned"]:
        return without_generated(running, run.addresses.values(), extra_peers)
    return running


def inventory_inputs(run: Run, name: str) -> Inputs:
    overrides = run.settings.get("evnode_config_overrides", name)
    application_flags = run.settings.get("evnode_application_flags", name)
    extra_peers = run.settings.get("evnode_extra_peers")
    values = [*overrides.items(), (APPLICATION_FLAGS, application_flags), ("p2p.peers", extra_peers)]
    return Inputs(
        overrides=overrides,
        application_flags=application_flags,
        environment=as_texts(run.settings.get("evnode_environment", name)),
        extra_peers=extra_peers,
        vaulted=sorted({key for key, value in values if run.settings.hide(value) != value}),
    )


def inputs_of(run: Run, name: str, original: Original, *, is_invalid: bool = False) -> Inputs:
    """Return the inputs that this run applies: the inventory's, or the last applied ones if those are invalid."""
    inputs = inventory_inputs(run, name)
    checked = run.find_result(Result.NODE_CONFIG_CHECKED)
    configs, on_disk = cluster_configs(run), _config_in_cluster(run, name)
    # A rollback continues if the check itself has failed.
    if is_invalid or (checked and (checked.get("invalid") or checked.get("failed"))):
        # A host that is not a member yet gets the settings of one that is.
        inputs = last_applied(original, configs.get(name) or configs.get(run.sequencer), inputs)
        if not has_changed_support(run, name, on_disk):
            return inputs
    is_wanted = wants_polling(run, name, original, inputs, on_disk)
    return inputs._replace(polls_da=is_wanted and may_poll(run, name, on_disk))


def _config_in_cluster(run: Run, name: str) -> OnDisk | None:
    """Return the configuration of a member, or of a host that has yet to join; None while a single sequencer runs."""
    members, on_disk = cluster_configs(run), configs_of(run).get(name)
    if members and on_disk and on_disk["mode"] == Mode.FOLLOWER:
        return on_disk
    return members.get(name)


def polling_state(run: Run, name: str) -> t.Literal["on", "wanted", "off"]:
    """Return whether a member polls its DA node whatever the request size test shows, or if it passes, or not."""
    original, on_disk = original_of(run), _config_in_cluster(run, name)
    inputs = inputs_of(run, name, original)
    if wants_polling(run, name, original, inputs, on_disk):
        return "on" if has_polled(on_disk) else "wanted"
    return "on" if is_polling(str(desired_settings(run, name).get("da.address"))) else "off"


def desired_settings(run: Run, name: str) -> dict[str, object]:
    """Return the operator's settings for a member, by dotted key, with the ``da.address`` that its node gets."""
    original = original_of(run)
    inputs = inputs_of(run, name, original)
    settings = desired(original, inputs, run.addresses[name]).settings()
    return {**settings, "da.address": with_polling(str(settings["da.address"]))} if inputs.polls_da else settings


def desired_variables(run: Run, name: str) -> dict[str, str]:
    """Return the environment of a member's node. That of a host which has a node may include its own drop-ins."""
    original, on_disk = original_of(run), configs_of(run).get(name)
    own = on_disk["variables"] if on_disk and on_disk["mode"] != Mode.ABSENT else original.variables
    return {**own, **inputs_of(run, name, original).environment}


def yaml_to_validate(run: Run, name: str) -> bytes:
    """Return a member's new settings, without the DA token and without an RPC address to connect to."""
    inputs = inventory_inputs(run, name)
    overrides = {**inputs.overrides, "rpc.address": "", "da.auth_token": ""}
    return desired(original_of(run), inputs._replace(overrides=overrides), run.addresses[name]).yaml


def after_rollback(run: Run, *, is_invalid: bool = False) -> Snapshot:
    """Return the operator's configuration with which a rollback starts the single sequencer."""
    name, original = run.sequencer, original_of(run)
    inputs, on_disk = inputs_of(run, name, original, is_invalid=is_invalid), configs_of(run).get(name)
    if not on_disk or not has_own_unit(on_disk):
        return desired(original, inputs, run.addresses[name])
    foreign = on_disk["foreign_yaml"]
    text = base64.b64decode(foreign["yaml"]) if foreign else single_yaml(original, inputs.overrides)
    return Snapshot(text, single_arguments(original, inputs, on_disk["unit_arguments"]), {})


def rollback_settings(run: Run) -> dict[str, object]:
    """Return the settings of ``after_rollback``, by dotted key."""
    return after_rollback(run).settings()
