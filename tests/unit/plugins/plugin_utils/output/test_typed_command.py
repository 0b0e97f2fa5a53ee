# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Messages name commands in the form that the operator typed."""

from __future__ import annotations

import pytest
from ansible import context

from ansible_collections.evnode.sequencer_ha.plugins.plugin_utils._output.typed_command import localize

OWN = "evnode.sequencer_ha"
MESSAGES = {
    "Run --tags rebuild -e x=1": f"Run ansible-playbook {OWN}.rebuild -i hosts -e x=1",
    "Use --tags clients.": f"Use ansible-playbook {OWN}.migrate -i hosts --tags clients.",
    "run the playbook again without --tags adopt": f"run ansible-playbook {OWN}.migrate -i hosts",
    "Later, --tags rollback returns": f"Later, {OWN}.rollback returns",
    "Run --tags preflight,plan now": "Run --tags preflight,plan now",
}


@pytest.mark.parametrize("tag", ["all", "prepare"])
@pytest.mark.parametrize(("message", "expected"), MESSAGES.items())
def test_an_operator_who_names_playbooks_gets_playbooks(monkeypatch, tag, message, expected):
    monkeypatch.setattr(context, "CLIARGS", {"args": [f"{OWN}.migrate"], "tags": [tag], "inventory": ["hosts"]})
    assert localize(message) == expected
    assert localize(expected) == expected, "the callback sees what a decision has already localized"


@pytest.mark.parametrize(("playbook", "tag"), [("site.yml", "all"), (f"{OWN}.migrate", "status")])
def test_an_operator_who_uses_tags_gets_tags(monkeypatch, playbook, tag):
    monkeypatch.setattr(context, "CLIARGS", {"args": [playbook], "tags": [tag]})
    assert list(map(localize, MESSAGES)) == list(MESSAGES)
