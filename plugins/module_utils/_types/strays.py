# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Node processes that run outside the sequencer's unit, and how a process was started."""

from __future__ import annotations

import typing as t


class Process(t.TypedDict):
    pid: int
    started: int
    uid: int
    user: str
    name: str
    arguments: t.Sequence[str]


class PublishedPort(t.TypedDict):
    """A port of a container on its host. ``changes``: whether the engine chooses another one at each start."""

    container_port: int
    protocol: str
    host_address: str
    host_port: int
    changes: bool


class Mount(t.TypedDict):
    source: str
    destination: str
    volume: str | None
    writable: bool


class Container(t.TypedDict, total=False):
    """A container as its engine describes it. ``unread``: why the engine returned no description."""

    id: str
    engine: str
    engine_user: str
    unread: str
    name: str
    image: str
    main_pid: int
    removed_at_exit: bool
    restart_policy: str
    stop_signal: str
    started_by_unit: str
    compose_project: str
    compose_service: str
    compose_files: t.Sequence[str]
    compose_directory: str
    compose_env_files: t.Sequence[str]
    compose_dependencies: t.Sequence[str]
    network_mode: str
    networks: t.Sequence[str]
    published_ports: t.Sequence[PublishedPort]
    mounts: t.Sequence[Mount]


class Origin(t.TypedDict, total=False):
    """The process of a node, and how it was started; see ``module_utils/_facts/origin.py``."""

    process: Process
    kind: str
    program: str
    working_directory: str
    home: str
    home_on_host: str
    home_mount: Mount
    unit: str
    main_pid: int
    terminal: str
    manager: str
    ancestors: t.Sequence[Process]
    container: Container


class Stray(t.TypedDict):
    """A node process that the unit did not start.

    ``started_by``: the systemd unit or scope that it belongs to. ``aggregator``: whether it produces blocks; None if
    neither its flags nor its configuration file say. ``chain_id``: from the genesis in its home, if there is one.
    ``runs_as``: ``unit`` for the main process of a system unit, ``container``, or ``process`` for any other.
    ``may_sign``: whether its account, named in ``user``, can read the unit's signer. ``origin``: how it
    was started, for the first few that may produce blocks.
    """

    pid: int
    program: str
    started_by: str
    home: str | None
    chain_id: str | None
    aggregator: bool | None
    runs_as: str
    user: str
    may_sign: bool
    origin: Origin | None


class StrayReport(t.TypedDict):
    """The node processes outside of a member's unit, and the chain that the member belongs to."""

    strays: t.Sequence[Stray] | None
    chain_id: str | None
