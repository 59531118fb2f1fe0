#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that programs started with descriptors 0 to 2 closed do not reuse them for other files, which would then
receive error messages. Arguments: the programs."""
import os
import socket
import subprocess
import sys
import tempfile
import time
import unittest

PROGRAMS = {os.path.basename(path): path for path in sys.argv[1:]}
# Each command is given a FIFO as its last argument, so it blocks until the test opens the other end.
READERS = {
    "starlingd": ["--config"],
    "starling": ["doctor", "--config"],
    "starling-sim": ["run"],
}
CLOSED = ["<&-", ">&-", "2>&-", "<&- >&- 2>&-"]


class StandardFiles(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.TemporaryDirectory()
        self.addCleanup(self.directory.cleanup)

    def start(self, name, arguments, closed):
        process = subprocess.Popen(
            ["bash", "-c", f'exec "$@" {closed}', "bash", PROGRAMS[name], *arguments],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def expect_standard_fds_are_dev_null(self, name, closed, process):
        files = [os.readlink(f"/proc/{process.pid}/fd/{fd}") for fd in range(3)]
        self.assertEqual(files, ["/dev/null"] * 3, f"{name} {closed}")

    def test_input_files_avoid_standard_descriptors(self):
        for name, arguments in READERS.items():
            for number, closed in enumerate(CLOSED):
                pipe = os.path.join(self.directory.name, f"{name}{number}")
                os.mkfifo(pipe)
                process = self.start(name, [*arguments, pipe], closed)
                with open(pipe, "wb"):  # waits until the program has opened it
                    self.expect_standard_fds_are_dev_null(name, closed, process)

    def test_web_socket_avoids_standard_descriptors(self):
        for number, closed in enumerate(CLOSED):
            path = os.path.join(self.directory.name, str(number))
            process = self.start("starling-web", ["--listen", path], closed)
            with socket.socket(socket.AF_UNIX) as client:
                while client.connect_ex(path) != 0:
                    self.assertIsNone(process.poll(), f"starling-web {closed} has ended")
                    time.sleep(0.01)
                self.expect_standard_fds_are_dev_null("starling-web", closed, process)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
