# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's configuration on disk, and a request to write it."""

from __future__ import annotations

import typing as t


class ModeTexts(t.TypedDict):
    """The text of a mode's args.env, and its evnode.yaml in Base64."""

    arguments: str
    yaml: str


class ForeignYaml(t.TypedDict):
    """A file in place of the link to the mode's evnode.yaml, in Base64."""

    path: str
    yaml: str


class OnDisk(t.TypedDict):
    """A member's configuration on disk. It contains secrets.

    ``process`` identifies the node's current start. ``original`` and ``applied`` are the texts of the two records.
    ``unit_arguments``: the command line in the operator's unit files, None if there is none or it cannot be parsed.
    ``added_arguments``: those added by hand to the collection's unit files. ``argument_variables``: the variables that
    the operator's command line uses. ``environment``: the unit's ``Environment=``. ``variables``: those and the ones
    from its environment files.
    """

    unit: str
    mode: str
    cluster: int
    provisioned: bool
    process: str
    restart: str
    has_newer_files: bool
    original: str | None
    applied: str | None
    raft: ModeTexts | None
    single: ModeTexts | None
    foreign_yaml: ForeignYaml | None
    unit_arguments: t.Sequence[str] | None
    added_arguments: t.Sequence[str]
    argument_variables: t.Sequence[str]
    environment: t.Sequence[str]
    variables: t.Mapping[str, str]
    setting_types: t.Mapping[str, str] | None


class _FileRequired(t.TypedDict):
    path: str
    content: str
    owner: str
    group: str
    mode: str
    parents_mode: str


class File(_FileRequired, total=False):
    """A file in the format of the module secret_files."""

    keep_time: bool


class WriteRequest(t.TypedDict):
    """``based_on``: the configuration from which the ``files`` were built, if the host has to confirm it first."""

    files: t.Sequence[File]
    based_on: OnDisk | None
