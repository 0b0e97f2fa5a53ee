# Copyright (c) 2026, the evnode.sequencer_ha authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lay out a plan for a terminal of 100 columns."""

from __future__ import annotations

import re
from collections.abc import Sequence

from .._findings.typed_command import is_job
from .._findings.typed_command import wrap as wrap_to_width

WIDTH = 88  # the stdout callback indents messages by 10 columns
_LABEL_WIDTH = 15
_STEP_NUMBER = re.compile(r"\d+\. ")


def wrap(text: str, first_indent: str = "", indent: str = "") -> list[str]:
    return wrap_to_width(text, WIDTH, first_indent, indent)


def wrap_sentences(sentences: Sequence[str]) -> list[str]:
    """Return the sentences on one line if they fit, else each on lines of its own."""
    line = " ".join(sentences)
    return [line] if len(line) <= WIDTH else [part for sentence in sentences for part in wrap(sentence)]


def format_plan(
    headline: Sequence[str], rows: Sequence[Sequence[str]], steps: Sequence[str], notes: Sequence[str]
) -> list[str]:
    """Return the lines of a plan. ``rows``: label and value of each row of the table."""
    table = [
        line for label, value in rows for line in wrap(value, f"  {label:<{_LABEL_WIDTH}}", " " * (_LABEL_WIDTH + 2))
    ]
    step_lines = []
    for step in steps:
        number = _STEP_NUMBER.match(step)
        step_lines += wrap(step, "  ", " " * (2 + (number.end() if number else 2)))
    note_lines = [line for note in notes for line in wrap(note, "", "  ")]
    sections = filter(None, [table, step_lines, note_lines])
    return [*wrap_sentences(headline), *(line for section in sections for line in ["", *section])]


def format_next_command(command: str, fingerprint: str | None, *, has_extra_vars: bool) -> list[str]:
    """Return the lines that end a plan. Fingerprint and command are never wrapped, because they are copied."""
    lines = [""]
    if is_job():
        lines += [f"Fingerprint: evnode_approved_plan={fingerprint}"] if fingerprint else []
        return [*lines, f"To apply the plan, approve it in {command}."]
    if fingerprint:
        lines += [
            "To refuse any plan other than this one, pass this variable with -e:",
            f"  evnode_approved_plan={fingerprint}",
            "To preview every file change, add --check --diff.",
        ]
    same_variables = " (add the -e options of this run)" if has_extra_vars else ""
    return [*lines, f"To apply the plan, run{same_variables}:", f"  {command}"]
