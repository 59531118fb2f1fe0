#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Model-checks the tables (tests/model): they keep their promise, and break it if any rule is removed.

usage: table_model_test.py TABLE_MODEL (Quick | Long)

Each search lists the candidates, keys, writes, ticks, and backlog size, and then the flags.
"""
import subprocess
import sys
import unittest

MODEL = sys.argv.pop(1)

# The violation of each broken variant, and a search that finds it.
VARIANTS = {
    "no_tick": ("diverged", "2 1 2 1 0"),
    "history_clock": ("lost", "2 2 2 1 0 skew"),
    "no_wait": ("lost", "2 1 1 1 0"),
    "whole_history": ("stuck", "3 1 2 1 0 forget"),
    "loose_replay": ("diverged", "2 1 2 1 2"),
    "early_range": ("diverged", "3 2 2 1 1"),
    "early_erase": ("lost", "2 2 1 2 0"),
    "ahead": ("returned", "2 2 3 2 1"),
    "no_mark": ("diverged", "2 2 1 1 0"),
    "early_position": ("diverged", "2 2 1 1 0"),
    "no_origin": ("needless", "2 2 1 1 0"),
    "no_skip": ("stuck", "2 2 1 1 0"),
    "new_version": ("lost", "3 1 2 1 0"),
    "accept_covered": ("returned", "2 1 2 1 0"),
    "symmetric": ("removed", "2 1 2 1 0"),
    "end_history": ("lost", "2 2 2 2 0"),
    "early_history": ("lost", "2 2 1 1 0"),
    "position_first": ("returned", "3 1 2 2 2"),
    "drop_oldest": ("stuck", "3 1 2 1 0 forget"),
    "no_note": ("returned", "2 2 2 1 0"),
    "keep_history": ("lost", "2 2 1 3 0 evict"),
    "keep_run": ("lost", "2 2 1 3 0 evict"),
    "keep_sending": ("lost", "4 3 14 24 4 walks=2000 delay audit evict"),
}


def run_model(arguments):
    return subprocess.run([MODEL, *arguments.split()], text=True, stdout=subprocess.PIPE, check=False).stdout


class Searches(unittest.TestCase):
    def assert_verdict(self, verdict, search):
        output = run_model(search)
        self.assertTrue(output.startswith(verdict + " "), f"table-model {search}: expected '{verdict}', but got:\n{output}")
        return output

    def assert_all_hold(self, *searches):
        for search in searches:
            with self.subTest(search):
                output = self.assert_verdict("holds", search)
                print(f"{search}: {output}", end="", flush=True)
                self.assertGreater(int(output.split()[2]), 100000, "the search is too small to mean much")


class Quick(Searches):
    def test_promise_holds_in_every_state(self):
        self.assert_all_hold("2 2 2 2 1 delay", "2 2 3 2 0 forget", "2 2 2 2 0 quota skew", "2 2 2 3 1 audit evict", "3 2 2 2 1")

    def test_promise_holds_in_random_walks(self):
        self.assert_all_hold("4 3 14 24 4 walks=2000 delay audit evict", "4 3 14 24 4 walks=2000 delay audit forget quota skew")

    def test_removing_any_rule_breaks_promise(self):
        self.assertCountEqual(run_model("--variants").split(), VARIANTS)
        for variant, (violation, search) in VARIANTS.items():
            with self.subTest(variant):
                self.assert_verdict("holds", search)
                self.assert_verdict(violation, f"{search} {variant}")

    def test_deleted_value_can_return_if_its_source_did_not_cover_it(self):
        self.assert_verdict("returned", "2 2 3 2 0 strict")


class Long(Searches):
    def test_promise_holds_in_every_state(self):
        self.assert_all_hold("2 1 3 2 1 delay", "2 2 4 2 0", "2 2 3 2 0 quota skew", "2 2 2 2 1 delay audit", "2 2 3 2 1 forget",
                             "3 1 2 2 3", "3 1 2 1 3 forget", "3 2 3 2 0", "3 2 2 2 2 audit", "3 2 2 2 0 forget quota audit")

    def test_promise_holds_in_random_walks(self):
        self.assert_all_hold("3 2 8 24 4 walks=200000 delay audit evict", "4 3 14 24 4 walks=100000 delay audit",
                             "4 3 14 24 4 walks=100000 delay audit forget skew", "3 3 14 24 2 walks=100000 audit forget quota skew")


if __name__ == "__main__":
    unittest.main()
