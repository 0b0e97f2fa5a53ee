# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster of in-memory hosts, on which member_config and the decisions run in the same order as in the roles."""

from __future__ import annotations

import base64
import dataclasses
import itertools
import json
import types
import typing as t

from ansible_collections.evnode.sequencer_ha.plugins.action import member_config
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._action.decisions import DECISIONS
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._config.snapshot import Snapshot
from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._run.run import Run
from tests.unit.plugins.typed_facts import complete_variables

YAML = b"""\
# tuned by hand
node:
  block_time: 1s
da:
  address: http://da:7980 # the shared node
  namespace: lab
  auth_token: token-old
  max_submit_attempts: 30
log:
  level: info
p2p:
  peers: /ip4/10.0.0.9/tcp/7676/p2p/FULL
rpc:
  address: 10.0.0.1:7331
"""
ARGUMENTS = [
    "start", "--home", "/srv/n", "--evnode.node.aggregator=true", "--evnode.signer.passphrase_file=/etc/pass",
    "--evnode.da.mempool_ttl=5", "--kv-endpoint", "10.0.0.1:9090",
]  # fmt: skip
PROFILE = {
    "unit": "chain", "home": "/srv/n", "db_path": "/srv/n/data", "yaml_path": "/srv/n/config/evnode.yaml",
    "user": "chain", "group": "chain", "passphrase_file": "/etc/pass", "round_trip_ms": 60.0,
    "binary_sha256": "ab",
    "signer": {"type": "file", "path": "/srv/n/config/signer.json"},
}  # fmt: skip
TYPES = {
    "da.data_namespace": "string", "rpc.address": "string", "p2p.listen_address": "string", "raft.raft_dir": "string",
    "da.address": "string", "da.auth_token": "string", "da.max_submit_attempts": "int", "da.mempool_ttl": "uint",
    "log.level": "string", "log.format": "string", "node.block_time": "duration", "raft.trailing_logs": "uint",
    "pruning.pruning_mode": "string", "pruning.pruning_keep_recent": "uint",
    "raft.heartbeat_timeout": "duration", "node.catchup_timeout": "duration", "p2p.peers": "string",
}  # fmt: skip
CONFIG, STATE = "/etc/evnode-ha/chain", "/var/lib/evnode-ha/chain"
RECORD = f"{STATE}/original-config.json"
_CLOCK = itertools.count(1)


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


