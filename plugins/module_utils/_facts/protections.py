# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the protections that are not in effect on a cluster member, each with its reason and remedy."""

from __future__ import annotations

import os
import typing as t

from .._member import guard_state
from .._member.store import SENTINEL, Store, is_nested, is_store_directory, list_unlinked, locate, operator_path
from .._records.node import RAFT_STATE, node_record
from .._records.store import Record
from .._system import immutable, systemd, tools
from .._system.as_account import Account, with_account
from .._system.duties import read_failed_duties
from .._system.errors import printable
from .._system.files import read_bytes, read_link
from .._system.nftables import table_name
from .._system.paths import CONFIG_DIR, STATE_DIR, raft_firewall_name
from .._system.playbook import playbook_command
from .._system.process import ProcessError, Runner
from .._system.process import run as _run
from .._system.service_names import DAEMONS, DRAIN, GUARD, WATCH, service_unit
from .._system.trusted_path import TrustedPath, join
from .._types.mode import Mode
from .kernel import can_destroy_sockets

RERUN = f"run {playbook_command('repair')}"


class Problem(t.NamedTuple):
    """Why a protection is not in effect, and what the operator can do about it."""

    reason: str
    remedy: str
    command: str | None = None
    """The playbook that the remedy asks to run."""


STORE_LINK_PROBLEM = Record("store-link-problem.json", Problem)
"""Why the last attempt to install the store link has failed."""
STORE_DIRECTORY_PROBLEM = Record("store-directory-problem.json", Problem)
"""What keeps this host from having a store directory."""


def find_missing(
    unit: str, *, run: Runner = _run, config_dir: TrustedPath = CONFIG_DIR, state_dir: TrustedPath = STATE_DIR
) -> list[dict[str, str | None]]:
    """Return ``protection``, and the fields of its ``Problem``, for each protection that this member lacks."""
    firewall = nft_problem(run) or _raft_rules_problem(unit, config_dir, run)
    problems = {
        "raft-firewall": firewall,
        "raft-accounts": None if firewall else _raft_accounts_problem(unit, run),
        "store-link": _store_link_problem(unit, config_dir, state_dir),
        "backup-jobs": _archive_problem(unit, config_dir, state_dir),
        "dead-connections": _socket_destroy_problem(run),
        "guard": _service_problem(service_unit(GUARD, unit), run),
        "guard-raft-log": _guard_raft_log_problem(unit),
        "guard-margin": _guard_margin_problem(unit),
        "store-flush": _store_flush_problem(unit),
        "watch": _service_problem(service_unit(WATCH, unit), run, may_be_disabled=True),
        "drain": _drain_problem(unit, run),
        "records": _records_problem(unit, config_dir),
        "service-duties": _failed_duties_problem(unit),
    }
    return [{"protection": name, **problem._asdict()} for name, problem in problems.items() if problem]


def _records_problem(unit: str, config_dir: TrustedPath) -> Problem | None:
    """Without these, checks and services would take the member for one without peers, or for a finalized one."""
    directory = join(config_dir, unit)
    for record in (node_record(Mode.RAFT), RAFT_STATE):
        if not record.find(directory):
            return Problem(f"{record.path(directory)} is missing or damaged", RERUN, "repair")
    return None


def nft_problem(run: Runner = _run) -> Problem | None:
    """Return why this host cannot use nftables, or None if it can."""
    try:
        result = run(["nft", "list", "tables"])
    except ProcessError as exc:
        if tools.find("nft"):
            return Problem(exc.message, f"repair nft, then {RERUN}", "repair")
        return Problem("nft is not installed", f"{_install_remedy('nft')}, then {RERUN}", "repair")
    if result.rc != 0:
        error = result.stderr.strip().partition("\n")[0]
        return Problem(
            f"nft cannot list tables ({error})",
            f"boot a kernel with nftables (CONFIG_NF_TABLES), then {RERUN}",
            "repair",
        )
    return None


def raft_table(unit: str) -> str:
    """Return the name of the nftables table that protects a member's Raft port."""
    return table_name("evnode_raft_", unit)


def raft_accounts_table(unit: str) -> str:
    """Return the name of the nftables table that closes the members' Raft ports to a host's other accounts."""
    return f"{raft_table(unit)}_accounts"


def raft_rules_path(unit: str, config_dir: TrustedPath = CONFIG_DIR) -> TrustedPath:
    return join(config_dir, unit, "raft-port.nft")


def _raft_rules_problem(unit: str, config_dir: TrustedPath, run: Runner) -> Problem | None:
    if not os.path.exists(raft_rules_path(unit, config_dir)):
        return Problem(
            "its nftables rules are not installed",
            f"{RERUN} while all members are up, and read its warnings",
            "repair",
        )
    if "reject" not in run(["nft", "list", "table", "inet", raft_table(unit)]).stdout:
        timer = f"{raft_firewall_name(unit)}.timer"
        return Problem(
            "its nftables rules are not loaded", f"check that {timer} is active, which reloads them within 30 s"
        )
    return None


def _raft_accounts_problem(unit: str, run: Runner) -> Problem | None:
    if "reject" in run(["nft", "list", "table", "inet", raft_accounts_table(unit)]).stdout:
        return None
    return Problem("its nftables rules are not loaded", f"{RERUN} and read its warnings", "repair")


def _find_store(unit: str, config_dir: TrustedPath) -> Store | None:
    modes = join(config_dir, unit)
    # In mode single the link always points to the store, so its path is known without the sequencer's profile.
    path = read_link(join(modes, "single", "store"))
    return Store(operator_path(path), modes, Account(os.geteuid(), os.getegid())) if path else None


