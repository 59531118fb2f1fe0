# SPDX-License-Identifier: BSD-3-Clause
"""Selects the tests and GoogleTest cases for `scripts/test` and `scripts/test PATTERN`."""
import configparser
import fnmatch
import re
from pathlib import Path

CASE = re.compile(r"^TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\)", re.M)


def suites_of(test):
    return {suite.split(":")[-1] for suite in test["suite"]}


def read_filters(path):
    """Returns the GoogleTest filter of each test that has a section in a file such as tests/default_run.ini."""
    sections = configparser.ConfigParser()
    sections.read_string(Path(path).read_text(encoding="utf-8"))
    return {name: "-".join(":".join(sections[name].get(key, default).split()) for key, default in (("only", "*"), ("except", "")))
            for name in sections.sections()}


def declared_cases(test, targets):
    """Yields SUITE.CASE for each case in a test's sources, so that the test need not be built to list them."""
    producers = {file: target for target in targets for file in target["filename"]}
    program = producers.get(test["cmd"][0], {"target_sources": []})
    # tests/unity.py generates most of a program's sources from the test files.
    generators = [producers[file] for group in program["target_sources"] for file in group.get("generated_sources", ()) if file in producers]
    for file in {file for target in (program, *generators) for group in target["target_sources"] for file in group.get("sources", ())}:
        if file.endswith("_test.cc"):
            yield from map(".".join, CASE.findall(Path(file).read_text(encoding="utf-8")))


def match_tests(tests, targets, pattern):
    """Returns the tests whose name or else whose suite matches. Otherwise, it returns those with matching cases, filtered."""
    whole = [test for test in tests if fnmatch.fnmatchcase(test["name"], pattern)] or \
        [test for test in tests if pattern in suites_of(test)]
    if whole:
        return whole
    # The sources contain only the middle part of a parameterized name, PREFIX/SUITE.CASE/PARAMETER.
    declared = next((part for part in pattern.split("/") if "." in part), pattern.split("/")[-1])
    return [{**test, "env": {**test["env"], "GTEST_FILTER": f"*{pattern}*"}} for test in tests
            if test["protocol"] == "gtest" and fnmatch.filter(declared_cases(test, targets), f"*{declared}*")]