@dataclasses.dataclass
class Host:
    """A host. ``running`` is the configuration that its node was started with."""

    number: int
    mode: str = "absent"
    provisioned: bool = True
    cluster: int = 0
    files: dict[str, bytes] = dataclasses.field(default_factory=dict)
    times: dict[str, int] = dataclasses.field(default_factory=dict)
    started: int = 0
    calls: int = 0
    running: Snapshot = dataclasses.field(default_factory=lambda: Snapshot(b"", [], {}))
    own_yaml: bytes = b""
    foreign_yaml: bytes | None = None
    unit_arguments: list[str] | None = None
    variables: dict[str, str] = dataclasses.field(default_factory=dict)
    peer_id: str = dataclasses.field(default_factory=lambda: f"P{next(_CLOCK)}")

    def write(self, path: str, content: bytes, *, keep_time: bool = False) -> bool:
        changed = self.files.get(path) != content
        if changed and not (keep_time and path in self.files):
            self.times[path] = next(_CLOCK)
        self.files[path] = content
        return changed

    def texts(self, mode: str) -> t.Any:
        arguments, yaml = (self.files.get(f"{CONFIG}/{mode}/{name}") for name in ("args.env", "evnode.yaml"))
        return None if arguments is None else {"arguments": arguments.decode(), "yaml": encoded(yaml or b"")}

    def snapshot(self, mode: str) -> Snapshot:
        return Snapshot.from_texts(self.texts(mode))

    def start(self, mode: str) -> None:
        self.mode, self.started, self.running = mode, next(_CLOCK), self.snapshot(mode)

    @property
    def restart(self) -> str:
        paths = [f"{CONFIG}/raft/{name}" for name in ("args.env", "evnode.yaml")] if self.mode == "raft" else []
        return next((f"{path} changed since the node started" for path in paths if self.times[path] > self.started), "")

    def read_config(self) -> dict[str, t.Any]:
        original, applied = (self.files.get(f"{STATE}/{name}-config.json") for name in ("original", "applied"))
        return {
            "unit": "chain",
            "mode": self.mode,
            "cluster": self.cluster,
            "provisioned": self.provisioned,
            "process": str(self.started),
            "restart": self.restart,
            "has_newer_files": bool(self.restart),
            "original": original and original.decode(),
            "applied": applied and applied.decode(),
            "raft": self.texts("raft"),
            "single": self.texts("single"),
            "foreign_yaml": self.foreign_yaml and {"path": PROFILE["yaml_path"], "yaml": encoded(self.foreign_yaml)},
            "unit_arguments": self.unit_arguments,
            "added_arguments": [],
            "argument_variables": [],
            "environment": [],
            "variables": self.variables,
            "setting_types": TYPES,
        }

    def secret_config(self) -> dict[str, t.Any]:
        if self.mode == "unmanaged":
            files = Snapshot(self.own_yaml, self.unit_arguments or [], {})
        else:
            files = self.snapshot("single" if self.texts("single") else self.mode)
        return {"base": encoded(files.yaml), "arguments": encoded(json.dumps(files.arguments).encode())}

    def call(self, module_name: str, module_args: dict[str, t.Any], task_vars: object) -> dict[str, t.Any]:
        assert (module_name, module_args["state"]) == ("evnode.sequencer_ha.member_files", "configured")
        self.calls += 1
        request = json.loads(base64.b64decode(module_args["files"])) if "files" in module_args else None
        if not request or request["based_on"] not in (None, self.read_config()):
            return {"config": self.read_config()}
        files = []
        for file in request["files"]:
            changed = self.write(file["path"], base64.b64decode(file["content"]), keep_time=file.get("keep_time"))
            files.append({"path": file["path"], "changed": changed})
        return {"files": files}


