#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests scripts/dev/run_long.py with a fake simulator."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "scripts/dev"))
sys.dont_write_bytecode = True
import long_report  # noqa: E402
import run_long  # noqa: E402

# The fake logs each call and reports latencies, in seconds, that depend on the seed.
PROGRAM = r"""#!/bin/bash
echo "$1 $(basename "$2") $4" >>"$(dirname "$0")/calls"
if [[ $1 == plot ]]; then touch "$4/drawn.svg"; echo "$4/drawn.svg"; exit; fi
case $2 in
*dies*) echo 'no luck' >&2; exit 2 ;;
*stops*) [[ $4 != 2 || -e $(dirname "$0")/again ]] || { touch "$(dirname "$0")/again"; kill -INT $PPID; sleep infinity; } ;;
*breaks*) broken='{"rule": "nothing breaks", "times": 3, "first": "at once"}' ;;
esac
cat <<END
{"ok": false, "seed": $4, "wall_ms": 1000, "resident_mb": 7, "metrics": {"events": 10}, "broken": [$broken],
 "expectations": [
 {"text": "expect dead crashed at 99% p50 within 2s", "ok": false, "measured": 1, "percentile": 50, "wants_much": false,
  "within_ns": 2000000000, "latencies_ns": [${4}000000000, ${4}000000000]},
 {"text": "expect bytes_per_node_1s <= 5KB", "ok": true, "measured": ${4}000, "wants_much": false}]}
END
"""


