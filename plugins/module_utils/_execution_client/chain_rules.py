# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse an execution client's chain file into its rules, and compare the rules of two files.

Spelling does not count: key order, spacing, hexadecimal or decimal numbers, the case of addresses, and defaults.
The results are plain JSON data, and hold digests instead of the file's values.
"""

from __future__ import annotations

import codecs
import hashlib
import json
import re
import time
import typing as t

from .._system.errors import HaError, printable
from .._types.chain_file import ChainRules, Rule, Unit

_EVOLVE = "evolve"
_ACTIVATION_HEIGHT = "ActivationHeight"
# ev-reth's features: the prefix of the activation height, and the settings that take effect at it.
_EVOLVE_FEATURES = {
    "baseFeeRedirect": ("baseFeeSink",),
    "mintPrecompile": ("mintAdmin",),
    "proposerControl": ("proposerControlAdmin", "initialNextProposer"),
    "contractSizeLimit": ("contractSizeLimit",),
    "deployAllowlist": ("deployAllowlist", "deployAllowlistAdmin"),
}
# ev-reth treats a zero here as a missing setting. A zero baseFeeSink is an address like any other.
_ZERO_IS_UNSET = ("mintAdmin", "proposerControlAdmin", "initialNextProposer", "deployAllowlistAdmin")
_WITHOUT_EFFECT = ("terminalTotalDifficultyPassed",)
_HEADER_NUMBERS = (
    "nonce",
    "timestamp",
    "gasLimit",
    "difficulty",
    "mixHash",
    "coinbase",
    "number",
    "parentHash",
    "excessBlobGas",
    "blobGasUsed",
)
_DEFAULT_BASE_FEE = 10**9
_NUMBER = re.compile(r"0[xX][0-9a-fA-F]*|[0-9]{1,80}")
_LAST_DATE = 253402300799  # the end of the year 9999


class ChainFileError(HaError):
    """The content is not a chain file. The message is a clause, such as "it has no config"."""


class RuleChange(t.NamedTuple):
    """``old`` is None for an added rule, and ``new`` for a dropped one."""

    name: str
    old: Rule | None
    new: Rule | None

    @property
    def takes_effect(self) -> Rule:
        """The version of the rule that activates first. From then on, the two files can give different blocks."""
        return min((rule for rule in (self.old, self.new) if rule), key=lambda rule: rule["at"])

    def describe(self) -> str:
        """Return a clause without a subject, such as "adds osakaTime at 2027-01-08 19:00:00 UTC"."""
        if not self.old or not self.new:
            return f"{'adds' if self.new else 'drops'} {self.name} at {describe_activation(self.takes_effect)}"
        if self.old["at"] != self.new["at"]:
            return f"moves {self.name} from {describe_activation(self.old)} to {describe_activation(self.new)}"
        return f"changes the settings of {self.name} at {describe_activation(self.new)}"


class Difference(t.NamedTuple):
    is_block_0_changed: bool
    changes: list[RuleChange]

    @property
    def is_empty(self) -> bool:
        return not self.is_block_0_changed and not self.changes

    @property
    def added(self) -> list[RuleChange]:
        return [change for change in self.changes if not change.old]

    @property
    def dropped_or_changed(self) -> list[RuleChange]:
        return [change for change in self.changes if change.old]

    def describe(self) -> str:
        """Return a clause without a subject that lists all differences."""
        clauses = ["changes block 0"] if self.is_block_0_changed else []
        return ", ".join(clauses + [change.describe() for change in self.changes])


def to_utf8(content: bytes) -> bytes:
    """Return the content without a byte order mark, which the clients refuse. Raises ChainFileError."""
    is_wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        return content.decode("utf-16" if is_wide else "utf-8-sig").encode()
    except UnicodeError:
        raise ChainFileError("it is not a text file") from None


def parse_rules(content: bytes) -> ChainRules:
    """Parse a genesis file of reth or geth, or a light file of ev-reth. Raises ChainFileError."""
    try:
        return _read_document(json.loads(to_utf8(content)))
    except json.JSONDecodeError as error:
        raise ChainFileError(f"it is not valid JSON (line {error.lineno}, column {error.colno})") from None
    except (RecursionError, ValueError):
        raise ChainFileError("it has a value that is too long or too deeply nested") from None


def compare_rules(old: ChainRules, new: ChainRules) -> Difference:
    """Return what ``new`` changes. The initial state is compared only if both files have one."""
    is_state_changed = None not in (old["state"], new["state"]) and old["state"] != new["state"]
    changes = [
        RuleChange(name, old["rules"].get(name), new["rules"].get(name))
        for name in sorted({*old["rules"], *new["rules"]})
        if old["rules"].get(name) != new["rules"].get(name)
    ]
    return Difference(is_state_changed or old["header"] != new["header"], changes)


def digest_rules(rules: ChainRules) -> str:
    """Return a digest that is the same for files with the same rules, and for a file and its light file."""
    return _digest([rules["header"], rules["rules"]])


def is_active(rule: Rule, *, height: int, timestamp: float) -> bool:
    """Whether the rule applies to a block with this height and timestamp."""
    return rule["at"] <= (timestamp if rule["unit"] == "time" else height)


def describe_activation(rule: Rule) -> str:
    if rule["unit"] == "height" or rule["at"] == 0:
        return f"block {rule['at']}"
    if rule["at"] > _LAST_DATE:
        return f"timestamp {rule['at']}"
    return time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(rule["at"]))


def _read_document(document: t.Any) -> ChainRules:
    is_light = isinstance(document, dict) and "genesisHash" in document and "genesis" in document
    genesis = document["genesis"] if is_light else document
    if not isinstance(genesis, dict) or not isinstance(genesis.get("config"), dict):
        raise ChainFileError('it has no "config" object, which the genesis file of an execution client has')
    config = _without_unset(genesis["config"])
    evolve = _without_unset(_require_object(config.pop(_EVOLVE, None), "config.evolve"))
    header = _digest_header(genesis, evolve.pop("initialBaseFeePerGas", _DEFAULT_BASE_FEE))
    return {
        "header": header,
        "state": None if is_light else _digest_state(_require_object(genesis.get("alloc"), "alloc")),
        "rules": {**_read_forks(config), **_read_evolve(evolve)},
    }


def _digest_header(genesis: t.Mapping[str, t.Any], default_base_fee: t.Any) -> str:
    header: dict[str, t.Any] = {name: _require_number(genesis.get(name) or 0, name) for name in _HEADER_NUMBERS}
    base_fee = genesis.get("baseFeePerGas")
    header["baseFeePerGas"] = _require_number(default_base_fee if base_fee is None else base_fee, "baseFeePerGas")
    header["extraData"] = _hex_digits(genesis.get("extraData"))
    return _digest(header)


def _digest_state(alloc: t.Mapping[str, t.Any]) -> str:
    accounts = {}
    for address, value in alloc.items():
        account = _require_object(value, "an account in alloc")
        storage = _require_object(account.get("storage"), "a storage in alloc")
        slots = {_hex_digits(slot).lstrip("0"): _hex_digits(word).lstrip("0") for slot, word in storage.items()}
        accounts[_hex_digits(address)] = [
            _require_number(account.get("balance") or 0, "a balance in alloc"),
            _require_number(account.get("nonce") or 0, "a nonce in alloc"),
            _hex_digits(account.get("code")),
            {slot: word for slot, word in slots.items() if word},
        ]
    return _digest(accounts)


def _read_forks(config: t.Mapping[str, t.Any]) -> dict[str, Rule]:
    """A setting without an activation, such as chainId, applies from block 0."""
    schedules = _require_object(config.get("blobSchedule"), "config.blobSchedule")
    blobs = {f"{fork.lower()}time": schedule for fork, schedule in schedules.items()}
    rules: dict[str, Rule] = {}
    for key, value in config.items():
        name = printable(key, 60)
        if key.endswith(("Time", "Block")):
            unit: Unit = "time" if key.endswith("Time") else "height"
            rules[name] = _make_rule(unit, _require_number(value, f"config.{name}"), blobs.get(key.lower()))
        elif key != "blobSchedule" and key not in _WITHOUT_EFFECT:
            rules[name] = _make_rule("height", 0, value)
    return rules


def _read_evolve(evolve: t.Mapping[str, t.Any]) -> dict[str, Rule]:
    """A feature of a later ev-reth gets the settings that begin with the prefix of its activation height."""
    settings = {key: value for key, value in evolve.items() if key not in _ZERO_IS_UNSET or _to_number(value) != 0}
    if isinstance(settings.get("deployAllowlist"), list):
        settings["deployAllowlist"] = sorted(map(_hex_digits, settings["deployAllowlist"]))
    heights = {
        key.removesuffix(_ACTIVATION_HEIGHT): _require_number(settings.pop(key), f"config.evolve.{printable(key, 60)}")
        for key in list(settings)
        if key.endswith(_ACTIVATION_HEIGHT)
    }
    rules: dict[str, Rule] = {}
    for feature, keys in _EVOLVE_FEATURES.items():
        height = heights.pop(feature, 0)
        values = {key: settings.pop(key) for key in keys if key in settings}
        if values := {key: value for key, value in values.items() if value != []}:
            rules[feature] = _make_rule("height", height, values)
    for feature, height in sorted(heights.items(), reverse=True):
        values = {key: settings.pop(key) for key in list(settings) if feature and key.startswith(feature)}
        rules[feature] = _make_rule("height", height, values or None)
    rules.update((key, _make_rule("height", 0, value)) for key, value in settings.items())
    return {f"{_EVOLVE}.{printable(name, 60)}": rule for name, rule in rules.items()}


def _make_rule(unit: Unit, at: int, settings: t.Any) -> Rule:
    return {"unit": unit, "at": at, "settings": "" if settings is None else _digest(_normalize(settings))[:16]}


def _normalize(value: t.Any) -> t.Any:
    if isinstance(value, dict):
        return {key: _normalize(item) for key, item in value.items() if item is not None}
    if isinstance(value, list):
        return [_normalize(item) for item in value]
    number = _to_number(value)
    return value if number is None else number


def _without_unset(settings: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    return {key: value for key, value in settings.items() if value is not None and value is not False}


def _to_number(value: t.Any) -> int | None:
    if isinstance(value, str) and _NUMBER.fullmatch(value):
        return int(value[2:] or "0", 16) if value[:2].lower() == "0x" else int(value)
    return value if isinstance(value, int) and not isinstance(value, bool) and value >= 0 else None


def _require_number(value: t.Any, name: str) -> int:
    number = _to_number(value)
    if number is None:
        raise ChainFileError(f"{name} is not a whole number of 0 or more")
    return number


def _require_object(value: t.Any, name: str) -> dict[str, t.Any]:
    if value is not None and not isinstance(value, dict):
        raise ChainFileError(f"{name} is not an object")
    return value or {}


def _hex_digits(value: t.Any) -> str:
    return str(value or "").lower().removeprefix("0x")


def _digest(value: t.Any) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()