class Cluster:
    """m1 begins as the single sequencer, with the operator's own unit."""

    def __init__(self, arguments: t.Sequence[str] = ARGUMENTS) -> None:
        self.hosts = {f"m{number}": Host(number) for number in (1, 2, 3)}
        self.hosts["m1"] = Host(1, "unmanaged", provisioned=False, own_yaml=YAML, unit_arguments=list(arguments))
        self.sequencer = "m1"
        self.settings: dict[str, dict[str, t.Any]] = {name: {} for name in self.hosts}
        self.registered: dict[str, dict[str, t.Any]] = {}
        self.shared: dict[str, t.Any] = {}
        self.can_poll_da = False
        self.tags: list[str] = []

    def set(self, **settings: t.Any) -> None:
        """Set variables in group_vars."""
        for variables in self.settings.values():
            variables.update(settings)

    def read(self, state: str = "cluster") -> None:
        """Begin a run."""
        self.registered = {
            name: {"discovery_self": {"config": host.read_config()}} for name, host in self.hosts.items()
        }
        self.registered[self.sequencer]["discovery_self"]["material"] = self.hosts[self.sequencer].secret_config()
        profile = {**PROFILE, "provisioned": self.hosts[self.sequencer].provisioned, "can_poll_da": self.can_poll_da}
        self.shared = {"discovery_chain": {"state": state, "sequencer": profile}, "ansible_run_tags": self.tags}

    def variables(self) -> dict[str, t.Any]:
        hostvars = {
            name: {"ansible_host": f"10.0.0.{host.number}", **self.settings[name], **self.registered[name]}
            for name, host in self.hosts.items()
        }
        groups = {"evnode_members": list(self.hosts), "evnode_sequencer": [self.sequencer]}
        return complete_variables({"hostvars": hostvars, "groups": groups, **self.shared})

    def inventory(self, *, strict: bool = True) -> Run:
        return Run(self.variables(), values={"strict": strict})

    def decide(self, about: str, *, strict: bool = True) -> str:
        """Make a decision, and return the lines that the run prints."""
        decision: t.Any = DECISIONS[about].function(self.inventory(strict=strict))
        if about != "report_restarts":
            self.shared["node_config_checked"] = decision
        return "\n".join(decision["lines"])

    def plan(self) -> str:
        self.read()
        return self.decide("check_config")

    def write(self, name: str, stage: str, modes: list[str], *, diff: bool = False) -> dict[str, t.Any]:
        members = [
            {"name": key, "node_id": key, "address": f"10.0.0.{host.number}", "sequencer": key == self.sequencer}
            for key, host in self.hosts.items()
        ]
        arguments = {
            "cluster": {"members": members, "port": 5001, "raft_dir": "/srv/n/raft"},
            "peer_ids": {key: host.peer_id for key, host in self.hosts.items()},
            "round_trip_ms": 0.4,
            "stage": stage,
            "modes": modes,
            "after_restart": True,
        }
        context = types.SimpleNamespace(no_log=False, check_mode=False)
        task = types.SimpleNamespace(
            args=arguments, no_log=False, diff=diff, check_mode=False, async_val=0, action="x", delegate_to=None
        )
        connection = types.SimpleNamespace(_play_context=context, _shell=types.SimpleNamespace(tmpdir="unused"))
        action: t.Any = member_config.ActionModule(task, connection, context, None, None, None)
        action._execute_module, action._is_pipelining_enabled = self.hosts[name].call, lambda _style: True
        result: dict[str, t.Any] = action.run(task_vars={**self.variables(), "inventory_hostname": name})
        self.registered[name]["node_config_written"] = result
        return result

    def stage(self) -> None:
        for name in self.hosts:
            self.write(
                name, "first", ["single", "follower", "raft"] if name == self.sequencer else ["follower", "raft"]
            )

    def cut_over(self) -> None:
        number = max(host.cluster for host in self.hosts.values()) + 1
        for name, host in self.hosts.items():
            host.cluster, host.provisioned = number, host.provisioned or name != self.sequencer
            host.start("raft")
        self.finalize()

    def migrate(self) -> Cluster:
        self.read("single")
        self.stage()
        self.cut_over()
        return self

    def finalize(self, *, restarts_leader: bool = False) -> None:
        for name, host in self.hosts.items():
            self.write(name, "final", ["raft"])
            if host.restart and (restarts_leader or name != self.sequencer):
                host.start("raft")

    def apply(self, *, restarts_leader: bool = False, strict: bool = True) -> str:
        """Run the playbook without tags, or the rolling restart. The sequencer's host leads."""
        self.read()
        before = self.decide("check_config", strict=strict)
        self.finalize(restarts_leader=restarts_leader)
        for name, host in self.hosts.items():
            self.registered[name]["discovery_self"] = {"config": host.read_config()}
        return f"{before}\n{self.decide('report_restarts')}".strip()

    def lose(self, name: str) -> None:
        self.hosts[name] = Host(self.hosts[name].number)
        if name == self.sequencer:
            self.sequencer = next(other for other in self.hosts if other != name)

    def replace(self, name: str) -> str:
        self.lose(name)
        self.read("replace")
        shown = self.decide("check_config")
        self.write(name, "final", ["follower", "raft"])
        self.hosts[name].cluster = self.hosts[self.sequencer].cluster
        self.hosts[name].start("raft")
        self.finalize()
        return shown

    def rollback(self, state: str = "cluster") -> str:
        self.read(state)
        shown = self.decide("check_rollback_config")
        for name in self.hosts:
            self.write(name, "final", ["single", "follower"] if name == self.sequencer else ["follower"])
        for name, host in self.hosts.items():
            host.start("single" if name == self.sequencer else "follower")
            host.files = {path: content for path, content in host.files.items() if not path.startswith(STATE)}
            if host.mode == "single" and not host.provisioned:
                host.mode, host.own_yaml = "unmanaged", host.running.yaml
        return shown

    def change_members(self) -> str:
        """Roll back and migrate in one run."""
        shown = self.rollback("regroup")
        self.shared["discovery_chain"]["state"] = "single"
        self.stage()
        assert self.hosts[self.sequencer].snapshot("single") == self.hosts[self.sequencer].running
        self.cut_over()
        return shown

    def running(self, key: str) -> list[str | None]:
        return [host.running.values().get(key) for host in self.hosts.values()]
