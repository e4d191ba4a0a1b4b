# SPDX-License-Identifier: Apache-2.0
"""A rule of tidy.py for two things that g++ 14 compiles differently from Clang, without a warning.

g++ evaluates a co_await in an arm of ?:, or after && or ||, even when the condition says not to. Only the condition of
an `if` and the whole initializer of a variable are safe. And g++ before 15 destroys a temporary in the range of a `for`
before the loop runs (P2718)."""
import itertools
import re

TOKEN = re.compile(r"::|->|&&|\|\||[=!<>]=|\w+|'(?:\\.|[^'\\])'|\S")
CLOSING = {")": "(", "]": "["}
NOT_A_CALL = {"(", "!", "&&", "||"}
TYPE_END = re.compile(r"(?!else$|do$)\w+|>|&&?")  # before the name in a declaration
DEREFERENCED_RANGE = re.compile(r"\bfor \([^;]* : \*[^;{]*\)\) ")


def skip_group(tokens, at):
    """The position of the bracket that opens the one at `at`."""
    opening, closing, depth = CLOSING.get(tokens[at], "{"), tokens[at], 0
    while at > 0:
        depth += (tokens[at] == closing) - (tokens[at] == opening)
        if depth == 0:
            break
        at -= 1
    return at


def is_miscompiled(tokens, at):
    """Walks left and outwards from the co_await at `at`, to the beginning of its statement."""
    is_conditional = is_argument = in_earlier_argument = False
    at -= 1
    while at > 0:
        token = tokens[at]
        if token in CLOSING or (token == "}" and tokens[at + 1] in (":", ",", ")", "&&", "||", "?")):
            at = skip_group(tokens, at)
        elif token in (";", "{", "}"):
            break
        elif token == "(":
            if tokens[at - 1] == "if":
                return is_argument
            is_argument = is_argument or (is_conditional and tokens[at - 1] not in NOT_A_CALL)
            in_earlier_argument = False
        elif token == "=" and is_conditional and not is_argument:
            return not TYPE_END.fullmatch(tokens[at - 2])
        elif token in (",", "="):
            in_earlier_argument = True
        elif token in ("?", "&&", "||") and not in_earlier_argument:
            is_conditional = True
        at -= 1
    if at > 0 and tokens[at] == ";" and is_conditional and not is_argument:
        return not follows_if_initializer(tokens, at)
    return is_conditional


def follows_if_initializer(tokens, at):
    """Whether the semicolon at `at` is the one in `if (initializer; condition)`."""
    at -= 1
    while at > 0 and tokens[at] not in (";", "{", "}", "("):
        at = (skip_group(tokens, at) if tokens[at] in CLOSING else at) - 1
    return tokens[at] == "(" and tokens[at - 1] == "if"


def moves_in_an_arm(tokens, at):
    """Whether the operand of the co_await at `at` has a std::move after a `?`. g++ performs the moves of both arms."""
    depth, operand = 0, []
    for token in itertools.islice(tokens, at + 1, None):
        depth += (token in ("(", "[", "{")) - (token in (")", "]", "}"))
        if token == ";" or depth < 0 or (depth == 0 and token in ("?", ":", ",")):
            break
        operand.append(token)
    return "?" in operand and "move" in operand[operand.index("?"):]


def portable_code(file):
    numbered = [(number, token) for number, line in file.code() for token in TOKEN.findall(line)]
    tokens = [token for _, token in numbered]
    for at, (number, token) in enumerate(numbered):
        if token == "co_await" and is_miscompiled(tokens, at):
            yield number, "g++ 14 evaluates this co_await unconditionally: move it into an `if` or an initializer"
        if token == "co_await" and moves_in_an_arm(tokens, at):
            yield number, "g++ 14 evaluates the arguments in both arms of an awaited ?: unconditionally: use `if`"
    for number, line in file.code():
        if DEREFERENCED_RANGE.search(line):
            yield number, "g++ 14 destroys the temporary before the loop runs: name it"
