# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Compose projects around an adopted sequencer: what a host reports, and what the controller asks of it."""

from __future__ import annotations

import typing as t

from .strays import Container

Services = t.Mapping[str, t.Mapping[str, object]]
"""Keys of a Compose file, by service."""


class Project(t.TypedDict):
    """How Compose reads a project. ``path``: the file that it reads after ``files``, which may not exist yet.

    ``login_uid``: the account through which Ansible has become root, and which may therefore own these files.
    """

    name: str
    directory: str
    files: t.Sequence[str]
    path: str
    env_files: t.Sequence[str]
    login_uid: int


class ProjectState(t.TypedDict):
    """``block``: the YAML that the collection has appended to the project's last file, or an empty string.

    ``problem``: why the project must not be changed. ``outdated``: the running services that Compose would recreate
    even without a change. ``containers``: the running ones by service.
    """

    project: Project
    block: str
    problem: str | None
    outdated: t.Sequence[str]
    containers: t.Mapping[str, Container]


class Step(t.TypedDict):
    """The change of one project. An empty ``block`` removes the collection's lines from its files.

    ``secrets``: the names of the variables to set in its .env file. ``recreated``: containers by service.
    """

    project: Project
    block: str
    secrets: t.Sequence[str]
    recreated: t.Mapping[str, str]


class Connection(t.TypedDict):
    """An address that a container has to reach. ``is_peer``: whether a node or client in it stays connected."""

    container: str
    address: str
    port: int
    is_peer: bool


class Sequencer(t.TypedDict):
    """``container`` is empty for a node on the host. ``rpc_address`` is valid in the node's own network."""

    container: str
    rpc_address: str
    interval_s: float


class Request(t.TypedDict):
    """``sequencer``: a node that has to produce blocks after each step. ``peers``: the members that full nodes get."""

    steps: t.Sequence[Step]
    connections: t.Sequence[Connection]
    sequencer: Sequencer | None
    peers: t.Sequence[str] | None


class ComposeFacts(t.TypedDict):
    """``projects``: by name. ``undo``: the steps that restore all changed projects.

    ``sequencer`` and ``peers``: from the last request that had them.
    ``is_unfinished``: whether the host is still applying the request of an earlier run.
    """

    projects: t.Mapping[str, ProjectState]
    undo: t.Sequence[Step]
    sequencer: Sequencer | None
    peers: t.Sequence[str]
    is_unfinished: bool