class RunLong(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)
        self.program = self.directory / "program"
        self.program.write_text(PROGRAM, encoding="utf-8")
        self.program.chmod(0o755)
        (self.directory / "scenarios" / "long").mkdir(parents=True)

    def scenario(self, name, seeds):
        path = self.directory / "scenarios" / f"{name}.scenario"
        path.write_text(f"# What {name} shows.\n# seeds {seeds}\nzone a 10\nzone b 20\nrun 2m\n", encoding="utf-8")

    def run_it(self, *options):
        """Returns (exit code, output)."""
        done = subprocess.run([sys.executable, ROOT / "scripts/dev/run_long.py", "--scenarios", self.directory / "scenarios",
                               "--program", self.program, "--out", self.directory / "out", *options],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, done.stdout

    def calls(self):
        path = self.directory / "calls"
        return path.read_text(encoding="utf-8").splitlines() if path.exists() else []

    def report(self):
        return (self.directory / "out" / "report.md").read_text(encoding="utf-8")

    def test_all_seeds_run_and_latencies_are_pooled(self):
        self.scenario("fine", 3)
        code, output = self.run_it("--jobs", "2")
        self.assertEqual(code, 0, output)
        self.assertEqual(sorted(call for call in self.calls() if call.startswith("run")),
                         [f"run fine.scenario {seed}" for seed in (1, 2, 3)])
        report = self.report()
        self.assertIn("| dead crashed at 99% p50 within 2s | 2.000 s | yes | 3 seeds, 6 latencies |", report)
        self.assertIn("| bytes_per_node_1s <= 5KB | 3.0 KB | yes | 3 seeds |", report)
        self.assertIn("| [fine](#fine) | What fine shows. | yes | 3 | 30 |", report)
        self.assertIn("![drawn.svg](drawn.svg)", report)

    def test_once_runs_only_the_first_seed(self):
        self.scenario("fine", 3)
        self.assertEqual((self.run_it("--once")[0], self.calls()), (0, ["run fine.scenario 1"]))

    def test_large_scenario_is_not_plotted(self):
        self.scenario("fine", 1)
        path = self.directory / "scenarios" / "vast.scenario"
        path.write_text("# Vast.\nnodes 6000\nrun 1h\n", encoding="utf-8")
        self.assertEqual(self.run_it()[0], 0)
        self.assertEqual([call.split()[1] for call in self.calls() if call.startswith("plot")], ["fine.scenario"])

    def test_cached_results_are_reused(self):
        self.scenario("fine", 2)
        self.run_it()
        before = self.calls()
        code, output = self.run_it()
        self.assertEqual((code, self.calls()), (0, before), output)
        self.scenario("fine", 3)  # another scenario by the same name
        self.run_it()
        self.assertEqual(len(self.calls()), len(before) + 4)

    def test_interrupted_run_resumes(self):
        self.scenario("stops", 3)
        code, output = self.run_it()
        self.assertEqual(code, 130, output)
        self.assertIn("the same command continues from here", output)
        code, output = self.run_it()
        self.assertEqual(code, 0, output)
        self.assertEqual(sum(call == "run stops.scenario 1" for call in self.calls()), 1)

    def test_a_percentile_beyond_its_bound_fails(self):
        self.scenario("slow", 5)
        code, output = self.run_it()
        self.assertEqual(code, 1, output)
        self.assertIn("| dead crashed at 99% p50 within 2s | 3.000 s | **no** | 5 seeds, 10 latencies |", self.report())

    def test_invariant_violation_or_simulator_crash_fails_the_run(self):
        self.scenario("breaks", 2)
        self.scenario("dies", 1)
        self.scenario("fine", 1)
        code, output = self.run_it()
        self.assertEqual(code, 1, output)
        self.assertIn("1 scenarios held, 2 did not", output)
        self.assertIn("| nothing breaks | broken 6 times, first with seed 1 at once | **no** | 2 seeds |", self.report())
        self.assertIn("- **did not run**: no luck", self.report())

    def test_only_option_selects_scenarios(self):
        self.scenario("fine", 1)
        self.scenario("slow", 1)
        self.run_it("--only", "slow")
        self.assertEqual({call.split()[1] for call in self.calls()}, {"slow.scenario"})
        code, output = self.run_it("--only", "fast")
        self.assertEqual(code, 1)
        self.assertIn("--only: no scenario fast; there are: fine slow", output)

    def test_scenarios_above_max_nodes_are_left_out(self):
        self.scenario("fine", 1)
        (self.directory / "scenarios" / "vast.scenario").write_text("# Vast.\nzone a 10\nzone b 21\n", encoding="utf-8")
        self.assertEqual((self.run_it("--once", "--max-nodes", "30")[0], self.calls()), (0, ["run fine.scenario 1"]))

    def test_scenario_settings_are_parsed(self):
        self.scenario("fine", 50)
        scenario = run_long.find_scenarios(self.directory / "scenarios", [])[0]
        self.assertEqual((scenario.seeds, scenario.title, scenario.size), (50, "What fine shows.", 3600))

    def test_share_of_the_seeds_must_reach_that_share_of_a_total(self):
        runs = [{"measured": 6, "added": True, "compare": ">=", "value": 20}]
        self.assertEqual([long_report.aggregate(runs, share)[1] for share in (1 / 4, 1 / 2)], [True, False])

    def test_count_at_a_given_time_is_not_shown_as_a_duration(self):
        self.assertEqual(long_report.format_value("expect policies_stale >= 2999 at 90s", 2999), "2,999")

    def test_counts_of_events_are_added_up(self):
        runs = [{"text": "expect chances >= 10", "ok": False, "measured": 6, "added": True, "compare": ">=", "value": 10} for _ in range(2)]
        self.assertEqual(long_report.aggregate(runs), (12, True, None))
        self.assertEqual(long_report.aggregate(runs[:1]), (6, False, None))

    def test_percentile_uses_nearest_rank_method(self):
        self.assertEqual(long_report.percentile([4, 1, 3, 2], 50), 2)
        self.assertEqual(long_report.percentile(list(range(1, 101)), 99), 99)
        self.assertIsNone(long_report.percentile([1, None], 100))
        self.assertIsNone(long_report.percentile([], 50))


if __name__ == "__main__":
    unittest.main()
