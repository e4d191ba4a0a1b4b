# SPDX-License-Identifier: Apache-2.0
"""A rule of tidy.py: a header includes, itself or by way of our headers, what it takes from the standard library,
fmt and Asio. The build finds what it lacks of our own (tests/tidy/CMakeLists.txt), with the others precompiled:
reading those anew for each header took a quarter of the whole build.
"""
import functools
import re

# What a header takes -> what gives it. Functions that come along with any container are left out.
GIVES = {
    "algorithm": r"clamp|ranges::(any_of|all_of|none_of|contains|copy|count|fill|find|find_if|lower_bound|max|min|sort|"
                 r"upper_bound)",
    "array": "array", "atomic": "atomic", "bitset": "bitset", "chrono": "chrono",
    "compare": "(strong|weak|partial)_ordering", "coroutine": "coroutine_handle|suspend_always",
    "cstdint": r"u?int(8|16|32|64)_t", "deque": "deque", "exception": "exception_ptr",
    "expected": "expected|unexpected", "functional": "function|move_only_function", "limits": "numeric_limits",
    "list": "list", "map": "map|multimap", "memory": "(unique|shared|weak)_ptr|make_(unique|shared)|enable_shared_from_this",
    "mutex": "mutex|lock_guard", "optional": "optional|nullopt", "set": "set|multiset", "span": "span",
    "string": "string|to_string", "string_view": "string_view", "thread": "thread|jthread", "tuple": "tuple",
    "unordered_map": "unordered_map", "unordered_set": "unordered_set", "variant": "variant|visit|monostate",
    "vector": "vector",
}
USES = [(re.compile(rf"\bstd::({names})\b"), re.compile(f"{header}$")) for header, names in GIVES.items()]
USES += [(re.compile(r"\bfmt::"), re.compile("fmt/")), (re.compile(r"\bboost::asio::"), re.compile("boost/asio"))]
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)


def includes(root, files):
    headers = {file.path: file for file in files if file.is_header}

    @functools.cache
    def reached(path):
        """What is included from elsewhere, by this header and by those of ours that it includes."""
        names = set()
        for quote, name in INCLUDE.findall(headers[path].text):
            folders = [root / "include"] if quote == "<" else [*path.parents, root / "tests"]
            ours = next((folder / name for folder in folders if folder / name in headers), None)
            names |= reached(ours) if ours else {name}
        return names

    for path, file in headers.items():
        names, code = reached(path), list(file.code())
        for use, header in USES:
            first = next(((number, match[0]) for number, line in code if (match := use.search(line))), None)
            if first and not any(header.match(name) for name in names):
                yield file.name, first[0], f"{first[1]}: include <{header.pattern.rstrip('$')}>"
