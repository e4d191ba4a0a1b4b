#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Shows each rule of tidy.py firing on a small tree made for it, and staying quiet on a good one."""
import pathlib
import tempfile
import unittest

import tidy

HEADER = "// SPDX-License-Identifier: Apache-2.0\n// What it is.\n// Its invariant and its owner.\n#pragma once\n"
SOURCE = "// SPDX-License-Identifier: Apache-2.0\n"


class Rules(unittest.TestCase):
    def findings(self, **files):
        with tempfile.TemporaryDirectory() as folder:
            root = pathlib.Path(folder)
            for name, text in files.items():
                path = root / name.replace("__", "/").replace("_cpp", ".cpp").replace("_hpp", ".hpp")
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
            return " | ".join(what for _, _, what in tidy.check(root) if "is not described" not in what)

    def test_a_good_tree_has_no_findings(self):
        self.assertEqual(self.findings(src__log__a_cpp=SOURCE + "#include <cairn/base/ids.hpp>\n",
                                       include__cairn__base__ids_hpp=HEADER), "")

    def test_layers(self):
        self.assertIn("may not include", self.findings(src__log__a_cpp=SOURCE + "#include <cairn/storage/x.hpp>\n"))

    def test_no_reactor_beside_asio(self):
        self.assertIn("Asio's", self.findings(src__runtime__asio__a_cpp=SOURCE + "int set = epoll_create1(0);\n"))

    def test_the_asio_backend_is_chosen_by_main_only(self):
        self.assertIn("main functions", self.findings(src__broker__a_cpp=SOURCE + "#include <cairn/runtime/asio.hpp>\n"))

    def test_purity(self):
        self.assertIn("purity line", self.findings(src__raft__a_cpp=SOURCE + "#include <thread>\n"))

    def test_bans(self):
        for line in ("auto t = std::chrono::steady_clock::now();", "int f = ::open(name, 0);", "std::mutex m;"):
            self.assertIn("outside world", self.findings(src__storage__a_cpp=SOURCE + line + "\n"), line)
        self.assertIn("keyed by pointer", self.findings(src__storage__a_cpp=SOURCE + "std::map<Node*, int> m;\n"))

    def test_a_conditional_await_stands_only_in_an_if_or_an_initializer(self):
        for line in ("x = c ? co_await a() : b;", "co_return c ? T{} : co_await b();", "while (c && co_await a()) {}",
                     "for (; c && co_await a();) {}", "if (f(c || !co_await a())) {}", "p->x = c && co_await a();",
                     "co_await (c ? a(std::move(x)) : b());"):
            self.assertIn("unconditionally", self.findings(src__storage__a_cpp=SOURCE + f"f(); {line}\n"), line)
        for line in ("Result<> x = c ? co_await a() : b;", "if (c && !(d || co_await a())) {}", "if (T x = f(); x && co_await a()) {}",
                     "auto&& x = co_await a();", "f(c ? 1 : 2, co_await a());", "if (c && d) co_await a();",
                     "x = co_await a() ? 1 : 2;"):
            self.assertEqual(self.findings(src__storage__a_cpp=SOURCE + f"f(); {line}\n"), "", line)

    def test_a_range_is_not_part_of_a_temporary(self):
        self.assertIn("before the loop", self.findings(src__log__a_cpp=SOURCE + "for (auto x : *list(y)) f(x);\n"))

    def test_sizes(self):
        self.assertIn("501 lines", self.findings(src__log__a_cpp=SOURCE + "\n" * 500))
        self.assertIn("columns", self.findings(src__log__a_cpp=SOURCE + "x" * 101 + "\n"))
        body = "void f(int a) {\n" + "  a = 1;\n" * 80 + "}\n"
        self.assertIn("a function of", self.findings(src__log__a_cpp=SOURCE + body))

    def test_sizes_of_classes(self):
        text = "class A {\n  void f();\n" + "".join(f"  int a{i}_ = 0;\n" for i in range(26)) + "};\n"
        text += "void A::f() {\n" + "  a1_ = 1;\n" * 60 + "}\n"
        listed = {"tests/tidy/large_classes.txt": "log/A 100 26 0\n"}
        self.assertIn("log/A has 62 lines, 26 members", self.findings(src__log__a_cpp=SOURCE + text))
        self.assertEqual(self.findings(src__log__a_cpp=SOURCE + text, **listed), "")
        grown = text.replace("void f();", "void f();\n  int b_;")
        self.assertIn("only shrink", self.findings(src__log__a_cpp=SOURCE + grown, **listed))
        shrunk = text.replace("  int a1_ = 0;\n  int a2_ = 0;\n", "")
        self.assertIn("writes that down", self.findings(src__log__a_cpp=SOURCE + shrunk, **listed))

    def test_comments_and_names(self):
        self.assertIn("SPDX", self.findings(src__log__a_cpp="int a;\n"))
        self.assertIn("header opens", self.findings(include__cairn__log__a_hpp=SOURCE + "#pragma once\n"))
        self.assertIn("note to self", self.findings(src__log__a_cpp=SOURCE + "// TO" + "DO later\n"))
        self.assertIn("say nothing", self.findings(src__log__a_cpp=SOURCE + "class LogManager {};\n"))
        self.assertIn("macros are", self.findings(src__log__a_cpp=SOURCE + "#define TWICE(x) x x\n"))

    def test_comments_name_documents_that_are_here(self):
        text = SOURCE + "// As docs/STYLE.md says.\n"
        self.assertIn("there is no docs/STYLE.md", self.findings(src__log__a_cpp=text))
        self.assertEqual(self.findings(src__log__a_cpp=text, **{"docs/STYLE.md": "# Style\n"}), "")

    def test_known_bugs_name_tests_that_are_here(self):
        listed = {"tests/known_bugs/a.txt": "# Bugs\nC1 | KAFKA-1 | Log.holds\nC2 | KAFKA-2 | - does not apply\n"}
        self.assertIn("there is no test Log.holds", self.findings(**listed))
        self.assertEqual(self.findings(tests__unit__a_test_cpp=SOURCE + "TEST(Log, holds) {}\n", **listed), "")

    def test_dead_headers_and_private_headers(self):
        self.assertIn("nothing includes", self.findings(include__cairn__log__a_hpp=HEADER))
        self.assertIn("own module", self.findings(src__log__a_cpp=SOURCE + '#include "elsewhere.hpp"\n'))

    def test_headers_include_what_they_take_from_others(self):
        ids = HEADER + "#include <vector>\n"
        taking = "std::vector<int> a;\n"
        self.assertIn("std::vector: include <vector>", self.findings(include__cairn__log__a_hpp=HEADER + taking))
        self.assertNotIn("include <", self.findings(
            include__cairn__base__b_hpp=ids, include__cairn__log__a_hpp=HEADER + "#include <cairn/base/b.hpp>\n" + taking))


if __name__ == "__main__":
    unittest.main()
