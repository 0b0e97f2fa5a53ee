# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of the services that stay on a member. A service's unit, zipapp and directories all have its name."""

from __future__ import annotations

import hashlib

from .trusted_path import TrustedPath, join

WATCH, GUARD, DA_MONITOR, GONE_PEERS = "watch", "guard", "da", "gone"
REPAIR, UNWIND, CLIENT_TEST = "repair", "unwind", "client-test"
PROXY, PROXY_RULES = "proxy", "intercept"
DRAIN = "drain"
DAEMONS = (WATCH, GUARD, DA_MONITOR)
"""The services that keep running, and report a version."""


def service_name(kind: str, unit: str) -> str:
    """Return the name, without a suffix, of the service of this kind for the node's ``unit``."""
    return f"evnode-{kind}-{unit}"


def service_unit(kind: str, unit: str) -> str:
    return f"{service_name(kind, unit)}.service"


def runtime_directory(kind: str, unit: str) -> TrustedPath:
    """Return the service's ``RuntimeDirectory=``, which belongs to the node's account."""
    return join(TrustedPath("/run"), service_name(kind, unit))


def watch_user(unit: str) -> str:
    """Return the account of the watch service.

    The service's own name may be too long, and is taken by its dynamic user until this account exists.
    """
    return service_name(WATCH, hashlib.sha256(unit.encode()).hexdigest()[:8])


def forward_prefix(unit: str) -> str:
    """Return how the units begin that forward the containers' connections after an adoption. Their port follows."""
    return f"evnode-containers-{unit}-"
