# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible sends a module all files of the zipapps that it can pack, although it only follows imports."""

from __future__ import annotations

import base64
import hashlib
import os
import re
import subprocess
import sys
import zipfile
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.packed import pack
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.packed_modules import MODULES
from lab.zipapps import find_entries
from tests.unit.playbook import CHECKOUT

# In a process of its own, because Ansible's importer would also handle the imports of all later tests.
BUILD_PAYLOADS = """
import gc, pathlib, sys
from ansible.executor.module_common import modify_module
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import init_plugin_loader, module_loader
from ansible.template import Templar

gc.disable()
init_plugin_loader([])
for name in sys.argv[1:]:
    full_name = f"evnode.sequencer_ha.{name}"
    built = modify_module(
        module_name=full_name, module_path=module_loader.find_plugin(full_name), module_args={},
        templar=Templar(loader=DataLoader()), task_vars={"ansible_python_interpreter": sys.executable},
    )
    pathlib.Path(name).write_bytes(built[0] if isinstance(built, tuple) else built.b_module_data)
"""
PACK_FROM_PAYLOAD = """
import hashlib, sys
sys.path.insert(0, sys.argv[1])
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._system.packed import pack
print(*(hashlib.sha256(pack(entry)).hexdigest() for entry in sys.argv[2:]))
"""
ZIP_IN_BASE64 = re.compile(rb"UEsDB[A-Za-z0-9+/=]+")


def build_payloads(directory: Path) -> list[Path]:
    """Return the archive that Ansible sends for each module."""
    names = sorted(path.stem for path in (CHECKOUT / "plugins/modules").glob("*.py"))
    settings = {"ANSIBLE_COLLECTIONS_PATH": str(CHECKOUT / "collections"), "ANSIBLE_HOME": str(directory / "home")}
    subprocess.run([sys.executable, "-c", BUILD_PAYLOADS, *names], cwd=directory, env=os.environ | settings, check=True)
    payloads = []
    for name in names:
        if match := ZIP_IN_BASE64.search((directory / name).read_bytes()):  # none if the module is only documentation
            payloads.append(directory / f"{name}.zip")
            payloads[-1].write_bytes(base64.b64decode(match[0]))
    return payloads


def test_every_module_can_pack_its_zipapps_from_its_payload(tmp_path: Path) -> None:
    checksums = {entry: hashlib.sha256(pack(entry)).hexdigest() for entry in MODULES}
    packed_entries: set[str] = set()
    for payload in build_payloads(tmp_path):
        with zipfile.ZipFile(payload) as archive:
            sources = [archive.read(name).decode() for name in archive.namelist() if name.endswith(".py")]
        entries = sorted({entry for source in sources for entry in find_entries(source)})
        if not entries:
            continue
        argv = [sys.executable, "-I", "-S", "-c", PACK_FROM_PAYLOAD, str(payload), *entries]
        done = subprocess.run(argv, capture_output=True, text=True, check=False)
        remedy = f"{payload.stem} cannot pack {entries}: import the entry module under TYPE_CHECKING where it is packed"
        assert done.stdout.split() == [checksums[entry] for entry in entries], f"{remedy}\n{done.stderr}"
        packed_entries.update(entries)
    assert packed_entries == set(MODULES)
