# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

import os
import typing as t

import pytest

from ansible_collections.evnode.sequencer_ha.plugins.module_utils._records.store import Record, RecordError, texts


class Example(t.NamedTuple):
    name: str
    port: int | None = None
    peers: t.Sequence[str] = ()
    seconds: float = 0.0


class Typed(t.TypedDict):
    name: str
    heights: t.Mapping[str, int] | None


EXAMPLE = Record("inner/example.json", Example, remedy="Remove it")


def test_a_record_is_written_once_privately_and_not_in_check_mode(tmp_path):
    directory, value, path = str(tmp_path), Example("a", 1, ["b"], 2), tmp_path / "inner/example.json"
    assert EXAMPLE.read(directory) is None and EXAMPLE.remove(directory) == []
    assert EXAMPLE.write(directory, value, check=True) == [f"write {path}"] and not os.listdir(tmp_path)
    assert EXAMPLE.write(directory, value) == [f"write {path}"] and EXAMPLE.write(directory, value) == []
    assert (path.stat().st_mode & 0o777, path.parent.stat().st_mode & 0o777) == (0o600, 0o700)
    assert EXAMPLE.remove(directory, check=True) == [f"remove {path}"] and EXAMPLE.read(directory) == value
    assert EXAMPLE.remove(directory) and not path.exists()


def test_unknown_keys_are_ignored_and_missing_ones_have_their_defaults(tmp_path):
    (tmp_path / "r").write_text('{"name": "a", "heights": null, "later": 1}')
    assert Record("r", Example).read(str(tmp_path)) == Example("a")
    assert Record("r", Typed).read(str(tmp_path)) == {"name": "a", "heights": None}


@pytest.mark.parametrize(
    ("kind", "content"),
    [
        *((Example, content) for content in ("", "null", '["name"]', '{"port": 1}', '{"name": "secret"', "\udcff")),
        (Example, '{"name": "secret", "port": "1"}'),
        (Example, '{"name": "secret", "peers": "a"}'),
        (Typed, '{"name": "secret"}'),
        (Typed, '{"name": "secret", "heights": []}'),
        (texts, '{"secret": 1}'),
        (texts, "[1]"),
        (dict, "7"),
    ],
)
def test_damage_is_one_error_with_a_remedy_and_without_the_content(tmp_path, kind, content):
    (tmp_path / "r").write_bytes(os.fsencode(content))
    record = Record("r", kind, remedy="Remove it")
    with pytest.raises(RecordError) as error:
        record.read(str(tmp_path))
    assert str(error.value) == f"{tmp_path}/r is damaged. Remove it" and error.value.__cause__ is None
    assert record.find(str(tmp_path)) is None


def test_a_file_that_cannot_be_used_is_the_same_error(tmp_path):
    (tmp_path / "inner/example.json").mkdir(parents=True)
    with pytest.raises(RecordError, match="not a regular file"):
        EXAMPLE.read(str(tmp_path))
    with pytest.raises(RecordError, match="cannot be written"):
        EXAMPLE.write(str(tmp_path), Example("a"))
