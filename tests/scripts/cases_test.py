#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that the tests named in CASES.md, REMEDIES.md, the security pages, and the failure detector's rule table exist,
and that REMEDIES.md covers every alarm. Arguments: the test executables."""
import configparser
import fnmatch
import re
import subprocess
import sys
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
PAGE = TESTS / "CASES.md"
REMEDIES = TESTS / "REMEDIES.md"
SECURITY = (TESTS / "GUARANTEES.md", TESTS.parent / "lib/gossip/node/README.md")
ALARMS = TESTS.parent / "ports/management/alarms/alarms.h"
DETECTOR = TESTS.parent / "lib/gossip/detect/README.md"
SCENARIOS = TESTS.parent / "bench/sim/scenarios"
PROGRAMS = sys.argv[1:]
NAME = re.compile(r"`(\w*)\.([A-Z*]\w*\*?)`")


def tests_of(program):
    """Yields SUITE.TEST for each test, without parameterization prefixes and suffixes."""
    listed = subprocess.run([program, "--gtest_list_tests"], check=True, capture_output=True, text=True).stdout
    suite = None
    for line in listed.splitlines():
        if line.startswith("  "):
            yield f"{suite}.{line.split()[0].split('/')[0]}"
        elif re.match(r"[\w/]+\.", line):
            suite = line.split(".")[0].split("/")[-1]


def declared_tests():
    sources = "".join(path.read_text() for path in TESTS.rglob("*_test.cc"))
    return {".".join(name) for name in re.findall(r"^TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\)", sources, re.M)}


def names_on(page):
    """Yields (line number, SUITE.TEST). A bare `.TEST` uses the previous suite in its row."""
    for number, line in enumerate(page.splitlines(), 1):
        suite = ""
        for named, test in NAME.findall(line):
            suite = named or suite
            yield number, f"{suite}.{test}"


class Cases(unittest.TestCase):
    def test_every_listed_test_exists(self):
        tests = {test for program in PROGRAMS for test in tests_of(program)}
        named = list(names_on(PAGE.read_text()))
        self.assertGreater(len(named), 0)
        missing = [f"CASES.md:{line}: no test {name}" for line, name in named if not fnmatch.filter(tests, name)]
        self.assertEqual(missing, [])

    def test_default_run_selects_existing_tests(self):
        sections, tests = configparser.ConfigParser(), declared_tests()
        sections.read_string((TESTS / "default_run.ini").read_text())
        named = [name for section in sections.values() for name in section.get("only", "").split()]
        self.assertEqual([name for name in named if not fnmatch.filter(tests, name)], [])

    def test_every_alarm_has_its_remedy(self):
        alarms = re.findall(r'^    X\(\w+, "([\w-]+)"', ALARMS.read_text(), re.M)
        rows = re.findall(r"^\| ([\w-]+) \|.*\| `\w+\.\w+` \|$", REMEDIES.read_text(), re.M)
        self.assertGreater(len(alarms), 0)
        self.assertEqual(set(alarms) - set(rows), set())

    def test_remedies_and_security_guarantees_name_existing_tests(self):
        tests = declared_tests()
        security = "".join(page.read_text() for page in SECURITY)
        named = {name for _, name in names_on(REMEDIES.read_text() + security)}
        self.assertEqual({name for name in named if not fnmatch.filter(tests, name)}, set())
        scripts = "".join(path.read_text() for path in TESTS.rglob("*_test.py"))
        self.assertEqual([name for name in re.findall(r"`(test_\w+)`", security) if f"def {name}(" not in scripts], [])

    def test_each_of_our_detector_rules_names_existing_scenarios_or_tests(self):
        scenarios = {str(path.relative_to(SCENARIOS).with_suffix("")) for path in SCENARIOS.rglob("*.scenario")}
        tests = declared_tests()
        known = scenarios | tests | {test.split(".")[0] for test in tests}
        rules = re.findall(r"^\| (.*) \| ours \| (.*) \| .* \|$", DETECTOR.read_text(), re.M)
        self.assertGreater(len(rules), 0)
        for rule, reason in rules:
            with self.subTest(rule):
                named = set(re.findall(r"`([\w./]+)`(?=[^()]*\))", reason))
                self.assertTrue(named, "name a scenario that fails without this rule, or delete the rule")
                self.assertEqual(named - known, set())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
