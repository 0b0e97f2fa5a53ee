# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Debian image that all hosts share, built by mmdebstrap and cached until its inputs change."""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import os
import shutil
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from lab.errors import LabError
from lab.shell import run

RELEASES = {"11": "bullseye", "12": "bookworm", "13": "trixie"}
"""The Debian releases that hosts can run, and the names of their suites."""
DEFAULT_RELEASE = "13"
FORMAT = "2"

_HERE = Path(__file__).resolve().parent


@dataclass(frozen=True)
class Mirror:
    """An apt source of the lab machine."""

    site: str
    release: str
    origin: str


@dataclass(frozen=True)
class Spec:
    """What an image is built from."""

    release: str = DEFAULT_RELEASE
    extra_packages: tuple[str, ...] = ()

    @property
    def suite(self) -> str:
        return RELEASES[self.release]

    @property
    def packages(self) -> list[str]:
        """The packages that the image contains in addition to Debian's minimal set."""
        return [*(_HERE / "packages.txt").read_text(encoding="utf-8").split(), *self.extra_packages]


def image_id(spec: Spec) -> str:
    """Return twelve hex digits that change whenever the image has to be rebuilt."""
    digest = hashlib.sha256()
    for part in (FORMAT, spec.suite, *spec.packages, (_HERE / "setup.sh").read_text(encoding="utf-8")):
        digest.update(part.encode() + b"\0")
    return digest.hexdigest()[:12]


def parse_targets(text: str) -> list[Mirror]:
    """Parse lines of `site<TAB>release<TAB>component<TAB>origin`, keeping only the main component."""
    mirrors = []
    for line in text.splitlines():
        fields = line.split("\t")
        if len(fields) == 4 and fields[2] == "main" and fields[0].startswith(("http://", "https://", "file:")):
            mirrors.append(Mirror(fields[0].rstrip("/"), fields[1], fields[3]))
    return mirrors


def choose_mirror(mirrors: list[Mirror], suite: str) -> Mirror | None:
    """Return the source to build the image from: one that serves the suite, or else any plain Debian release."""
    for mirror in mirrors:
        if mirror.release == suite:
            return mirror
    for mirror in mirrors:
        if mirror.origin == "Debian" and not mirror.release.endswith(("-security", "-updates", "-backports")):
            return mirror
    return None


def _mirror(suite: str) -> str | None:
    """Return None on a machine without a Debian source, such as Ubuntu. mmdebstrap then uses its default."""
    chosen = os.environ.get("EVNODE_LAB_MIRROR")
    if chosen:
        return chosen
    form = "$(SITE)\t$(RELEASE)\t$(COMPONENT)\t$(ORIGIN)"
    listed = run(["apt-get", "indextargets", "--format", form, "Created-By: Packages"])
    mirror = choose_mirror(parse_targets(listed.stdout), suite)
    return mirror.site if mirror else None


def _environment() -> dict[str, str]:
    """Return a minimal environment that keeps the proxy and certificate settings needed to reach the mirror."""
    kept = {key: value for key, value in os.environ.items() if key.lower().endswith(("_proxy", "ssl_cert_file"))}
    proxy = run(["apt-config", "shell", "PROXY", "Acquire::http::Proxy"]).stdout.strip()
    if proxy.startswith("PROXY='") and "http_proxy" not in kept:
        kept["http_proxy"] = proxy[len("PROXY='") : -1]
    return {**kept, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C", "DEBIAN_FRONTEND": "noninteractive"}


@contextlib.contextmanager
def _locked(cache: Path) -> Iterator[None]:
    cache.mkdir(parents=True, exist_ok=True)
    with (cache / "lock").open("w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def path(cache: Path, spec: Spec) -> Path:
    """Return the cache path of the image for the current inputs, whether or not it exists."""
    return cache / f"image-{image_id(spec)}"


def ensure(cache: Path, spec: Spec) -> Path:
    """Return the image's root directory. If it is not cached, build it first, which takes about a minute."""
    target = path(cache, spec)
    if target.is_dir():
        return target
    with _locked(cache):
        if not target.is_dir():
            _build(cache, target, spec)
    return target


def _build(cache: Path, target: Path, spec: Spec) -> None:
    for left in cache.glob("building-*"):
        shutil.rmtree(left)
    mirror = _mirror(spec.suite)
    print(
        f"building the host image once ({spec.suite} from {mirror or 'the default mirror'}), about a minute", flush=True
    )
    work = Path(tempfile.mkdtemp(prefix="building-", dir=cache))
    root = work / "root"
    try:
        run(
            [
                "mmdebstrap", "--variant=minbase", "--components=main", f"--include={','.join(spec.packages)}",
                "--dpkgopt=force-unsafe-io", spec.suite, str(root), *([mirror] if mirror else []),
            ],
            timeout=1200,
            env=_environment(),
        )  # fmt: skip
        shutil.copy(_HERE / "setup.sh", root / "setup.sh")
        run(["chroot", str(root), "/bin/sh", "/setup.sh"], timeout=120, env=_environment())
        (root / "setup.sh").unlink()
        root.chmod(0o755)
        run(["sync", "-f", str(root)])
        root.rename(target)
    except LabError as error:
        raise LabError(f"the host image could not be built: {error}") from error
    finally:
        shutil.rmtree(work, ignore_errors=True)
