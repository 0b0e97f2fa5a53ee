# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the secrets that a unit gives to its process, which may repeat them in its log."""

from __future__ import annotations

import contextlib
import re

from . import unit_file
from .as_account import with_rights_for
from .errors import HaError
from .files import read_bytes
from .masking import is_secret
from .process import Runner
from .service_account import with_groups
from .unit_properties import show

_PROPERTIES = ("Environment", "EnvironmentFiles", "ExecStart", "User", "Group", "SupplementaryGroups")
_FILE = re.compile(r"^(/.*) \(ignore_errors=\w+\)$", re.MULTILINE)


def read_unit_secrets(unit: str, run: Runner) -> list[str]:
    """Return the values of a unit's secret flags, and of all its variables: a name does not reveal what it holds."""
    try:
        properties = show(unit, _PROPERTIES, run=run)
    except HaError:
        return []
    variables = [word.partition("=")[::2] for word in unit_file.split_variable(properties.get("Environment", ""))]
    account = with_groups(properties.get("User"), properties.get("Group"), properties, may_be_missing=True)
    for path in _FILE.findall(properties.get("EnvironmentFiles", "")):
        # The repair unit cannot switch accounts. It logs only to the journal, which has the unit's output anyway.
        with contextlib.suppress(HaError, PermissionError):
            content = with_rights_for(path, account, read_bytes) or b""
            variables += unit_file.parse_environment_file(content.decode("utf-8", "replace")).items()
    secrets = _secret_flag_values(properties.get("ExecStart", "").split())
    for name, value in variables:
        if name != unit_file.ARGUMENTS_VARIABLE:
            secrets.append(value)
        secrets += _secret_flag_values(unit_file.split_variable(value))
    return secrets


def _secret_flag_values(words: list[str]) -> list[str]:
    values = []
    for word, following in zip(words, [*words[1:], ""]):
        name, equals, value = word.partition("=")
        if name.startswith("--") and is_secret(name[2:]):
            values.append(value if equals else following)
    return values
