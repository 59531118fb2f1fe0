#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""scripts/dev/prose.py: which wording it refuses."""
import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts/dev"))
import prose  # noqa: E402


def complaints(name, text):
    """Returns what the check prints about a file, without the folder; empty if it accepts the file."""
    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as out:
        path = Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        status = prose.main([str(path)])
    assert (status != 0) == bool(out.getvalue())
    return out.getvalue().replace(folder + "/", "")


class Prose(unittest.TestCase):
    def test_refuses_a_comment_that_begins_without_subject(self):
        for words in ("Of", "As", "For", "The same", "Who", "the same"):
            for name, form in (("a.c", "/* %s x. */"), ("a.cc", "int x; // %s x"), ("a.py", '"""%s x."""'), ("a.lua", "-- %s x"),
                               ("a", "#!/bin/sh\n# SPDX-License-Identifier: x\n# %s x"), ("a.scenario", "# %s x")):
                self.assertIn(f"'{words}': begin the comment with its subject", complaints(name, form % words), form)

    def test_accepts_a_comment_in_lower_case_whose_subject_is_the_field_before_it(self):
        self.assertEqual(complaints("a.h", "    int watch; /* of its folder */"), "")
        self.assertIn("'of'", complaints("a.h", "    /* of its folder */"))

    def test_refuses_each_phrase_and_verb_in_comments_strings_and_pages(self):
        for words, advice in (("so many", "name the"), ("So long", "name the"), ("so much", "name the"), ("so often", "name the"),
                              ("but for", "except for"), ("in vain", "without success"), ("lest", "so that"),
                              ("The same", "in full"), ("hears", "receive"), ("heard", "receive"), ("tell", "send"),
                              ("told", "send"), ("believes", "accept"), ("doubts", "suspect")):
            for name, form in (("a.h", "/* It %s. */"), ("a.c", 'f("it %s.");'), ("a.js", "f(`it %s.`)"), ("a.sh", "say 'it %s.'"),
                               ("a.md", "It %s."), ("a.8", ".B It %s.")):
                self.assertRegex(complaints(name, "\n" + form % words), f"^{name}:2: '{words}': .*{advice}")

    def test_finds_a_phrase_that_is_wrapped_over_two_lines(self):
        for name, text in (("a.c", "/* Waits so\n * long. */"), ("a.cc", "// Waits so\n    // long."), ("a.sh", "# Waits so\n# long."),
                           ("a.c", 'f("waits so "\n  "long");'), ("a.md", "Waits so\nlong.")):
            self.assertIn(":1: 'so long'", complaints(name, text), text)

    def test_accepts_plain_sentences(self):
        for text in ("/* Creates a ring whose elements have `bytes` bytes. */", "/* Offset of the smallest; also many others. */",
                     "// A buffer that is large enough\n// for one frame.", "/* Both ends do the same. */", "/* Asks a peer. */"):
            self.assertEqual(complaints("a.cc", text), "", text)
        self.assertEqual(complaints("a.md", "# For operators\n\nAs root, run it."), "")

    def test_accepts_names_in_code_and_quoted_phrases(self):
        self.assertEqual(complaints("a.c", 'if (heard) tell("told", "see deaths.heard"); /* Sets `told`, heard_ns; see hear(). */'), "")
        self.assertEqual(complaints("a.md", 'Do not write "so many" or `in vain`.'), "")

    def test_accepts_human_verbs_for_people_and_to_tell_apart(self):
        for text in ("If you have not heard from us, write again.", "Tell us.", "The operator believes it.", "Ids tell two nodes apart."):
            self.assertEqual(complaints("a.md", text), "", text)

    def test_skips_the_fuzz_corpus_and_files_of_other_people(self):
        for name in ("tests/fuzz/corpus/a/b", "page/node_modules/a.js"):
            self.assertEqual(complaints(name, "# So many // so many"), "")


if __name__ == "__main__":
    unittest.main()
