"""Checks the HTML of a built manual, and prints each breach.

usage: links.py FOLDER

* Each link leads to a file of the manual, and to an anchor that the file has. Only <a> may lead to another host.
* No style sheet loads anything that the manual lacks.
* The navigation of the first page has every page.
"""
import html
import pathlib
import posixpath
import re
import sys
import urllib.parse
from collections.abc import Iterator

# MkDocs and mandoc escape "<" in text, and the pages are too many for Python's HTML parser to be quick.
ADDRESS = re.compile(r"""<(\w+)\s(?:[^>]*?\s)??(?:href|src|srcset|data|poster)=("[^"]*"|'[^']*'|[^\s>]*)""", re.I)
STYLE_ADDRESS = re.compile(r"""(?:url\(\s*["']?|@import\s*["'])([^"')]+)""")
STYLE = re.compile(r'<style.*?</style>| style="[^"]*"', re.S)


def breaches(site: pathlib.Path) -> Iterator[str]:
    files = {str(path.relative_to(site)) for path in site.rglob("*") if path.is_file()}
    texts = {name: (site / name).read_text(encoding="utf-8") for name in sorted(files) if name.endswith((".html", ".css"))}
    anchors = {name: set(map(html.unescape, re.findall(r' id="([^"]*)"', text))) for name, text in texts.items()}

    for name, text in texts.items():
        styles = text if name.endswith(".css") else " ".join(STYLE.findall(text))
        addresses = [] if name.endswith(".css") else [(tag, quoted.strip("\"'")) for tag, quoted in ADDRESS.findall(text)]
        for tag, address in sorted({*addresses, *(("style", address) for address in STYLE_ADDRESS.findall(styles))}):
            url = urllib.parse.urlsplit(html.unescape(address))
            if url.scheme or url.netloc:
                if tag != "a" and url.scheme != "data":
                    yield f"{name}: loads {address} from another host"
                continue
            target = posixpath.normpath(posixpath.join(posixpath.dirname(name), urllib.parse.unquote(url.path))) if url.path else name
            if target not in files:
                yield f"{name}: links to {address}, which is not in the manual"
            elif url.fragment and urllib.parse.unquote(url.fragment) not in anchors.get(target, ()):
                yield f"{name}: links to {address}, which is no anchor"

    navigation = re.findall(r'<a href="([^"#]+)" class="md-nav__link', texts.get("index.html", ""))
    for name in sorted({"index.html", *texts} - set(navigation)):
        if name.endswith(".html"):
            yield f"{name}: is not in the navigation: link to it in doc/guides/README.md, or name it in scripts/site/build.py"


def report(site: pathlib.Path) -> int:
    found = list(breaches(site))
    for breach in found:
        print(breach)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(report(pathlib.Path(sys.argv[1])))
