# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turn the result of probing a member's DA node into a check result. Preflight, status and rollback share this."""

from __future__ import annotations

from ...module_utils._node import da_client
from ...module_utils._types.da import DaAccess
from .._findings.finding import BLOCK, OK, WARN, Finding, declare_rule
from .._findings.typed_command import typed_command

MANUAL = "docs/operate/data-availability.md"
IN_INVENTORY = "in this member's evnode_config_overrides"

DA_ACCESS = declare_rule(
    "da-access", OK, why="The member's DA node accepts its token for submissions, and the account has funds."
)
DA_TOKEN_REJECTED = declare_rule(
    "da-token-rejected",
    BLOCK,
    WARN,
    why="Only the leader submits blocks to the DA layer, so a wrong token would go unnoticed until a failover. Each "
    "Celestia node accepts only its own tokens.",
    evidence="a read call from each member, with its `da.address` and `da.auth_token`.",
    remedy="create a token on that DA node (celestia light auth write), and set it as da.auth_token in this member's "
    "evnode_config_overrides",
)
DA_READ_ONLY = declare_rule(
    "da-read-only",
    BLOCK,
    WARN,
    why="A token without write permission lets a member read the DA layer, but not publish.",
    evidence="a `blob.Submit` call without blobs, which publishes nothing.",
    remedy="create a token with write permission (celestia light auth write), and set it as da.auth_token in this "
    "member's evnode_config_overrides",
)
DA_UNFUNDED = declare_rule(
    "da-unfunded",
    BLOCK,
    WARN,
    why="Every submission costs a fee.",
    evidence="the balance of the DA node's account, or of those in `da.signing_addresses` or `da.submit_options`. "
    f"The minimum is {da_client.MIN_BALANCE_UTIA} utia.",
    remedy="transfer funds to that account. No restart is needed",
)
DA_CANNOT_SUBMIT = declare_rule(
    "da-cannot-submit",
    BLOCK,
    WARN,
    why="Either ev-node does not accept the form of `da.address`, or the Celestia node has no connection to a "
    "consensus node.",
    evidence="`da.address`, and the DA node's response.",
    remedy="correct da.address, or start the Celestia node with --core.ip",
)
DA_UNCHECKED = declare_rule(
    "da-unchecked",
    WARN,
    why="Token and funds can only be tested at a Celestia node that answers JSON-RPC over HTTP.",
    evidence="the responses to `state.AccountAddress`, `blob.Submit` and `state.Balance`.",
    remedy=f"after the migration, let each member lead once with {typed_command('lead', evnode_leader='MEMBER')} and "
    "check that it publishes blocks",
)

_CONSEQUENCE = "As the leader, this member would not publish blocks"


def access_problem(
    member: str,
    access: DaAccess | None,
    severity: str,
    *,
    consequence: str = _CONSEQUENCE,
    where: str = IN_INVENTORY,
    command: str | None = None,
) -> Finding | None:
    """Return why a member could not publish; None if it could, or if that is unknown.

    ``where`` says where the operator has to correct a setting.
    ``command``: the action that ``where`` asks to run.
    """
    if access is None:
        return None
    node, reason = f"DA node at {access['node']}", access["reason"]
    new_token = f"on that DA node (celestia light auth write), and set it as da.auth_token {where}"
    rejects = "rejects da.auth_token" if access.get("has_token") else "needs a token, but da.auth_token is not set"
    token_remedy = f"create a token {new_token}"
    if access.get("sends_polling_user"):
        token_remedy += (
            ". If this address has worked without one, it rejects the user name that selects DA polling: set "
            "evnode_da_polling: false instead"
        )
    problems = {
        da_client.UNREACHABLE: (
            DA_UNREACHABLE,
            f"This host cannot reach the {node} ({reason})",
            f"check that DA node and the network, or correct da.address {where}",
        ),
        da_client.TOKEN_REJECTED: (
            DA_TOKEN_REJECTED,
            f"The {node} {rejects} ({reason})",
            token_remedy,
        ),
        da_client.READ_ONLY: (
            DA_READ_ONLY,
            f"da.auth_token has no write permission on the {node}",
            f"create a token with write permission {new_token}",
        ),
        da_client.UNFUNDED: (DA_UNFUNDED, f"The account that pays at the {node} is out of funds: {reason}", ""),
        da_client.CANNOT_SUBMIT: (
            DA_CANNOT_SUBMIT,
            f"The {node} cannot submit blobs: {reason}" if access["node"] else f"ev-node cannot connect: {reason}",
            "start the Celestia node with --core.ip" if access["node"] else f"correct da.address {where}",
        ),
    }
    if access["result"] not in problems:
        return None
    issue, message, remedy = problems[access["result"]]
    expected = "a DA node that accepts this member's submissions"
    finding = issue(member, expected, reason, remedy, severity=severity, message=f"{message}. {consequence}")
    if issue is DA_UNFUNDED or (issue is DA_CANNOT_SUBMIT and access["node"]):
        return finding  # no setting of the member has to change
    return finding._replace(command=command)


def unchecked(member: str, reason: str) -> Finding:
    message = f"It was not checked whether this member could publish to the DA layer: {reason}"
    return DA_UNCHECKED(member, "a Celestia node", reason, message=message)


DA_UNREACHABLE = declare_rule(
    "da-unreachable",
    BLOCK,
    WARN,
    why="Any member can become the leader, and the leader publishes to the DA layer. This is an error if the "
    "sequencer can reach the DA node. It is a warning if the sequencer cannot either, for example because of a proxy "
    "or because the DA node is down.",
    evidence="a TCP connection from each member to `da.address`, taken from `evnode_config_overrides` or from the "
    "sequencer.",
    remedy="allow the connection, run a DA node on this host, or set a different da.address in "
    "evnode_config_overrides. Any member can become the leader and then needs the DA node",
)
