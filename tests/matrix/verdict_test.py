# SPDX-License-Identifier: BSD-3-Clause
"""Shows that each measure can fail a row, and that noise cannot."""
import unittest
from types import SimpleNamespace

from rows import all_trials
from verdict import LONG_WATCH_S, WATCH_S, Result, compare, may_recur, median, summarize

FAILOVER = Result(final_down_s=0, late_interruptions=0, down_s=3, broken=1, two_owners_s=0)
LASTING_OUTAGE = FAILOVER._replace(final_down_s=4, down_s=10)


def watch(seconds, is_down):
    return [SimpleNamespace(at=tick / 10, seconds=0.1, server=None if is_down(tick / 10) else "n1", broke_connection=False, has_two_owners=False)
            for tick in range(10 * seconds)]


class Verdict(unittest.TestCase):
    def test_each_measure_fails_a_row(self):
        for change in {"final_down_s": 1.5}, {"late_interruptions": 2}, {"down_s": 5.5}, {"broken": 3}, {"two_owners_s": 4}:
            with self.subTest(change):
                self.assertEqual(compare(FAILOVER._replace(**change), FAILOVER), "worse")
                self.assertEqual(compare(FAILOVER, FAILOVER._replace(**change)), "better")

    def test_small_differences_are_alike(self):
        self.assertEqual(compare(Result(1.4, 1, 5.4, 2, 3.9), FAILOVER), "alike")

    def test_outage_outranks_two_owners(self):
        self.assertEqual(compare(LASTING_OUTAGE, FAILOVER._replace(two_owners_s=7)), "worse")

    def test_one_disturbed_run_of_three_does_not_count(self):
        self.assertEqual(median([LASTING_OUTAGE, FAILOVER, FAILOVER]), FAILOVER)

    def test_short_recurring_interruptions_fail_a_row_in_every_phase(self):
        for phase in range(40):
            def is_down(at, phase=phase):
                return (round(at * 10) + phase) % 40 == 0

            self.assertTrue(may_recur(watch(WATCH_S, is_down)))
            self.assertEqual(compare(summarize(watch(LONG_WATCH_S, is_down), True), FAILOVER), "worse")

    def test_failover_and_lasting_outage_need_no_longer_watch(self):
        self.assertFalse(may_recur(watch(WATCH_S, lambda at: 1 < at < 5)))
        self.assertFalse(may_recur(watch(WATCH_S, lambda at: at > 5)))

    def test_rows_are_unique(self):
        rows = [row for trial in all_trials() for row in trial.rows]
        self.assertEqual(len(rows), len(set(rows)))


if __name__ == "__main__":
    unittest.main()