def _archive_problem(unit: str, config_dir: TrustedPath, state_dir: TrustedPath) -> Problem | None:
    store = _find_store(unit, config_dir)
    if not store or not store.is_linked():
        return None
    if is_nested(store.db_path):
        target = read_link(locate(store.db_path))
        reason = f"{locate(store.db_path)} is a link to {printable(target or '')}"
        return Problem(reason, "add that directory to your backup jobs") if target else None
    if problem := STORE_DIRECTORY_PROBLEM.find(join(state_dir, unit)):
        return problem._replace(reason=f"{store.db_path} is a link, because {problem.reason}")
    # A restart writes only the configuration of the mode raft.
    is_written = os.fsencode(store.own) not in (read_bytes(join(config_dir, unit, Mode.FOLLOWER, "args.env")) or b"")
    playbook = "restart" if is_written else "repair"
    return Problem(
        f"{store.db_path} is a link until the node runs with the current configuration",
        f"add {store.own} to your backup jobs until you have run {playbook_command(playbook)}",
        playbook,
    )


def _find_directory_damage(db_path: TrustedPath) -> str:
    if not immutable.is_set(join(db_path, SENTINEL)):
        return f"{db_path}/{SENTINEL} is not immutable, so unsafe-clean would delete the block store"
    names = list_unlinked(db_path)
    return f"{db_path}/{printable(names[0])} is missing, or is not the link any more" if names else ""


def _store_link_problem(unit: str, config_dir: TrustedPath, state_dir: TrustedPath) -> Problem | None:
    store = _find_store(unit, config_dir)
    if store and is_store_directory(store.db_path):
        directory = os.lstat(store.db_path)
        if reason := with_account(Account(directory.st_uid, directory.st_gid), store.db_path, _find_directory_damage):
            return Problem(reason, RERUN, "repair")
    is_linked = store is not None and store.is_linked()
    if store and is_linked and Mode.RAFT not in store.open_modes():
        return None
    if problem := STORE_LINK_PROBLEM.find(join(state_dir, unit)):
        return problem._replace(command="repair" if RERUN in problem.remedy else None)
    if is_linked:
        return Problem(
            "the node was started with the old path of the block store", f"run {playbook_command('restart')}", "restart"
        )
    return Problem("the link is not installed", RERUN, "repair")


def _socket_destroy_problem(run: Runner) -> Problem | None:
    if not tools.find("ss"):
        return Problem("ss is not installed", _install_remedy("ss"))
    if can_destroy_sockets(run) is False:
        return Problem("ss --kill has no effect", "boot a kernel with CONFIG_INET_DIAG_DESTROY")
    return None


def _service_problem(service: str, run: Runner, *, may_be_disabled: bool = False) -> Problem | None:
    state = systemd.show(service, ["LoadState", "ActiveState", "UnitFileState"], run=run)
    if may_be_disabled and state.get("UnitFileState") in ("disabled", "masked"):
        return None
    # A service that is not installed is an unfinished migration or upgrade, which has a finding of its own.
    if state.get("LoadState") not in ("loaded", "masked") or state.get("ActiveState") == "active":
        return None
    return Problem(
        f"{service} is {state.get('ActiveState')}",
        f"read 'journalctl -u {service}' on the host, and run 'systemctl enable --now {service}'",
    )


def _drain_problem(unit: str, run: Runner) -> Problem | None:
    """The drain service starts and stops with the node, and the operator may have turned it off."""
    service = service_unit(DRAIN, unit)
    state = systemd.show(service, ["LoadState", "ActiveState", "UnitFileState", "Job"], run=run)
    if state.get("LoadState") == "not-found":
        return Problem(f"{service} is not installed", RERUN, "repair")
    is_stopped = state.get("ActiveState") in systemd.STOPPED_STATES and not state.get("Job")
    if not is_stopped or state.get("UnitFileState") in ("disabled", "masked"):
        return None
    node = systemd.show(f"{unit}.service", ["ActiveState", "Job"], run=run)
    if node.get("ActiveState") != "active" or node.get("Job"):
        return None
    return Problem(f"{service} is {state['ActiveState']}", RERUN, "repair")


def _guard_raft_log_problem(unit: str) -> Problem | None:
    status = guard_state.read_status(guard_state.guard_directory(unit))
    if not status or not status.raft_log_error:
        return None
    return Problem(
        status.raft_log_error,
        "install an ev-node version that this collection supports, or upgrade the collection. See "
        "docs/troubleshoot/alerts.md#evnodeguardcannotreadlog",
    )


def _guard_margin_problem(unit: str) -> Problem | None:
    reason = guard_state.find_early_block(guard_state.guard_directory(unit))
    if not reason:
        return None
    return Problem(reason, "return to the previous node binary. See docs/operate/upgrade.md#undo-an-upgrade")


def _store_flush_problem(unit: str) -> Problem | None:
    status = guard_state.read_status(guard_state.guard_directory(unit))
    if not status or not status.flush_error:
        return None
    return Problem(status.flush_error, "check the disk, and that the node's account can read that path")


def _failed_duties_problem(unit: str) -> Problem | None:
    failures = [
        f"the {duty} in {service_unit(kind, unit)} failed with {error}"
        for kind in DAEMONS
        for duty, error in (read_failed_duties(kind, unit) or {}).items()
    ]
    if not failures:
        return None
    return Problem(
        "; ".join(failures), "read that service's journal, and see docs/troubleshoot/alerts.md#evnodeserviceerror"
    )


def _install_remedy(tool: str) -> str:
    return f"run '{tools.install_command([tool], tools.distribution_family())}' on the host"
