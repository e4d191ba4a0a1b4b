# SPDX-License-Identifier: Apache-2.0
"""The inputs of parsers_test.py. A case is a kind of input and its fields."""
import itertools
import random

OPTIONS = "-Dsecret=s3cret -Dempty= -Dnested=${secret} -Dwith.dot=a=b"


def line(options):
    return "line", f"a.Module required {options};"


def file(text):
    return "file", text, OPTIONS


def section(options):
    return file(f"KafkaServer {{\n a.Module required {options};\n}};\n")


def pattern(text, subject):
    return "ssl", f"RULE:{text}/<$0>/,RULE:(?s).+/other/", subject


JAAS_OPTIONS = [
    "", 'a="b"', "a=b", 'a = "b"', 'a\n=\n"b"\r\n', 'a="b"c="d"', '"a b"="c"', 'a=""', 'a="1" a="2"', 'A="1" a="2"', "a=true",
    "user_a-b.c$1=x-y_z.9$", 'user_jörg="grün€😀"', "a=grün", 'a="b;c"', 'a="{b}=c"', "a=\"it's\"", 'a=" b "', r'a="\"b\""', r'a="b\\"',
    r'a="\a\b\f\n\r\t\v"', r'a="\q\$\/\8"', r'a="\u00fc"', r'a="\101\60\7\0"', r'a="\377\400\1234"', r'a="\ü"', r'a="C:\temp\new.keytab"',
    'a="b\\\nc"', 'a="//b"', 'a="/*b*/"', 'a="#b"', '/* a="b" */ c="d"', '/*/ a="b" */', 'a/**/=/**/b/**/', '// a="b"\n c="d"',
    '// a="b"\r c="d"\n', '// a="b"\r\n c="d"', "a=b// c\n", "/* ; */", "// ;\n", '// "\n a="b"', "a=b\v", "a=b\x01c=d", "\ta=b\f", "a",
    "a=", "=b", "a==b", "a=b=c", 'a="b', "a='b\"", 'a="b",c="d"', 'a="b", c="d"', 'a="b" \\\n c="d"', '# a="b"\n', '#a="b" c="d"\n',
    "/* a", 'a="b";', "a={b}", 'a="b" "c"', "a=b c", 'a="${secret}"', 'a="x${secret}y${secret}"', 'a="${nested}"', 'a="${with.dot}"',
    'a="${unset}"', 'a="${empty}"', 'a="x${empty}"', 'a="${}"', 'a="${/}b${file.separator}"', 'a="${secret"', 'a="$secret"',
    'a="$${secret}"', r'a="\${secret}"', 'a="${{secret}}"', 'a="${{a}}${secret}"', 'a="${{a ${secret}"', 'a="${secret}}"',
    'a="${SECRET}"', '"${secret}"="b"', 'a="${file:/b:c}"', 'a="${a${secret}}"', "a=${secret}"]
JAAS_ENTRIES = [
    *(f"a.Module {flag};" for flag in ("required", "REQUIRED", "Requisite", "sufficient", "optional", '"required"', "needed", "")),
    "a.Outer$Inner required;", '"a.Module" required;', " \n a.Module\trequired ; ", "a.Module required", "required;", ";", "",
    "// nothing\n", "/* a */ a.Module /* b */ required; // c\n", "a.Module required; b", "a.Module required;;", '"" required;']
JAAS_FILES = [
    'KafkaServer { a.One required a="1"; b.Two optional a="2"; a.One sufficient a="3"; };', "KafkaServer{a.One required;};",
    'Client { a.One required a="1"; }; KafkaServer { b.Two required; }; sasl_ssl.KafkaServer { c.Three required; };',
    '"KafkaServer" { a.One required; };', "kafkaserver { a.One required; };", "KafkaServer { };", "KafkaServer { a.One required;",
    "KafkaServer a.One required;", "{ a.One required; };", "// a\r\nKafkaServer {\r\n a.One required;\r\n};\r\n",
    "// a\rKafkaServer {\r a.One required;\r};\r", "KafkaServer { a.One required; }; /* open", "KafkaServer { a.One required; }; }",
    "# a\nKafkaServer { a.One required; };", "/* KafkaServer { a.One required; }; */ KafkaServer { b.Two required; };", "",
    'Client { a.One required a="${unset}"; }; KafkaServer { b.Two required; };', "KafkaServer { Inner { a.One required; }; };"]

SUBJECTS = ["CN=Alice,OU=Users,O=Example,C=DE", "CN=root,OU=Users,O=x", "CN=kafka-1.example,OU=Servers", r"CN=a\,b/c,O=x", "CN=JÖRG Straße",
            "CN=İıΟΔΟΣ Σ", "CN=Жук日本😀", "CN=$1\\\\", "OU=x", ""]
