# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A procedure fails its test if its page and the real run differ."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from lab.testkit import manual
from lab.testkit.playbook import Outcome

PAGE = """\
# Title

## Check the chain

1. Ask:

   ```console
   # A comment, not a heading
   status 10.0.0.2 /path/to/file
   ```

   ```text
   Health: healthy. node-1 is producing blocks ... (height 363).
   ```

## Other

```yaml
key: value
```
"""
HEALTHY = "Health: healthy. node-3 is producing blocks as the leader (height 7)."


@pytest.fixture
def follow(tmp_path, monkeypatch):
    """Return a function that opens a section with a controller whose every command has this result."""
    (tmp_path / "page.md").write_text(PAGE)
    (tmp_path / "log").touch()
    monkeypatch.setattr(manual, "CHECKOUT", tmp_path)
    hosts = [SimpleNamespace(name=f"node-{number}", address=f"127.0.0.1{number}") for number in (1, 2)]

    def open_section(anchor, output="", code=0, scripts=None):
        def run_script(_name, script):
            if scripts is not None:
                scripts.append(script)
            return Outcome(code, output, tmp_path / "log", 0, {})

        controller = SimpleNamespace(lab=SimpleNamespace(hosts=hosts), directory=tmp_path, run_script=run_script)
        return manual.Procedure(controller, f"page.md#{anchor}", values={"/path/to/file": "/real"})

    return open_section


def test_commands_run_with_the_addresses_of_the_lab_and_the_values(follow):
    scripts = []
    with follow("check-the-chain", HEALTHY, scripts=scripts) as steps:
        steps.run("status")
    assert scripts == ["# A comment, not a heading\nstatus 127.0.0.12 /real\n"]


@pytest.mark.parametrize(
    ("word", "output", "code", "message"),
    [
        ("status", HEALTHY.replace("healthy", "degraded"), 0, "shows .*Health: healthy"),
        ("status", HEALTHY.replace("height", "block"), 0, "shows .*height 363"),
        ("status", HEALTHY, 2, "rc 2"),
        ("rollback", HEALTHY, 0, "expected a command with 'rollback'"),
    ],
)
def test_another_output_result_or_command_fails(follow, word, output, code, message):
    with pytest.raises(AssertionError, match=message):
        follow("check-the-chain", output, code).run(word)


def test_a_block_that_no_test_uses_fails(follow):
    with pytest.raises(AssertionError, match="key: value"), follow("other"):
        pass


def test_a_renamed_section_fails(follow):
    with pytest.raises(LookupError, match="no code block"):
        follow("gone")
