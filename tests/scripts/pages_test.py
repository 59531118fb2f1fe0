#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests scripts/dev/pages.py, and the tables of the performance page."""
import re
import runpy
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CHECK = ROOT / "scripts/dev/pages.py"


def run_check(task="", more=()):
    """Checks a temporary project and returns the error output, which is empty on success."""
    with tempfile.TemporaryDirectory() as directory:
        (Path(directory) / "docs").mkdir()
        for name, text in (("README.md", ""), ("mkdocs.yml", "nav:\n  - task.md"), ("CHANGELOG.md", ""),
                           ("SECURITY.md", ""), ("docs/task.md", task), *more):
            (Path(directory) / name).write_text(text, encoding="utf-8")
        run = subprocess.run([sys.executable, CHECK, directory], capture_output=True, text=True, check=False)
    assert (run.returncode != 0) == bool(run.stderr), run
    return run.stderr


def generated_tables(page):
    return dict(re.findall(r"(?s)<!-- table (\w+) -->\n\n(.*?)\n\n<!-- end table -->", (ROOT / page).read_text(encoding="utf-8")))


class Pages(unittest.TestCase):
    def test_accepts_links_to_files_headings_and_other_sites(self):
        self.assertEqual(run_check("## Keys, `top`\n[a](#keys-top) [b](../README.md) [c](https://example.org/d)"), "")

    def test_refuses_a_link_to_a_missing_file_or_heading(self):
        for link in ("README.md", "../README.md#keys", "#comment", "../docs/"):
            self.assertIn(f"the link {link} ", run_check(f"```sh\n# comment\n```\n[a]({link})"))

    def test_refuses_a_block_without_a_known_language(self):
        for mark in ("", "bash"):
            self.assertIn("docs/task.md:1: mark the block", run_check(f"```{mark}\ntrue\n```\n"))

    def test_refuses_a_page_that_is_not_in_the_navigation(self):
        self.assertIn("docs/more.md is not in the navigation", run_check(more=[("docs/more.md", "")]))

    def test_go_blocks_are_quoted_from_the_examples(self):
        examples = " ".join(" ".join(path.read_text().split()) for path in ROOT.glob("scripts/examples/go/*/main.go"))
        for page in ("README.md", "docs/go.md"):
            for block in re.findall(r"```go\n(.*?)```", (ROOT / page).read_text(encoding="utf-8"), re.S):
                self.assertTrue(" ".join(block.split()) in examples, f"{page}: no example has this code:\n{block}")

    def test_performance_page_has_excerpts_of_the_complete_results(self):
        generator = runpy.run_path(str(ROOT / "scripts/bench/performance-page"))
        complete, shown = generated_tables("bench/RESULTS.md"), generated_tables("docs/performance.md")
        for name, (source, columns, rows) in generator["EXCERPTS"].items():
            self.assertEqual(shown[name], generator["excerpt"](complete[source], columns, rows))


if __name__ == "__main__":
    unittest.main()
