# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator does to restore a chain after the loss of all members."""

from __future__ import annotations

import dataclasses
import json
import re
import shutil
from collections.abc import Callable
from pathlib import Path

from lab import chain, execution, fleet, full_node, machine
from lab.settings import Host, Settings
from lab.testkit import archive, history
from lab.testkit.playbook import Controller, Outcome

BACKUP = "/root/backup"
WITHOUT_SECRETS = ("-e", "evnode_backup_secrets=false")
ENCRYPTED = ("-e", "evnode_backup_secrets=encrypted")


def save_secrets(lab: Settings, directory: Path) -> None:
    """Copy the secrets that a backup lacks from node-1 to a new directory."""
    files = {"signer.json": f"{lab.layout.home}/config/signer.json", "passphrase": lab.layout.passphrase_file}
    if execution.is_enabled():
        files["jwt"] = "/etc/ethereum/jwt.hex"
    directory.mkdir()
    for name, path in files.items():
        (directory / name).write_text(machine.execute(lab.hosts[0], ["cat", path]).stdout, encoding="utf-8")


def use_vault_password(controller: Controller) -> None:
    """Give all later runs of a controller a Vault password."""
    path = controller.directory / "vault-password"
    path.write_text("a Vault password\n", encoding="utf-8")
    controller.environment["ANSIBLE_VAULT_PASSWORD_FILE"] = str(path)


def download_backup(lab: Settings, outcome: Outcome, tar: Path) -> int:
    """Verify and fetch the backup that a run has written, and return its height."""
    name, path = re.findall(r"to (node-\d):(/\S+\d)\.", outcome.text)[0]
    script = f"cd {path}; sha256sum --check --quiet SHA256SUMS; test ! -e secrets"
    machine.execute(lab.host(name), ["sh", "-ec", script], timeout=600)
    archive.pack(lab.host(name), tar, "-C", path, ".")
    return int(path.rpartition("-")[2])


def upload_backup(host: Host, tar: Path, directory: str = BACKUP) -> None:
    machine.execute(host, ["mkdir", "-m", "700", directory])
    archive.unpack(host, tar, directory)


def destroy_members(lab: Settings) -> None:
    """Replace all members with blank hosts."""
    fleet.run_on_each(lab.hosts, machine.power_cut)
    for host in lab.hosts:
        fleet.replace(lab, host)
    if execution.is_enabled():
        execution.up(lab)


@dataclasses.dataclass
class Recovery:
    """The operator's side of a restore onto node-1."""

    lab: Settings
    controller: Controller
    witness: Host
    settings: dict[str, object]

    def arguments(self, **settings: object) -> list[str]:
        return ["--tags", "restore", "-e", json.dumps({**self.settings, **settings})]

    def run(self, name: str, *options: str, **settings: object) -> Outcome:
        return self.controller.run(name, *self.arguments(**settings), *options)

    def confirmation(self) -> dict[str, object]:
        return {"evnode_restore_height": self.height(), "evnode_restore_old_hosts_destroyed": True}

    def height(self) -> int:
        return history.height(self.lab, self.witness) or 0

    def restore(self, note: Callable[[str], None], **settings: object) -> None:
        """Restore in two runs, and check that node-1 continues after the full node's last block."""
        lab, first = self.lab, self.lab.hosts[0]
        waiting = self.run("unconfirmed", **settings)
        last = self.height()
        assert waiting.code != 0 and f"-e evnode_restore_height={last} " in waiting.text, waiting.errors()
        assert history.mode(lab, first) == "follower" and not history.produced(lab, first)
        public = history.blocks(lab, self.witness, 1, last)
        confirmed = {**settings, **self.confirmation()}
        restored = self.run("confirmed", **confirmed)
        assert restored.code == 0, restored.errors()
        assert history.produced(lab, first)[0] == last + 1
        history.wait_for_height(lab, last + history.PROGRESS_BLOCKS, [first, self.witness])
        assert history.blocks(lab, first, 1, last) == public
        again = self.run("again", **confirmed)
        assert (again.code, again.count("changed")) == (0, 0), again.errors()
        note(f"restore: synced to {last} in {waiting.seconds:.0f} s, confirmed in {restored.seconds:.0f} s")

    def migrate(self, number: int, note: Callable[[str], None]) -> None:
        """Migrate the restored sequencer to the chain's cluster `number`, and check that the full node agrees."""
        lab, first, last = self.lab, self.lab.hosts[0], self.height()
        public = history.blocks(lab, self.witness, 1, last)
        migrated = self.controller.run(
            "migrate", "-e", json.dumps({"evnode_extra_peers": self.settings["evnode_extra_peers"]})
        )
        assert migrated.code == 0, migrated.errors()
        for host in lab.hosts:
            machine.execute(host, ["test", "-s", f"{lab.layout.home}/raft-{number}/raft-log.db"])
        top, nodes = (history.height(lab, first) or 0) + 3, [*lab.hosts, self.witness]
        history.wait_for_height(lab, top, nodes)
        assert history.blocks(lab, self.witness, 1, last) == public
        assert history.disagreements(lab, 1, top, nodes) == []
        assert history.find_double_signing(lab) == []
        note(f"cluster {number}: migrated in {migrated.seconds:.0f} s; all nodes agree on blocks 1 to {top}")


def prepare_recovery(controller: Controller, witness: Host, secrets: Path | None, **extra_settings: object) -> Recovery:
    """Start a full node on `witness`, from which a restore can get the blocks after the backup."""
    lab, layout = controller.lab, controller.lab.layout
    full_node.start(lab, witness, controller)
    path = machine.root(witness) / layout.home.lstrip("/") / "config/evnode.yaml"
    rpc = {"rpc.address": f"0.0.0.0:{layout.ports['rpc']}"}
    path.write_text(chain.edit_yaml(path.read_text(encoding="utf-8"), rpc), encoding="utf-8")
    machine.execute(witness, ["systemctl", "restart", layout.unit])
    chain.wait_for_blocks(lab, witness, above=1)
    peer_id = chain.node(lab, witness).call("/evnode.v1.P2PService/GetNetInfo", {})["netInfo"]["id"]
    # The members may have been upgraded.
    binary = shutil.copy(machine.root(lab.hosts[0]) / layout.binary.lstrip("/"), controller.directory / "node-binary")
    settings: dict[str, object] = {
        "evnode_restore_from": BACKUP,
        "evnode_restore_sha256": "none",
        "evnode_program": str(binary),
        "evnode_restore_secrets": str(secrets or ""),
        "evnode_restore_full_nodes": [f"{witness.address}:{layout.ports['rpc']}"],
        "evnode_extra_peers": [f"/ip4/{witness.address}/tcp/{layout.ports['p2p']}/p2p/{peer_id}"],
        **extra_settings,
    }
    return Recovery(lab, controller, witness, settings)
