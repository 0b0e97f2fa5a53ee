# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What scripts, approvals and hosts depend on stays as it is in ``recorded/``.

A result may gain keys, and messages may be reworded. ``RECORD=1`` writes the files anew.
"""

import json
import os
from pathlib import Path

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.member import Member
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._member.unit_text import drop_in_texts, unit_text
from ansible_collections.evnode.sequencer_ha.plugins.module_utils._types.profile import Profile
from ansible_collections.evnode.sequencer_ha.plugins.modules import rtt_info
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.report import report
from tests.unit.plugins.action.test_decide import PROFILE, chain_of, discovered_hosts, run_decision
from tests.unit.plugins.conftest import recorded_node, run_module  # noqa: F401
from tests.unit.plugins.plugin_utils.health.test_health import (
    NO_NFT,
    UNREACHABLE,
    closing,
    cluster,
    member,
    single,
    stopped,
)
from tests.unit.plugins.plugin_utils.output.test_report import HANDOVER, stages
from tests.unit.plugins.typed_facts import complete
from tests.unit.released.test_released import RELEASE, documentation

PROSE = {
    "checked_at", "expected", "failures", "found", "headline", "message", "producing", "remedy", "risk", "run",
    "settings", "shown", "steps", "summary", "text", "trouble", "why",
}  # fmt: skip
HOSTS = discovered_hosts(node_1={**PROFILE, "unit": "chain"}, node_2={}, node_3={})


def flatten(value, path="", *, types_only=False):
    """Yield the path and value of each leaf. Of prose, only the type counts."""
    if isinstance(value, dict) and value:
        for key, inner in value.items():
            if key in PROSE:
                yield f"{path}/{key}", type(inner).__name__
            else:
                yield from flatten(inner, f"{path}/{key}", types_only=types_only)
    elif isinstance(value, list) and any(isinstance(inner, dict) for inner in value):
        yield f"{path}/length", len(value)
        yield from flatten(dict(enumerate(value)), path, types_only=types_only)
    else:
        yield path, type(value).__name__ if types_only else value


def changes(name, value, **options):
    """Return what differs from the record, as (recorded, now) by path."""
    path = Path(__file__).with_name("recorded") / f"{name}.json"
    now = dict(flatten(json.loads(json.dumps(value)), **options))
    if os.environ.get("RECORD"):
        path.write_text(json.dumps(now, indent=1, sort_keys=True) + "\n")
    recorded = json.loads(path.read_text())
    return {key: (old, now.get(key, "missing")) for key, old in recorded.items() if now.get(key, "missing") != old}


def test_status_json():
    chains = {
        "single": single(),
        "healthy": cluster(),
        "unreachable": {**cluster(), "node-3": UNREACHABLE},
        "lagging": {**cluster(), "node-3": member("node-3", height=400, age_s=120, missing_protections=[NO_NFT])},
        "down": {name: stopped(name) for name in cluster()},
    }
    assert changes("status", {name: closing(results)["health"] for name, results in chains.items()}) == {}


def test_report_json():
    results = {name: member(name, peer_id=name) for name in cluster()}
    results["node-3"] = member("node-3", execution={"height": 400}, missing_protections=[NO_NFT])
    decisions = {
        "chain": chain_of(HOSTS)["discovery_chain"],
        "plan": run_decision("plan_run", HOSTS, **chain_of(HOSTS)),
        "cutover": HANDOVER,
        "verify": run_decision(
            "verify_cluster", {name: {"verification_status": result} for name, result in results.items()}
        ),
        "health": closing(results, "all"),
    }
    assert changes("report", report(decisions, stages(), "now")) == {}


def test_plan_fingerprints():
    inventories = {
        "defaults": {},
        "copy": {"evnode_seed": "copy", "evnode_raft_port": 6001, "evnode_intake_ports": [9090]},
        "node": {
            "evnode_config_overrides": {"log.level": "debug", "da.auth_token": "secret"},
            "evnode_environment": {"GOGC": "50"},
            "evnode_application_flags": ["--kv-endpoint=127.0.0.1:1"],
        },
    }
    fingerprints = {}
    for name, settings in inventories.items():
        hosts = {host: {**variables, **settings} for host, variables in HOSTS.items()}
        fingerprints[name] = run_decision("plan_run", hosts, **chain_of(hosts))["fingerprint"]
    assert changes("fingerprints", fingerprints) == {}


def test_units():
    paths = {"binary": "/opt/node", "home": "/srv/n", "db_path": "/srv/n/data", "working_directory": "/"}
    profile = complete(Profile, {"unit": "chain", "user": "svc", "group": "svc", "limit_nofile": "65536", **paths})
    profile["yaml_path"] = "/srv/n/config/evnode.yaml"
    units = {}
    for role in ("sequencer", "joiner"):
        host = Member(profile, {"raft_dir": "/srv/n/raft", "number": 1, "members": []}, "node-1", role=role)
        texts = {"unit": unit_text(host), **drop_in_texts(host)}
        units[role] = {Path(path).name: text.splitlines() for path, text in texts.items()}
    assert changes("units", units) == {}


def test_documented_return_values():
    returned = {
        module: {f"{name} is": spec["type"] for name, spec in documentation(module, "RETURN").items()}
        for module in RELEASE["modules"]
    }
    assert changes("documented_returns", returned) == {}


def test_return_values(request):
    run, node = request.getfixturevalue("run_module"), request.getfixturevalue("recorded_node")("raft")
    port = int(node.address.rpartition(":")[2])
    results = {"rtt_info": run(rtt_info, {"peers": [{"name": "a", "address": "127.0.0.1"}], "count": 1, "port": port})}
    # Whether ping is installed decides which of these are None.
    results["rtt_info"]["rtt"] = [dict.fromkeys(peer) for peer in results["rtt_info"]["rtt"]]
    own = {name: {key: result[key] for key in result.keys() - {"invocation"}} for name, result in results.items()}
    assert changes("returns", own, types_only=True) == {}