SSL_RULES = [
    "DEFAULT", " DEFAULT , ", "", ",DEFAULT", "RULE:^CN=(.*?),OU=Users.*$/$1/L,\n RULE:^CN=(.*?),OU=(.*)$/$1@$2/U ,DEFAULT",
    "DEFAULT,RULE:.*/x/", *(f"RULE:^CN=([^,]*).*$/$1/{letters}" for letters in ("", "L", "U", "l", "LU", "g", "/L")),
    "RULE:^CN=(?!root)([^,]+).*$/$1/,DEFAULT", "RULE:^(?=.*OU=Users)CN=([^,]+).*$/$1/", "RULE:^.*(?<=OU=)(\\w+)(?<!x).*$/$1/",
    "RULE:^CN=(?<name>[^,]+)(?:,OU=(?<unit>[^,]+))?.*$/${unit}.${name}/L", "RULE:^CN=(?<name>.*)$/${other}/", "RULE:^CN=(.*)$/${1}/",
    r"RULE:^CN=((?:\\,|[^,])+).*$/$1/", r"RULE:^CN=(.*)\/(.),.*$/$2\/$1/", "RULE:^CN=(.{1,5}),?.*$/$1,x/,DEFAULT", "RULE:.*/x/",
    "RULE:(.*)/<$1>/", "rule:a/b/,DEFAULT", "RULE:CN|CN=.*/x/", "RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L", "RULE://x/", "RULE:^.*$//",
    "RULE:(?i)^cn=([^,]+).*/$1/",
    *(f"RULE:^(C)N=(.*)$/{to}/" for to in ("$0", "$01", "$02", "$12", "$21", "$3", "$30", "$1$3", r"\$1", r"\\$1", r"\n", " $1 ", "$2ü")),
    "RULE:^CN=.*$/$1/", "RULE:^CN=.*$/$0/", "RULE:a", "RULE:a/b", "RULE:(/x/", "RULE:[/x/", "RULE:*/x/", "DEFAULTS", "DEFAULT\n",
    "RULE:a/b/\n,DEFAULT", "DEFAULT;DEFAULT"]
PATTERNS = {
    r"[\w-.]+": ["a-b.c", "a,b"], r"[\d-z]+": ["1-z", "a"], r"[\p{Alpha}-.]+": ["a-.", "1"], r"[\p{L}-_]+": ["ü-_", "1"],
    r"[\pL-_]+": ["ü-_"], r"[\s-]+": [" -"], r"[a-c-e]+": ["b-e", "d"], r"[]a]+": ["]a"], r"[^]a]+": ["b", "]"], r"[\[\]]+": ["[]"],
    r"[a&b]+": ["a&"], r"[.$^(]+": [".$^("], r"\w+": ["ab_1", "ü"], r"\d+": ["12", "٣"], r"\s+": [" \t\n", "\xa0"], r"\h\v": ["\xa0\n"],
    r"a\Rb": ["a\r\nb"], r"\W\D\S": ["üüü"], r"\p{Lower}\p{Upper}\P{Digit}": ["aBc", "üBc"], r"[\p{Alnum}\p{Punct}]+": ["a1$~", "ü"],
    r"\p{L}\p{Lu}\pN\P{L}": ["üÖ1-", "üö1-"], r"\Qa.[(\E+": ["a.[((", "ab[("], r"[\Q]-\E]+": ["]-"], r"\Qa.": ["a."],
    r"\x41\x{fc}\u00d6\t": ["AüÖ\t"], r"\0101\07\0400": ["A\a 0", "\b1\a 0"], r"(a)\1": ["aa", "ab"], r"(?<x>a)\k<x>": ["aa"],
    r"(a)?b\1": ["b"], r"a++a": ["aa"], r"(?>a+)b": ["aab"], r"a{2,3}?": ["aaa", "a"], r"\Aa\z": ["a"], r"a\Z\n": ["a\n"],
    r"a$\n": ["a\n"], r"a\b-\Bb?": ["a-"], r"(?m)a$\n^b": ["a\nb"], r"(?s)a.": ["a\n"], r"a.": ["a\n", "a\r", "a\x85", "a\u2028", "a😀"],
    r"a]}": ["a]}"], r"\=\,\@\-\ü": ["=,@-ü"], r"(?i)kiss": ["KISS"], r"(?i:a)b": ["Ab", "AB"], r"(?i)a(?-i)b": ["Ab", "AB"],
    r"(?i)[a-c]+": ["AbC"], r"(?i)jörg+": ["JöRG", "JÖRG"], r"(?i)ö+": ["öö", "öÖ"], r"(?iu)jörg": ["JÖRG"], r"(?u)(?i)[ö]": ["Ö"],
    r"(?iu:ö)(?i:ö)": ["Öö", "ÖÖ"], r"((?i)a)[ö]": ["Aö", "AÖ"], r"(?iu)k": ["\u212a"], r"(?i)\p{Lower}": ["A"], r"(?i)\p{Lu}": ["ü"],
    r"(?i)[^\p{Ll}]": ["Ü", "1"], r"(?i)\u0041\x42": ["ab"], r"a\Kb": ["ab"], r"(a)\g1": ["aa"], r"(*ACCEPT)a": ["a"],
    r"(?|(a)|(b))": ["a"], r"(a)(?1)": ["aa"], r"a(?#b)": ["a"], r"\y": ["y"], r"\N": ["a"], r"\o{101}": ["A"], r"(?J)a": ["a"],
    r"[b-a]": ["a"], r"a{2,1}": ["aa"], r"\u00": ["a"], r"\0": ["a"]}
