#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""scripts/packaging/wireshark/starling.lua in tshark, on captures in tests/data:

frames.pcap     a frame of each type, and a record of each type, signed and not, as the simulator's nodes sent them
                (`starling-sim run --capture`; editcap picked them), an OLD_COUNTER as it is once opened, a MESSAGE and a
                WANT_ACCUSERS made by hand, and LOG frames after the vectors of WIRE.md
join.pcapng     a node joins by the one that `starling capture --decrypt` ran at; the last frames are still sealed
"""
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).parents[2]
DATA = ROOT / "tests/data"
GOLDEN = [DATA / "frames.pcap", DATA / "join.pcapng"]
BAD = "starling.malformed || starling.unknown || _ws.malformed || _ws.lua.error"

if shutil.which("tshark") is None:
    print("tshark is not installed")
    sys.exit(77)


# Wireshark 4.4 and later do not load Lua scripts as root.
NOT_ROOT = [] if os.getuid() else ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups",
                                   "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"]


def decode(capture, *fields, only="starling"):
    """The fields' values in each frame that passes the filter, as lists, because records may repeat a field."""
    command = [*NOT_ROOT, "tshark", "-n", "-X", f"lua_script:{ROOT}/scripts/packaging/wireshark/starling.lua", "-r", capture, "-Y", only,
               "-T", "fields", "-E", "occurrence=a", "-E", "aggregator=|"]
    for field in ("frame.number", *fields):
        command += ["-e", field]
    run = subprocess.run(command, capture_output=True, text=True, check=True)
    return [[value.split("|") for value in line.split("\t")[1:]] for line in run.stdout.splitlines()]


def numbers_in(header, after):
    """Returns the type numbers in an X-macro list in lib/wire/."""
    text = (ROOT / "lib/wire" / header).read_text(encoding="utf-8")
    return {int(number) for number in re.findall(r"^    X\((\d+), [A-Z_]+", text[text.index(after):], re.M)}


class Dissector(unittest.TestCase):
    def test_nothing_in_the_captures_is_malformed(self):
        for capture in GOLDEN:
            with self.subTest(capture=capture.name):
                self.assertEqual(decode(capture, only=BAD), [])
                self.assertEqual(len(decode(capture)), len(decode(capture, only="udp")))

    def test_the_captures_have_each_type_of_frame_and_record(self):
        rows = decode(GOLDEN[0], "starling.type", "starling.record")
        frames = {int(frame[0]) for frame, _ in rows}
        records = {int(record) for _, of_frame in rows for record in of_frame if record}
        self.assertEqual(frames, numbers_in("frame.h", "#define SL_FRAME_TYPES"))
        self.assertEqual(records, numbers_in("record_types.h", "#define SL_MEMBER_RECORDS"))

    def test_fields_have_the_values_that_were_sent(self):
        policy = decode(GOLDEN[0], "starling.item.key", "starling.policy.operation", only="starling.policy.revision")
        self.assertEqual(policy, [[["member/n5"], ["1"]]])
        event = decode(GOLDEN[0], "starling.event.name", only="starling.event.name")
        self.assertEqual(event, [[["deploy"]]])
        message = decode(GOLDEN[0], "starling.message.payload", only="starling.message.receiver")
        self.assertEqual(message, [[[b"hello".hex()]]])
        removed = decode(GOLDEN[0], "starling.member.status", only="starling.record == 5")
        self.assertEqual(removed, [[["3"]]])

    def test_range_shows_each_entry(self):
        ranges = decode(GOLDEN[0], "starling.log.run", "starling.item.key", "starling.item.text", only="starling.log.last == 1")
        self.assertEqual(ranges, [[["0xa1b2c3d4"], ["load", "old"], ["-3"]]])

    def test_claim_shows_departure_mark_and_outdated_flag(self):
        whole = bytearray(GOLDEN[0].read_bytes())
        members = decode(GOLDEN[0], "starling.member", only="starling.record == 1")[0][0]
        ids = b"|".join(re.escape(int(member, 16).to_bytes(8, "big")) for member in members)
        claim = re.search(b"\x01[\x00\x01]..(" + ids + b")", whole, re.S)
        whole[claim.start() + 27] = 6
        with tempfile.TemporaryDirectory() as directory:
            capture = pathlib.Path(directory, "marked.pcap")
            capture.write_bytes(whole)
            marked = decode(capture, only="starling.member.departure == 2 && starling.member.outdated == 1")
        self.assertEqual(len(marked), 1)

    def test_response_links_to_request_with_response_time(self):
        replies = decode(GOLDEN[1], "starling.response_to", "starling.response_time", only="starling.type == 2")
        self.assertGreater(len(replies), 0)
        for (request,), (time,) in replies:
            self.assertEqual(decode(GOLDEN[1], "starling.type", only=f"frame.number == {request}"), [[["1"]]])
            self.assertTrue(0 <= float(time) < 1, time)

    def test_frames_are_opaque_unless_capture_decrypts_them(self):
        sealed = decode(GOLDEN[1], "starling.record", only="starling.ciphertext")
        opened = decode(GOLDEN[1], "starling.record", only="starling.encrypted == 1 && !starling.ciphertext")
        self.assertTrue(sealed and all(records == [""] for (records,) in sealed))
        self.assertIn([["1"]], opened)

    def test_truncated_frame_is_malformed(self):
        """Truncation anywhere but at a record boundary must be reported without causing a Lua error."""
        whole = GOLDEN[0].read_bytes()
        with tempfile.TemporaryDirectory() as directory:
            for less in (1, 3):
                truncated, at, count = bytearray(whole[:24]), 24, 0
                while at < len(whole):
                    time, kept = whole[at:at + 8], struct.unpack_from("<I", whole, at + 8)[0]
                    packet = bytearray(whole[at + 16:at + 16 + kept - less])
                    struct.pack_into(">H", packet, 2, kept - less)
                    struct.pack_into(">H", packet, 24, kept - less - 20)
                    truncated += time + struct.pack("<II", len(packet), len(packet)) + packet
                    at += 16 + kept
                    count += 1
                capture = pathlib.Path(directory, "cut.pcap")
                capture.write_bytes(truncated)
                self.assertEqual(len(decode(capture, only="starling.malformed")), count)
                self.assertEqual(decode(capture, only="_ws.lua.error"), [])


if __name__ == "__main__":
    unittest.main()
