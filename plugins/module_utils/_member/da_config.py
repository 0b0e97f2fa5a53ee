# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the DA settings of a cluster member from its evnode.yaml.

Members have no YAML parser. The collection generates this file in block style, and root owns it, so reading one section
line by line is enough.
"""

from __future__ import annotations

import json
import re

from .._node.da_client import DaSettings
from .._node.egress_proxy import VARIABLES
from .._system import systemd
from .._system.errors import HaError
from .._system.files import read_bytes
from .._system.paths import CONFIG_DIR
from .._system.procfs import read_variable
from .._system.trusted_path import TrustedPath, join

_SECTION = re.compile(r"^da:[ \t]*\n((?:[ #].*\n|\n)*)", re.MULTILINE)
_SETTING = re.compile(r" +([a-z_]+):(?: +(.*))?")
_ITEM = re.compile(r" +- +(.*)")
_KEYS = frozenset({"address", "auth_token", "signing_addresses", "start_height", "submit_options"})


def read_da_settings(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> DaSettings:
    """Return the settings with which the node starts in the mode raft. Raises HaError, without quoting the file."""
    return DaSettings.from_node_settings(_read_section(unit, config_dir))


def has_start_height(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> bool:
    """Return whether the operator has set ``da.start_height``; False if the file cannot be read."""
    try:
        return _read_section(unit, config_dir).get("da.start_height") not in (None, "", "0", [])
    except HaError:
        return False


def _read_section(unit: str, config_dir: TrustedPath) -> dict[str, object]:
    path = join(config_dir, unit, "raft", "evnode.yaml")
    section = _SECTION.search((read_bytes(path) or b"").decode("utf-8", "replace") + "\n")
    if not section:
        raise HaError(f"{path} is missing, or has no section da")
    try:
        return _parse(section[1])
    except ValueError:
        raise HaError(f"the section da of {path} is not in the format that the collection writes") from None


def read_proxy_variables(unit: str) -> dict[str, str | None]:
    """Return those of the running node, nothing if it is stopped. Its account cannot read the environment files."""
    try:
        pid = systemd.read_main_pid(f"{unit}.service")
    except HaError:
        return {}
    return {name: read_variable(pid, name) for name in VARIABLES} if pid else {}


def _parse(section: str) -> dict[str, object]:
    settings: dict[str, object] = {}
    items: list[str] = []
    for line in map(str.rstrip, section.split("\n")):
        if setting := _SETTING.fullmatch(line):
            items = []
            if setting[1] in _KEYS:
                settings[f"da.{setting[1]}"] = _scalar(setting[2]) if setting[2] else items
        elif item := _ITEM.fullmatch(line):
            items.append(_scalar(item[1]))
    return settings


def _scalar(text: str) -> str:
    if text.startswith('"'):
        return str(json.JSONDecoder().raw_decode(text)[0])
    text = text.partition(" #")[0].rstrip()
    if text in ("null", "[]"):
        return ""
    if text[0] in "'[{|>&*!":
        raise ValueError("unsupported YAML syntax")
    return text