UNSUPPORTED_PATTERNS = {
    r"[a-z&&[^b]]": "a", r"[a[b]]": "a", r"(?U)\w": "ü", r"(?d)a": "a", r"(?x)[a b]": " ", r"\p{IsAlphabetic}": "a", r"\p{InGreek}": "α",
    r"\p{javaLowerCase}": "a", r"(?i)[ö]": "Ö", r"(?i)\u00f6": "Ö", r"(?i)\xf6": "Ö", r"(?i)\Qö\E": "Ö", r"(?i)k": "\u212a",
    r"(?i)[a-z]": "\u017f", r"(a)\11": "aa1", r"\ca": "!", "a{2}{2}": "aa", r"a\b{g}": "a", r".": "\f", r"\ud83d\ude00": "😀",
    r".*(?<=a{1,2})": "a"}

PRINCIPALS = ["Alice@HOME", "alice@AWAY", "kafka/Node1.example@HOME", "app/java@AWAY", "JÖRG@HOME", "straße@home", "a/b/c@HOME", "a@b@HOME",
              "a/@HOME", "a@HO/ME", "a@", "HOST$@HOME"]
KERBEROS_RULES = [
    "DEFAULT", " DEFAULT ", "", "RULE:[1:$1]", "RULE:[2:$1]", "RULE:[2:$2.$1.$0]", "RULE:[1:$1@$0],DEFAULT", "RULE:[1:fixed]",
    "RULE:[1:$01$1]", *(f"RULE:[1:$1]{letters}" for letters in ("/L", "/U", "L", "U", "/", "/l", "//L", "/LU")),
    *(f"RULE:[1:$1@$0](.*@HOME)s/@.*//{end} , RULE:[2:$1@$0](.*@AWAY)s/@.*//{end},DEFAULT"
      for end in ("", "L", "/L", "/U", "g", "g/L", "gU")),
    "RULE:[2:$1-$2](app-.*)s/a/o/g", "RULE:[2:$1-$2](app-.*)s/a/o/", "RULE:[1:$1](lice),DEFAULT", "RULE:[1:$1](),DEFAULT",
    "RULE:[1:$1]s//-/g", "RULE:[1:$1]s/(.)(.*)/$2$1/", "RULE:[1:$1]s/(?<first>.).*/${first}/U", "RULE:[1:$1]s/^(?!A)./x/",
    "RULE:[1:$1]s/(?i)a/x/g", r"RULE:[1:$1]s/\$$//", r"RULE:[1:$1]s/$/\$/", "RULE:[1:$1]s/.+/$1/", "RULE:[1:$1]s/(.+)/$2/",
    "RULE:[1:$1]s/(.+)/$10/", "RULE:[1:$1]s/.+/${x}/", "RULE:[1:$1]s/e/@/", "RULE:[1:$1]((a|A).*)", r"RULE:[1:$1]s/\//x/", "RULE:[1:$2]",
    "RULE:[1:$]", "RULE:[:$1]", "RULE:[1:$1", "RULE:[1:$1](a", "RULE:[1:$1]([)", "RULE:[1:$1]s/a/", "RULE:[1:$1] (.*)", "default",
    "rule:[1:$1]", "DEFAULT/L"]

PROPERTIES = [
    "", "a=b", "a:b", "a b", "a", "a=", "=b", " \t\fa \t= \tb \t", "a==b", "a=:b", "a :=b", "a b=c", "a=b=c:d", "a=1\na=2", "a=1\nA=2",
    "a=b\rc=d\r\ne=f\n\n", "#a=b\n!c=d\n  # e\nf=g # h", "# a\\\nb=c", "a=b\\\n   c", "a=b\\\r\n\tc", "a=b\\\\\nc=d", "a=b\\\\\\\nc",
    "a=b\\\n\nc=d", "a=b\\\n# c\nd=e", "a=b\\ \nc=d", "a\\\n b=c", "a=b\\", "a=b\\\n", "a=\\\n  b", r"a\ b\=c\:d=e", r"a=\ b", r"\#a=b",
    r"a=\t\n\r\f\b\q\0\"", r"a=C:\temp\new", r"a=\u00fc\u20AC\ud83d\ude00", r"\u0061\u003d=b", "a=\\u00\\\n fc", r"a=\u00f", r"a=\u00fg",
    r"a=C:\users", r"a=\\u00fc", "a=\"b\" 'c'", "a=${b}", "a\vb=c", "\\\n# a\\\nb=c",
    'sasl.jaas.config=a.Module required \\\n  username="a" \\\n  password="b\\\\"c";\n']

