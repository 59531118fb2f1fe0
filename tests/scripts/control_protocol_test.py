# SPDX-License-Identifier: BSD-3-Clause
"""The control socket's page and its Python client have the layouts that a C compiler gives protocol.h."""
import ipaddress
import pathlib
import re
import subprocess
import sys
import unittest
from unittest import mock

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "ports/control"), str(ROOT / "scripts")]
import layouts  # noqa: E402
import starling_client  # noqa: E402

STRUCTS = layouts.read_structs()
STATUSES = [text for _, text in layouts.LISTS["SL_MEMBER_STATUSES"]]


def fill(name):
    """A struct whose fields all differ, as bytes, and how the client decodes it."""
    struct, data, found = STRUCTS[name], bytearray(STRUCTS[name].size), {}
    for at, kind, field, count in struct.fields:
        if kind in STRUCTS:
            for i in range(count):
                part, inner = fill(kind)
                data[at + i * len(part):at + (i + 1) * len(part)] = part
            found.update({f"{field}_{key}": value for key, value in inner.items()} if kind == "endpoint" else {field: inner})
        elif field == "ip":
            data[at:at + count], found[field] = ipaddress.IPv6Address("2001:db8::7").packed, "2001:db8::7"
        elif kind == "char" or (kind == "uint8" and count > 1):
            text = (f"{field}{at}" * count)[:count - 1].encode()
            data[at:at + len(text)] = text
            found[field] = text.decode() if kind == "char" else text[:found.get(f"{field}_bytes")]
        else:
            size = layouts.SIZES[kind]
            for i in range(count):
                number = 1 + (at + i) % 100
                data[at + i * size:at + (i + 1) * size] = number.to_bytes(size, sys.byteorder)
                found[STATUSES[i] if field == "members_by_status" else field] = number
    return bytes(data), {key: value for key, value in found.items() if "reserved" not in key}


class ControlProtocol(unittest.TestCase):
    maxDiff = None

    def test_the_page_is_as_the_header(self):
        self.assertEqual(layouts.PAGE.read_text(encoding="utf-8"), layouts.written(), "run ports/control/layouts.py")

    def test_a_compiler_lays_out_structs_as_the_page(self):
        last = layouts.show_requests().strip().splitlines()[-1].split("|")[1]
        checks = {f"SL_CONTROL_TYPES == {last} + 1"}
        for name, struct in STRUCTS.items():
            checks.add(f"sizeof(struct sl_{name}) == {struct.size}")
            checks |= {f"offsetof(struct sl_{name}, {field}) == {at}" for at, _, field, _ in struct.fields}
        source = '#include <stddef.h>\n#include "ports/control/protocol.h"\n' + "".join(f'_Static_assert({one}, "");\n' for one in sorted(checks))
        compiled = subprocess.run(["cc", "-fsyntax-only", f"-I{ROOT}", f"-I{ROOT}/lib", "-xc", "-"], input=source, capture_output=True, text=True, check=False)
        self.assertEqual(compiled.stderr, "")
        self.assertGreater(len(checks), 200)

    def test_no_struct_hides_bytes_between_its_fields(self):
        """Padding bytes are never set, so they could leak the node's memory to clients."""
        for name, struct in STRUCTS.items():
            size = sum(count * (STRUCTS[kind].size if kind in STRUCTS else layouts.SIZES[kind]) for _, kind, _, count in struct.fields)
            if name not in ("node_packet", "soft_write"):  # which end after their last used byte
                self.assertEqual(size, struct.size, name)

    def test_the_client_has_the_headers_numbers(self):
        constants = {name.removeprefix("SL_CONTROL_"): int(value, 0) for name, (value, _) in layouts.read_constants().items() if '"' not in value}
        requests = {name: int(number) for name, number in re.findall(r"SL_CONTROL_(\w+) = (\d+),", layouts.HEADER)}
        for name, value in {**constants, **requests}.items():
            self.assertEqual(getattr(starling_client, name, value), value, name)
        self.assertEqual(starling_client.TYPES, [text for _, text in layouts.LISTS["SL_EVENTS"]])

    def test_the_client_reads_fields_where_they_are(self):
        """It may leave some out, such as a new one in a reserved byte."""
        for name in starling_client.LAYOUTS.keys() - {"node_info"}:
            with self.subTest(name):
                data, expected = fill(name)
                found = starling_client.read(name, data)
                self.assertEqual(found, {field: expected.get(field, found[field]) for field in found})
                self.assertGreater(len(found.keys() & expected.keys()), 3)

    def test_the_client_reads_info_with_all_troubles(self):
        data, expected = fill("node_info")
        offsets = {field: at for at, _, field, _ in STRUCTS["node_info"].fields}
        count = (STRUCTS["node_info"].size - offsets["troubles"]) // STRUCTS["trouble"].size
        for field, value in {"trouble_count": count, "phase": 2}.items():
            data = data[:offsets[field]] + value.to_bytes(4, sys.byteorder) + data[offsets[field] + 4:]
        expected |= {"trouble_count": count, "troubles": [expected["troubles"]] * count, "phase": "member"}
        found = starling_client.Client.info(mock.Mock(ask=lambda request: [data]))
        self.assertEqual(found["self"]["name"], expected.pop("self")["name"])
        self.assertEqual(found, {**expected, "self": found["self"]})


if __name__ == "__main__":
    unittest.main()
