# SPDX-License-Identifier: BSD-3-Clause
"""Shows that each measure can fail a row, and that noise cannot."""
import unittest

from rows import all_trials
from verdict import GATEWAY_EXCEPTION, Result, compare, is_failure, median

FAILOVER = Result(final_down_s=0, down_s=3, broken=1, two_owners_s=0)
LASTING_OUTAGE = FAILOVER._replace(final_down_s=4, down_s=10)
ROW = "ipv4/one/plain/owner-both-ip"


class Verdict(unittest.TestCase):
    def test_each_measure_fails_a_row(self):
        for change in {"final_down_s": 1.5}, {"down_s": 5.5}, {"broken": 3}, {"two_owners_s": 4}:
            with self.subTest(change):
                self.assertTrue(is_failure(ROW, FAILOVER._replace(**change), FAILOVER))
                self.assertEqual(compare(FAILOVER, FAILOVER._replace(**change)), "better")

    def test_small_differences_are_alike(self):
        self.assertEqual(compare(Result(1.4, 5.4, 2, 3.9), FAILOVER), "alike")

    def test_outage_outranks_two_owners(self):
        self.assertEqual(compare(LASTING_OUTAGE, FAILOVER._replace(two_owners_s=7)), "worse")

    def test_one_disturbed_run_of_three_does_not_count(self):
        self.assertEqual(median([LASTING_OUTAGE, FAILOVER, FAILOVER]), FAILOVER)

    def test_gateway_exception_excuses_only_an_interruption(self):
        self.assertFalse(is_failure(GATEWAY_EXCEPTION, FAILOVER._replace(down_s=6), FAILOVER))
        self.assertTrue(is_failure(GATEWAY_EXCEPTION, LASTING_OUTAGE, FAILOVER))

    def test_rows_are_unique_and_include_the_exception(self):
        rows = [row for trial in all_trials() for row in trial.rows]
        self.assertEqual(len(rows), len(set(rows)))
        self.assertIn(GATEWAY_EXCEPTION, rows)


if __name__ == "__main__":
    unittest.main()
