# SPDX-License-Identifier: Apache-2.0
"""Shows each rule of tidy.py firing on a small tree made for it, and staying quiet on a good one."""
import pathlib
import tempfile

import tidy

HEADER = "// SPDX-License-Identifier: Apache-2.0\n// What it is.\n// Its invariant and its owner.\n#pragma once\n"
SOURCE = "// SPDX-License-Identifier: Apache-2.0\n"


def findings(**files):
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        for name, text in files.items():
            path = root / name.replace("__", "/").replace("_cpp", ".cpp").replace("_hpp", ".hpp")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        return " | ".join(what for _, _, what in tidy.check(root) if "is not described" not in what)


def test_a_good_tree_has_no_findings():
    assert findings(src__log__a_cpp=SOURCE + "#include <cairn/base/ids.hpp>\n",
                                   include__cairn__base__ids_hpp=HEADER) == ""


def test_layers():
    assert "may not include" in findings(src__log__a_cpp=SOURCE + "#include <cairn/storage/x.hpp>\n")


def test_no_reactor_beside_asio():
    assert "Asio's" in findings(src__runtime__asio__a_cpp=SOURCE + "int set = epoll_create1(0);\n")


def test_the_broker_reads_both_tiers():
    line = SOURCE + "auto start = partition->log().log_start();\n"
    assert "Partition::records()" in findings(src__broker__a_cpp=line)
    assert findings(src__partition__a_cpp=line) == ""


def test_the_asio_backend_is_chosen_by_main_only():
    assert "main functions" in findings(src__broker__a_cpp=SOURCE + "#include <cairn/runtime/asio.hpp>\n")


def test_purity():
    assert "purity line" in findings(src__raft__a_cpp=SOURCE + "#include <thread>\n")


def test_bans():
    for line in ("auto t = std::chrono::steady_clock::now();", "int f = ::open(name, 0);", "std::mutex m;"):
        assert "outside world" in findings(src__storage__a_cpp=SOURCE + line + "\n"), line
    assert "keyed by pointer" in findings(src__storage__a_cpp=SOURCE + "std::map<Node*, int> m;\n")


def test_a_conditional_await_stands_only_in_an_if_or_an_initializer():
    for line in ("x = c ? co_await a() : b;", "co_return c ? T{} : co_await b();", "while (c && co_await a()) {}",
                 "for (; c && co_await a();) {}", "if (f(c || !co_await a())) {}", "p->x = c && co_await a();",
                 "co_await (c ? a(std::move(x)) : b());"):
        assert "unconditionally" in findings(src__storage__a_cpp=SOURCE + f"f(); {line}\n"), line
    for line in ("Result<> x = c ? co_await a() : b;", "if (c && !(d || co_await a())) {}", "if (T x = f(); x && co_await a()) {}",
                 "auto&& x = co_await a();", "f(c ? 1 : 2, co_await a());", "if (c && d) co_await a();",
                 "x = co_await a() ? 1 : 2;"):
        assert findings(src__storage__a_cpp=SOURCE + f"f(); {line}\n") == "", line


def test_a_range_is_not_part_of_a_temporary():
    assert "before the loop" in findings(src__log__a_cpp=SOURCE + "for (auto x : *list(y)) f(x);\n")


def test_sizes():
    assert "501 lines" in findings(src__log__a_cpp=SOURCE + "\n" * 500)
    assert "columns" in findings(src__log__a_cpp=SOURCE + "x" * 101 + "\n")
    body = "void f(int a) {\n" + "  a = 1;\n" * 80 + "}\n"
    assert "a function of" in findings(src__log__a_cpp=SOURCE + body)


def test_sizes_of_classes():
    text = "class A {\n  void f();\n" + "".join(f"  int a{i}_ = 0;\n" for i in range(26)) + "};\n"
    text += "void A::f() {\n" + "  a1_ = 1;\n" * 60 + "}\n"
    listed = {"tests/tidy/large_classes.txt": "log/A 100 26 0\n"}
    assert "log/A has 62 lines, 26 members" in findings(src__log__a_cpp=SOURCE + text)
    assert findings(src__log__a_cpp=SOURCE + text, **listed) == ""
    grown = text.replace("void f();", "void f();\n  int b_;")
    assert "only shrink" in findings(src__log__a_cpp=SOURCE + grown, **listed)
    shrunk = text.replace("  int a1_ = 0;\n  int a2_ = 0;\n", "")
    assert "writes that down" in findings(src__log__a_cpp=SOURCE + shrunk, **listed)


def test_comments_and_names():
    assert "SPDX" in findings(src__log__a_cpp="int a;\n")
    assert "header opens" in findings(include__cairn__log__a_hpp=SOURCE + "#pragma once\n")
    assert "note to self" in findings(src__log__a_cpp=SOURCE + "// TO" + "DO later\n")
    assert "say nothing" in findings(src__log__a_cpp=SOURCE + "class LogManager {};\n")
    assert "macros are" in findings(src__log__a_cpp=SOURCE + "#define TWICE(x) x x\n")


def test_comments_name_documents_that_are_here():
    text = SOURCE + "// As docs/STYLE.md says.\n"
    assert "there is no docs/STYLE.md" in findings(src__log__a_cpp=text)
    assert findings(src__log__a_cpp=text, **{"docs/STYLE.md": "# Style\n"}) == ""


def test_known_bugs_name_tests_that_are_here():
    listed = {"tests/known_bugs/a.txt": "# Bugs\nC1 | KAFKA-1 | Log.holds\nC2 | KAFKA-2 | - does not apply\n"}
    assert "there is no test Log.holds" in findings(**listed)
    assert findings(tests__unit__a_test_cpp=SOURCE + "TEST(Log, holds) {}\n", **listed) == ""


def test_dead_headers_and_private_headers():
    assert "nothing includes" in findings(include__cairn__log__a_hpp=HEADER)
    assert "own module" in findings(src__log__a_cpp=SOURCE + '#include "elsewhere.hpp"\n')


def test_headers_include_what_they_take_from_others():
    ids = HEADER + "#include <vector>\n"
    taking = "std::vector<int> a;\n"
    assert "std::vector: include <vector>" in findings(include__cairn__log__a_hpp=HEADER + taking)
    assert "include <" not in findings(
        include__cairn__base__b_hpp=ids, include__cairn__log__a_hpp=HEADER + "#include <cairn/base/b.hpp>\n" + taking)
