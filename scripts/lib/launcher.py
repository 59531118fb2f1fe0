# SPDX-License-Identifier: BSD-3-Clause
"""Starts real daemons for the scripts and tests, sends them requests, and waits for them."""
import contextlib
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "ports/bindings/python"))
from starling_client import Client  # noqa: E402

TIMEOUT_S = 120  # detects hangs only, so it must outlast any load


def wait_until(condition, timeout_s=TIMEOUT_S, interval_s=0.05):
    """Return the first true result of the condition, or its false result after the timeout."""
    deadline = time.monotonic() + timeout_s
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(interval_s)
    return result


def wait_for(what, condition, timeout_s=TIMEOUT_S, interval_s=0.05):
    """Like wait_until(), but raise TimeoutError."""
    if not (result := wait_until(condition, timeout_s, interval_s)):
        raise TimeoutError(f"timed out after {timeout_s} s waiting until {what}")
    return result


def spawn(command, log, **options):
    """Start a process that appends its output to the file `log`, unless the Popen options redirect it. The caller must end it."""
    with open(log, "ab") as file:
        return subprocess.Popen([str(word) for word in command], **{"stdin": subprocess.DEVNULL, "stdout": file, "stderr": file, **options})


class Launcher(contextlib.ExitStack):
    """Named processes, and a temporary directory for their logs and sockets. Closing it ends the processes and removes the directory."""

    def __init__(self, build, stop_signal=signal.SIGTERM):
        super().__init__()
        self.build, self.stop_signal, self.processes = Path(build).resolve(), stop_signal, {}
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="starling-")))

    def socket(self, name):
        return f"{self.directory}/{name}.sock"

    def read_log(self, name):
        return (self.directory / f"{name}.log").read_text(errors="replace")

    def key_file(self):
        if not (path := self.directory / "keys").exists():
            subprocess.run([self.build / "starling", "keygen", path], check=True, stdout=subprocess.DEVNULL)
        return path

    def start(self, name, *command, **options):
        """Start a process with an empty log. The kernel kills it if the calling thread ends first."""
        (log := self.directory / f"{name}.log").unlink(missing_ok=True)
        self.processes[name] = self.enter_context(spawn(["setpriv", "--pdeathsig=KILL", *command], log, **options))
        self.callback(self.processes[name].send_signal, self.stop_signal)
        return self.processes[name]

    def start_daemon(self, name, *flags, wrapper=(), program="starlingd", **options):
        """Start a daemon with the shared key and its own control socket. `wrapper` is a command that runs it."""
        return self.start(name, *wrapper, self.build / program, "--eal.hugepages=no", f"--security.key_file={self.key_file()}",
                          f"--control.socket={self.socket(name)}", *flags, **options)

    def run_cli(self, name, *words):
        return subprocess.check_output([self.build / "starling", "--socket", self.socket(name), *words], text=True)

    def ask(self, name, request, **fields):
        """Return the items of the reply, or raise OSError."""
        return Client(self.socket(name), TIMEOUT_S).ask(request, **fields)[:-1]

    def wait_for(self, name, what, condition, interval_s=0.05):
        """Like wait_for(), but retry failed requests, give up if it exits, and report its log."""
        def attempt():
            with contextlib.suppress(OSError):
                return condition()
        process = self.processes[name]
        if (result := wait_until(lambda: attempt() or process.poll() is not None, interval_s=interval_s)) and process.poll() is None:
            return result
        raise TimeoutError(f"gave up waiting until {what}; the log of {name} ends with:\n{self.read_log(name)[-2000:]}")
