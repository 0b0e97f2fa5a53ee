# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the sequencer's signing key, its passphrase and the JWT secret."""

from __future__ import annotations

from collections.abc import Mapping

from ...module_utils._types.readings import Access, Probed, SignerFile
from .._config.profile import ProfileBuilder
from .._findings.finding import BLOCK, WARN, declare_rule

EV_ABCI = declare_rule(
    "ev-abci",
    BLOCK,
    why="An ev-abci node uses the same key to sign blocks and as its P2P identity. Nodes with the same identity "
    "refuse to connect to each other, so such a chain cannot run as a cluster. The sequencer's other settings are "
    "not checked.",
    evidence="the node's home has `config/priv_validator_key.json` and no `signer.json`.",
    remedy="keep this chain on a single sequencer. The signing key is also the node's P2P identity, so a second node "
    "cannot use it",
)


def check_framework(builder: ProfileBuilder, probed: Probed) -> bool:
    """Return whether this is an ev-abci chain. It has none of the files that the other checks expect."""
    paths = probed.get("paths") or {}
    if not ("cometbft_key" in paths and paths["cometbft_key"]["present"]) or has_signer_file(probed):
        return False
    builder.add_problem(
        EV_ABCI, f"This is an ev-abci chain (it signs with {builder.cometbft_key}), which cannot run as a cluster"
    )
    return True


SIGNER_MISSING = declare_rule(
    "signer-missing",
    BLOCK,
    why="Members get a copy of the signing key, but the file does not exist.",
    evidence="the path that the node uses.",
    message="The signing key {found}",
    remedy="set signer_path in evnode_overrides",
)
SIGNER_NOT_PROPOSER = declare_rule(
    "signer-not-proposer",
    BLOCK,
    why="A member with the wrong key follows without errors, but exits when it becomes the leader.",
    evidence="the key's address, compared with the next proposer of the running chain or with the genesis.",
    remedy="set signer_path in evnode_overrides to the key that signs the chain's blocks",
)
PASSPHRASE_FILE_MISSING = declare_rule(
    "passphrase-file-missing",
    BLOCK,
    why="The node reads the signing key's passphrase only from a file given by a flag.",
    evidence="the command line, and whether the file exists.",
    remedy="set passphrase_file in evnode_overrides",
)
PASSPHRASE_FILE_UNREADABLE = declare_rule(
    "passphrase-file-unreadable",
    BLOCK,
    why="The service account cannot read the passphrase, so the node could not start.",
    evidence="the account's permissions.",
    remedy="make the file readable by the service account",
)
JWT_FILE_MISSING = declare_rule(
    "jwt-file-missing",
    BLOCK,
    why="Without the JWT secret, the node cannot authenticate to its execution client.",
    evidence="the command line, and whether the file exists.",
    remedy="set jwt_file in evnode_overrides",
)
JWT_FILE_UNREADABLE = declare_rule(
    "jwt-file-unreadable",
    BLOCK,
    why="The service account cannot read the JWT secret that the execution client requires.",
    evidence="the account's permissions.",
    remedy="make the file readable by the service account",
)


def has_signer_file(probed: Probed) -> bool:
    signer = probed.get("signer")
    return signer is not None and signer["present"]


def check_signer(builder: ProfileBuilder, signer: SignerFile, proposer: str | None, probed: Probed) -> None:
    kind = builder.value("signer.signer_type")
    if kind != "file" or not builder.knows("signer.signer_path"):
        return
    path = builder.signer_file  # None if it is refused as ``path-outside-home``
    if path and not signer.get("present"):
        builder.add_problem(SIGNER_MISSING, f"{path} does not exist")
    elif path and proposer and signer.get("address") != proposer:
        builder.add_problem(
            SIGNER_NOT_PROPOSER,
            f"The key in {path} has address {signer.get('address')}, but the chain's proposer is {proposer}",
        )
    paths = probed.get("paths") or {}
    for name, content, missing, unreadable in (
        ("passphrase_file", "the signer's passphrase", PASSPHRASE_FILE_MISSING, PASSPHRASE_FILE_UNREADABLE),
        ("jwt_file", "the JWT secret", JWT_FILE_MISSING, JWT_FILE_UNREADABLE),
    ):
        secret_file = paths.get(name)
        if secret_file and not secret_file["present"]:
            builder.add_problem(missing, f"The file with {content} does not exist")
        elif secret_file and not secret_file["readable"]:
            builder.add_problem(
                unreadable,
                f"{builder.raw['account']['user']} cannot read the file with {content}",
            )
    # A follower opens no signer, so it needs no passphrase file.
    if builder.named_path("passphrase_file")[0] is None and builder.is_on("node.aggregator"):
        builder.add_problem(
            PASSPHRASE_FILE_MISSING,
            "The command line has no --evnode.signer.passphrase_file",
        )


SECRET_FILE_OPEN = declare_rule(
    "secret-file-open",
    WARN,
    why="Every account on the host can read the signing key, its passphrase or the JWT secret.",
    evidence="an attempt to open the file as an unprivileged account.",
    remedy="remove access for other users (chmod o=). Members get the file with mode 0600",
)


def check_secret_permissions(builder: ProfileBuilder, paths: Mapping[str, Access]) -> None:
    secrets = {"signer": builder.signer_file, "passphrase_file": builder.passphrase_file, "jwt_file": builder.jwt_file}
    for secret, path in secrets.items():
        if secret in paths and paths[secret]["open"]:
            builder.add_problem(SECRET_FILE_OPEN, f"Every account on the host can read {path}")
