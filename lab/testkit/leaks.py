# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search for leaked secrets in processes, logs, and the disks of the hosts and the controller."""

from __future__ import annotations

import base64
import contextlib
import json
import os
import subprocess
import threading
from collections import Counter
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from lab import machine
from lab.errors import LabError
from lab.settings import Host, Settings
from lab.testkit import disk

# A shorter match could be a coincidence.
_MIN_LENGTH = 12
# A process that has not called exec(2) for _STABLE_ROUNDS rarely does so later, so it is sampled less often.
_STABLE_ROUNDS, _STABLE_INTERVAL = 20, 10


def forms(secret: bytes) -> dict[str, bytes]:
    """Return the encodings of a secret: plain, hex, and as part of a longer Base64 text."""
    found = {"plain": secret, "hex": secret.hex().encode()}
    for shift in range(3):
        # The first and last characters depend on the neighbouring bytes. The rest depends only on the secret.
        text = base64.b64encode(b"\0" * shift + secret)
        start = 0 if shift == 0 else 4
        whole = (shift + len(secret)) // 3 * 4
        found[f"base64+{shift}"] = text[start:whole]
    return {name: form for name, form in found.items() if len(form) >= _MIN_LENGTH}


class SecretScanner:
    """Searches for named secrets in all their encodings."""

    def __init__(self, secrets: Mapping[str, bytes]) -> None:
        self.patterns = {
            f"{name} ({encoding})": form for name, secret in secrets.items() for encoding, form in forms(secret).items()
        }
        self.max_length = max(map(len, self.patterns.values()))

    def in_bytes(self, data: bytes) -> set[str]:
        """Return the names of the secrets in `data`."""
        return {name for name, form in self.patterns.items() if form in data}

    def in_file(self, path: Path) -> set[str]:
        """Return the names of the secrets in a file. A file that no longer exists has none."""
        found: set[str] = set()
        with contextlib.suppress(FileNotFoundError):
            for chunk in disk.read_chunks(path, overlap=self.max_length - 1):
                found |= self.in_bytes(chunk)
        return found

    def in_directory(self, directory: Path) -> dict[str, set[str]]:
        """Return the secrets in each file below a directory, by relative path."""
        found = {}
        for parent, _subdirectories, files in os.walk(directory):
            for name in files:
                path = Path(parent) / name
                if path.is_symlink() or not path.is_file():
                    continue
                seen = self.in_file(path)
                if seen:
                    found[str(path.relative_to(directory))] = seen
        return found


def secrets_of(lab: Settings) -> dict[str, bytes]:
    """Read the chain's secrets from the first host: passphrase, encrypted key and its salt, and plain key."""
    host, layout = lab.hosts[0], lab.layout
    root = machine.root(host)
    found = {"passphrase": (root / layout.passphrase_file.lstrip("/")).read_bytes().strip()}
    signer = json.loads((root / layout.home.lstrip("/") / "config" / "signer.json").read_text(encoding="utf-8"))
    for field, value in signer.items():
        if "pub" not in field and isinstance(value, str) and len(value) >= _MIN_LENGTH:
            found[f"signer.json {field}"] = value.encode()
    export = [layout.binary, "keys", "export", "--home", layout.home]
    export += [f"--evnode.signer.passphrase_file={layout.passphrase_file}"]
    done = machine.execute(host, ["runuser", "--user", layout.user, "--", *export], check=False)
    words = [word for word in (done.stdout + done.stderr).split() if len(word) >= 64 and _is_hex(word)]
    if done.returncode != 0 or not words:
        raise LabError(f"{host.name}: the key could not be exported to look for it (exit code {done.returncode})")
    # Keep only the seed. A node may append the public key to it.
    found["private key"] = bytes.fromhex(words[-1])[:32]
    return found


def _is_hex(word: str) -> bool:
    try:
        bytes.fromhex(word)
    except ValueError:
        return False
    return True


def journal(host: Host) -> bytes:
    """Export all fields of the host's journal.

    The journal files cannot be searched, since entries may be compressed.
    """
    argv = machine.enter_argv(host, ["journalctl", "--output=export", "--all", "--no-pager"])
    return subprocess.run(argv, capture_output=True, timeout=120, check=True).stdout


class _Process(NamedTuple):
    """The command line of a process at the last sample, and for how many rounds it has been unchanged."""

    command: bytes
    rounds: int


class Sampler:
    """Repeatedly scans every process of the lab machine, and some directories, for secrets.

    The hosts' processes are also processes of the lab machine, so one sample covers the controller and all hosts.
    """

    def __init__(self, scanner: SecretScanner, directories: Iterable[Path] = (), interval: float = 0.05) -> None:
        self._scanner, self._directories, self._interval = scanner, list(directories), interval
        self.found: Counter[tuple[str, str]] = Counter()
        self.rounds = 0
        self._processes: set[tuple[str, str]] = set()
        self._known: dict[str, _Process] = {}
        self._files: dict[str, int] = {}
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._loop, name="sampler", daemon=True)

    @property
    def processes(self) -> int:
        """The number of distinct processes that were scanned."""
        return len(self._processes)

    def __enter__(self) -> Sampler:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.join(timeout=10)

    def _loop(self) -> None:
        while not self._stop.is_set():
            self._sample()
            self.rounds += 1
            self._stop.wait(self._interval)

    def _sample(self) -> None:
        before, self._known = self._known, {}
        for pid in os.listdir("/proc"):
            if not pid.isdigit():
                continue
            known = before.get(pid)
            if known is not None and known.rounds > _STABLE_ROUNDS and self.rounds % _STABLE_INTERVAL:
                self._known[pid] = known
                continue
            with contextlib.suppress(OSError):
                command = Path(f"/proc/{pid}/cmdline").read_bytes()
                # exec(2) sets both, so the environment is unchanged if the command line is.
                if known is not None and known.command == command:
                    self._known[pid] = _Process(command, known.rounds + 1)
                    continue
                self._known[pid] = _Process(command, 0)
                environment = Path(f"/proc/{pid}/environ").read_bytes()
                self._processes.add((pid, command[:80].decode(errors="replace")))
                for name in self._scanner.in_bytes(command):
                    self.found[("command line", name)] += 1
                for name in self._scanner.in_bytes(environment):
                    self.found[("environment", name)] += 1
        for directory in self._directories:
            for parent, _subdirectories, files in os.walk(directory):
                for name in files:
                    self._scan_file(Path(parent) / name)

    def _scan_file(self, path: Path) -> None:
        with contextlib.suppress(OSError):
            found = path.lstat()
            # Scan only new and modified files, so that a long log is not read in every round.
            if self._files.get(str(path)) == found.st_mtime_ns or not path.is_file():
                return
            self._files[str(path)] = found.st_mtime_ns
            for name in self._scanner.in_file(path):
                self.found[(f"file {path}", name)] += 1
