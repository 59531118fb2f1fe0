#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Embeds files in a C source file: embed.py OUTPUT PAGE OPENAPI.

The page's Content Security Policy allows scripts only by hash, which blocks script injection through member names or
values.
"""

import base64
import hashlib
import re
import sys

POLICY = "default-src 'none'; script-src {scripts}; style-src 'unsafe-inline'; img-src data:; connect-src 'self'; "
POLICY += "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"


def content_security_policy(page: bytes) -> str:
    """A script's hash covers everything between its tags (CSP level 2)."""
    scripts = re.findall(rb"<script(?:\s[^>]*)?>(.*?)</script>", page, re.DOTALL | re.IGNORECASE)
    hashes = [base64.b64encode(hashlib.sha256(script).digest()).decode() for script in scripts]
    return POLICY.format(scripts=" ".join(f"'sha256-{h}'" for h in hashes) or "'none'")


def format_c_array(name: str, content: bytes) -> str:
    """Writes the bytes as numbers, because compilers limit the length of a string."""
    lines = [",".join(str(byte) for byte in content[at:at + 32]) for at in range(0, len(content), 32)]
    return f"static const unsigned char {name}[] = {{\n" + ",\n".join(lines) + "};\n"


def main() -> None:
    output, *paths = sys.argv[1:]
    names = ("page", "openapi")
    contents = []
    for path in paths:
        with open(path, "rb") as file:
            contents.append(file.read())
    with open(output, "w", encoding="ascii") as out:
        out.write('#include "ports/programs/web/document.h"\n')
        for name, content in zip(names, contents):
            out.write(format_c_array(name, content))
        out.write("const struct sl_http_file sl_http_files[] = {\n")
        for name in names:
            out.write(f'{{"{name}", (const char *){name}, sizeof({name})}},\n')
        out.write(f'{{NULL, NULL, 0}}}};\nconst char sl_http_page_policy[] = "{content_security_policy(contents[0])}";\n')


if __name__ == "__main__":
    main()
