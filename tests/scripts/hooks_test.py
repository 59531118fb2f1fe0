#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""scripts/hooks/commit-msg: which messages it refuses."""
import subprocess
import tempfile
import unittest
from pathlib import Path

HOOK = Path(__file__).resolve().parent.parent.parent / "scripts" / "hooks" / "commit-msg"


def complaint(message):
    """Returns the hook's complaint about a message; empty if it accepts it."""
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
            self.assertEqual(complaint(message), "", message)

    def test_refuses_a_subject_without_component(self):
        for message in ("", "Reject short frames\n", "lib:\n", "lib: \n"):
            self.assertIn("component", complaint(message), message)

    def test_counts_characters_of_the_subject_and_not_bytes(self):
        self.assertEqual(complaint("lib: " + "é" * 67), "")
        self.assertIn("73 characters", complaint("lib: " + "é" * 68))

    def test_refuses_a_body_right_below_the_subject(self):
        self.assertIn("blank", complaint("lib: reject short frames\nThey hold no record.\n"))


if __name__ == "__main__":
    unittest.main()
