#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that the given executables are built with exploit mitigations."""
import subprocess
import sys
import unittest

PROGRAMS = sys.argv[1:]


def readelf(option, program):
    return subprocess.run(["readelf", "--wide", option, program], capture_output=True, text=True, check=True).stdout


class Hardening(unittest.TestCase):
    def test_programs_are_position_independent(self):
        for program in PROGRAMS:
            self.assertRegex(readelf("--dynamic", program), r"FLAGS_1\).*\bPIE\b", program)

    def test_programs_have_full_relro(self):
        for program in PROGRAMS:
            self.assertRegex(readelf("--dynamic", program), r"FLAGS_1\).*\bNOW\b", program)
            self.assertIn("GNU_RELRO", readelf("--program-headers", program), program)

    def test_neither_stack_nor_data_is_executable(self):
        for program in PROGRAMS:
            for line in readelf("--program-headers", program).splitlines():
                self.assertNotRegex(line, r"\b(RWE|GNU_STACK.* E)\b", program)

    def test_programs_have_stack_protector(self):
        for program in PROGRAMS:
            self.assertIn("__stack_chk_fail", readelf("--dyn-syms", program), program)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
