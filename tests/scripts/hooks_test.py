#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests scripts/hooks/commit-msg."""
import subprocess
import tempfile
import unittest
from pathlib import Path

HOOK = Path(__file__).resolve().parent.parent.parent / "scripts" / "hooks" / "commit-msg"


def run_hook(message):
    """Returns the hook's error output, which is empty if it accepts the message."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(message)
        file.flush()
        run = subprocess.run([HOOK, file.name], capture_output=True, text=True, check=False)
    assert (run.returncode != 0) == bool(run.stderr), run
    return run.stderr


class CommitMessage(unittest.TestCase):
    def test_accepts_a_component_and_a_body_after_a_blank_line(self):
        for message in ("lib: reject short frames", "lib, ports: reject short frames\n\nThey hold no record.\n",
                        "# a comment of git's\nlib: reject short frames\n# another\n", "Merge branch 'other'\n"):
            self.assertEqual(run_hook(message), "", message)

    def test_refuses_a_subject_without_component(self):
        for message in ("", "Reject short frames\n", "lib:\n", "lib: \n"):
            self.assertIn("component", run_hook(message), message)

    def test_counts_characters_of_the_subject_and_not_bytes(self):
        self.assertEqual(run_hook("lib: " + "é" * 67), "")
        self.assertIn("73 characters", run_hook("lib: " + "é" * 68))

    def test_refuses_a_body_right_below_the_subject(self):
        self.assertIn("blank", run_hook("lib: reject short frames\nThey hold no record.\n"))


if __name__ == "__main__":
    unittest.main()
