# SPDX-License-Identifier: Apache-2.0
"""Checks the relative links of a Markdown page."""
import collections
import functools
import re
import urllib.parse

# Inline links and images, link definitions, and HTML attributes.
LINK = re.compile(r"""\]\(\s*<?([^\s)>]+)|^ {0,3}\[[^]^]+\]:[ \t]+<?([^\s>]+)|\b(?:href|src|srcset)="([^"]+)["]""", re.MULTILINE)


def blank_out(pattern, text):
    """Removes the matches but keeps the line numbers."""
    return re.sub(pattern, lambda match: "\n" * match[0].count("\n"), text, flags=re.MULTILINE | re.DOTALL)


def prose(page):
    return blank_out(r"^[ \t]*(```+|~~~+).*?^[ \t]*\1|<!--.*?-->", page.read_text())


@functools.cache
def anchors(page):
    """The anchors that GitHub derives from a page's headings, and the explicit ones."""
    text = prose(page)
    found = set(re.findall(r'<a (?:id|name)="([^"]+)"', text))
    seen = collections.Counter()
    for heading in re.findall(r"^#{1,6} +(.*?)[ #]*$", text, re.MULTILINE):
        slug = re.sub(r"[^\w -]", "", re.sub(r"\]\([^)]*\)", "", heading).lower()).replace(" ", "-")
        found.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
        seen[slug] += 1
    return found


def broken_links(page):
    """The line number and target of each relative link that does not resolve."""
    text = blank_out(r"(`+)(?:(?!\n\n).)+?\1", prose(page))
    for match in LINK.finditer(text):
        link = match[match.lastindex]
        url = urllib.parse.urlsplit(link)
        if url.scheme or url.netloc:
            continue
        target = page.parent / urllib.parse.unquote(url.path) if url.path else page
        if not target.exists() or (url.fragment and target.suffix == ".md" and urllib.parse.unquote(url.fragment) not in anchors(target)):
            yield text.count("\n", 0, match.start()) + 1, link
