# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The paths that a migration would take from a generated command line, and then use as root."""

from __future__ import annotations

import posixpath
from collections.abc import Mapping, Sequence

from ...module_utils._node import flags
from .effective import effective


def node_paths(arguments: Sequence[str], file_settings: Mapping[str, object], directory: str) -> dict[str, str]:
    """Return the absolute paths by their names in ``evnode_overrides``. ``directory`` is the working directory."""
    line = flags.parse(arguments)
    settings = effective(line.flags, file_settings)
    has_key_file = settings["signer.signer_type"].value == "file"
    signer_path = str(settings["signer.signer_path"].value or "").removesuffix("/signer.json")
    paths = {
        "home": line.home,
        "db_path": posixpath.join(line.home or "", str(settings["db_path"].value or "")),
        "signer_path": signer_path if has_key_file else None,
        "passphrase_file": line.flags.get(flags.PASSPHRASE_FLAG),
        "jwt_file": flags.application_value(line.application, flags.JWT_FLAGS),
    }
    return {
        name: posixpath.normpath(posixpath.join(directory, path)) for name, path in paths.items() if path is not None
    }