# Both read these in the same way, or both reject them.
SAME = [
    line("a='b'"), line("a='say \"b\"'"), ("ssl", "RULE:(.*?)/<$1>/", "CN=ü"), *map(line, JAAS_OPTIONS), *map(section, JAAS_OPTIONS),
    *(("line", text) for text in JAAS_ENTRIES), *(file(f"KafkaServer {{ {text} }};") for text in JAAS_ENTRIES), *map(file, JAAS_FILES),
    *itertools.product(["ssl"], SSL_RULES, SUBJECTS),
    *(pattern(text, subject) for text, subjects in PATTERNS.items() for subject in subjects),
    *itertools.product(["kerberos"], KERBEROS_RULES, PRINCIPALS), *(("properties", text) for text in PROPERTIES)]

# Java reads these, and Cairn rejects the setting or the client.
REJECTED = [
    *(kind(options) for kind in (line, section) for options in ("a=b/c\n", '/a="b" c="d"\n', '/ a\n b="c"', 'a="b\n')),
    *itertools.starmap(pattern, UNSUPPORTED_PATTERNS.items()), ("ssl", "RULE:(.+)/$1/U", "\ufb01"),
    ("ssl", "RULE:a/b/\nDEFAULT", "a"), ("kerberos", "RULE:[3:$1],DEFAULT", "a@HOME"), ("kerberos", "DEFAULT", "a"),
    ("kerberos", "DEFAULT", "@HOME"), ("kerberos", "DEFAULT", "a\\b@HOME"), ("kerberos", "RULE:[1:$1]s/.*//", "a@HOME")]

# Java rejects these. Released versions of Cairn accept them, with this result.
EXTENSIONS = {
    **{kind(option): ["a.Module", option] for kind in (line, section)
       for option in ("a=123", "a=/b/c", "a=b/c", "a=https://b/c", "user_a@b=c!")},
    line('a="b\nc"'): ["a.Module", "a=b\nc"], section("a='b'"): ["a.Module", "a=b"],
    ("line", "a.One required; b.Two optional;"): ["a.One", "b.Two"],
    file("KafkaServer { a.One required; }"): ["a.One"],
    file("\ufeffKafkaServer { a.One required; };"): ["a.One"],
    file("KafkaServer { a.One required; }; KafkaServer { b.Two required; };"): ["a.One", "b.Two"],
    ("ssl", "RULE:a/b/ DEFAULT", "c"): ["c"], ("ssl", "RULE:(a)/$1$/", "a"): ["a$"],
    pattern("(?P<x>a)", "a"): ["<a>"], pattern(r"\p{Greek}", "α"): ["<α>"], pattern("a{b", "a{b"): ["<a{b>"],
    ("kerberos", "RULE:[1:$1](a{1,2})", "a@HOME"): ["a"], ("kerberos", "RULE:[2:$2] DEFAULT", "a@HOME"): ["a"]}

# The deliberate differences of COMPATIBILITY.md: Java's result, then Cairn's.
DIFFERENT = {("properties", "a=ü"): (["a", "Ã¼"], ["a", "ü"]), pattern("[[:digit:]]", "1"): (["other"], ["<1>"])}


def random_cases(count):
    """Sequences of the pieces that each syntax gives a meaning; always the same ones."""
    draw = random.Random(1)

    def text(*pieces):
        return "".join(draw.choices(pieces, k=draw.randint(1, 7)))
    for _ in range(count):
        options = text(" a=", " b=c", ' d="e"', "f", "1", ".", "-", '"', "'", "\\", "/", "//", "/*", "*/", "\n", "\r", " ", "ü",
                       "${secret}")
        yield from (line(options + "\n"), section(options + "\n"))
        yield "properties", text("a", "b", "=", ":", " ", "\t", "\\", "\\\n", "\n", "\r", "#", "!", "\\u0041", "n")
        yield pattern(text("a", "B", "ö", ".", "*", "+", "?", "|", "(a)", "(", ")", "[", "[^", "]", "-", "^", "$", r"\w", r"\1",
                           "(?i)", "{2}"), text("a", "a", "b", "Ö", "-")[:2])
