#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""scripts/dev/pages.py: which pages it refuses."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CHECK = Path(__file__).resolve().parents[2] / "scripts/dev/pages.py"


def complaint(task="", more=()):
    """What the check says about a project with these two pages; empty if it accepts them."""
    with tempfile.TemporaryDirectory() as folder:
        (Path(folder) / "docs").mkdir()
        for name, text in (("README.md", ""), ("mkdocs.yml", "nav:\n  - task.md"), ("CHANGELOG.md", ""), ("docs/task.md", task), *more):
            (Path(folder) / name).write_text(text, encoding="utf-8")
        run = subprocess.run([sys.executable, CHECK, folder], capture_output=True, text=True, check=False)
    assert (run.returncode != 0) == bool(run.stderr), run
    return run.stderr


class Pages(unittest.TestCase):
    def test_counts_characters_of_a_line_and_not_bytes(self):
        self.assertEqual(complaint("é" * 120), "")
        self.assertIn("121 characters", complaint("é" * 121))

    def test_accepts_links_to_files_headings_and_other_sites(self):
        self.assertEqual(complaint("## Keys, `top`\n[a](#keys-top) [b](../README.md) [c](https://example.org/d)"), "")

    def test_refuses_a_link_to_a_missing_file_or_heading(self):
        for link in ("README.md", "../README.md#keys", "#comment", "../docs/"):
            self.assertIn(f"the link {link} ", complaint(f"```sh\n# comment\n```\n[a]({link})"))

    def test_refuses_a_block_without_a_known_mark(self):
        for mark in ("", "bash"):
            self.assertIn("docs/task.md:1: mark the block", complaint(f"```{mark}\ntrue\n```\n"))

    def test_refuses_a_page_that_is_not_in_the_navigation(self):
        self.assertIn("docs/more.md is not in the navigation", complaint(more=[("docs/more.md", "")]))


if __name__ == "__main__":
    unittest.main()
