"""Builds the manual with MkDocs, and checks it. scripts/manual, the Debian package and tests/checks/site.sh call this.

usage: build.py TREE COMMAND-PAGE OUTPUT

COMMAND-PAGE is the quadhsm.1 of a build. OUTPUT is replaced.

The Markdown is written for the repository, so MkDocs gets copies with other links. A link to Markdown outside doc/ brings
that page into the manual. A link to any other file or folder leads to a page that shows the linked files of this folder.

The search is for owners, so it leaves out the developer's book.
"""
import json
import pathlib
import posixpath
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator

import links
import manpages

# The pages that no other rule of navigation() places. An entry is a path in the tree.
EVALUATE = ["README.md", "doc/try.md", "doc/concepts.md", "doc/guarantees.md", "doc/known-limitations.md"]
FIRST_GUIDES = ["doc/guides/README.md", "doc/guides/tutorial.md"]
REFERENCE = ["doc/troubleshooting.md", "doc/glossary.md", "doc/requirements.md", "doc/platforms.md", "NEWS.md", "doc/releases.md",
             "doc/upgrading.md", "doc/limits.md", "doc/findings.md", "doc/alerts.md", "doc/metrics.md", "doc/mechanisms.md",
             "doc/dialects.md", "doc/roles.md", "doc/consistency.md", "doc/performance.md", "doc/threat-model.md",
             "SECURITY.md"]
INTERNALS = ["doc/architecture.md", "doc/raft-guard.md", "doc/history.md"]
DEVELOPMENT = ["CONTRIBUTING.md", "HACKING.md", "doc/internals/source.md", "doc/internals/recipes.md", "doc/testing.md",
               "doc/releasing.md", "doc/conformance.md"]
# The guides name these files without linking to each.
EXAMPLES = ["conf", "conf/deploy", "doc/examples"]

GUIDES = FIRST_GUIDES[0]
BOOK = "Developer's book"  # the part that the search leaves out
IMAGES = (".png", ".svg")
LANGUAGES = {".c": "c", ".go": "go", ".h": "c", ".java": "java", ".js": "javascript", ".json": "json", ".py": "python",
             ".yaml": "yaml", ".yml": "yaml"}
# Code and headings stay as they are. Then come links, images in HTML, and references to man pages.
MARKUP = re.compile(r"""^[ ]*```.*?^[ ]*```$ | ^\#[^\n]* | (?P<ticks>`+).+?(?P=ticks)
                        | (?P<text>\[(?:`[^`]*`|[^][`])*\])\((?P<link>[^)\s]+)\) | <img[ ]src="(?P<image>[^"]+)"
                        | (?P<man>\bquadhsm[\w.-]*\(\d\))""", re.M | re.S | re.X)

Entry = str | dict[str, list["Entry"]]


def place_of(path: str) -> str:
    """The path in the manual for a page or an image of the tree."""
    return "index.md" if path == "README.md" else path.removeprefix("doc/")


def resolve(page: str, link: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), link))


def places_in(entries: list[Entry], part: str = "") -> Iterator[str]:
    """Yields the pages of the navigation, or only those of one of its parts."""
    for entry in entries:
        if isinstance(entry, str):
            yield entry
        else:
            yield from (place for title, inner in entry.items() if part in ("", title) for place in places_in(inner))


class Manual:
    def __init__(self, tree: pathlib.Path, command_page: pathlib.Path) -> None:
        self.tree = tree
        self.pages, self.man_pages = manpages.convert(tree / "doc/man", command_page)
        self.documents = self.find("doc/**/*.md")
        self.images: set[str] = set()
        self.listings: dict[str, set[str]] = {}  # the names of the files, by folder
        for folder in EXAMPLES:
            self.include(folder, "")
        self.documents += [path for path in EVALUATE + REFERENCE + DEVELOPMENT if path not in self.documents]
        for path in self.documents:  # the list grows while links are followed
            self.pages[place_of(path)] = self.relink(path)
        for folder, names in sorted(self.listings.items()):
            self.pages[f"files/{folder}.md"] = self.listing(folder, names)

    def find(self, pattern: str) -> list[str]:
        return sorted(str(path.relative_to(self.tree)) for path in self.tree.glob(pattern))

    def read(self, path: str) -> str:
        return (self.tree / path).read_text(encoding="utf-8")

    def include(self, path: str, anchor: str) -> str:
        """Takes a file or folder of the tree into the manual, and returns its place."""
        folder, name = posixpath.split(path)
        if (self.tree / path).is_dir():
            pages = self.find(f"{path}/README.md") or self.find(f"{path}/*.md")
            if pages:
                return self.include(pages[0], "")
            self.listings.setdefault(path, set()).update(file.name for file in (self.tree / path).iterdir()
                                                         if file.is_file() and not re.search(r"^[.#]|~$", file.name))
            return f"files/{path}.md"
        if path.startswith("doc/man/"):
            return f"man/{name.removesuffix('.in')}.md{anchor}"
        if path.endswith(IMAGES):
            self.images.add(path)
        elif not path.endswith(".md"):
            self.listings.setdefault(folder or "top", set()).add(name)
            return f"files/{folder or 'top'}.md#{name}"
        elif path not in self.documents:
            self.documents.append(path)
        return place_of(path) + anchor

    def relink(self, page: str) -> str:
        def relative(place: str) -> str:
            return posixpath.relpath(place, posixpath.dirname(place_of(page)) or ".")

        def moved(link: str) -> str:
            name, mark, anchor = link.partition("#")
            path = resolve(page, name)
            if not name or ":" in name or path.startswith(("/", "..")) or not (self.tree / path).exists():
                return link  # links.py judges it
            return relative(self.include(path, mark + anchor))

        def replace(found: re.Match[str]) -> str:
            if found["link"]:
                return f"{found['text']}({moved(found['link'])})"
            if found["image"]:
                return f'<img src="{moved(found["image"])}"'
            if found["man"] in self.man_pages:
                return f"[{found['man']}]({relative(self.man_pages[found['man']])})"
            return found[0]

        return MARKUP.sub(replace, self.read(page))

    def listing(self, folder: str, names: set[str]) -> str:
        page = f"# {folder}/\n\nThese files are in the source tree.\n"
        for name in sorted(names):
            text = self.read(name if folder == "top" else f"{folder}/{name}").rstrip()
            page += f"\n## {name} {{#{name}}}\n\n````{LANGUAGES.get(posixpath.splitext(name)[1], '')}\n{text}\n````\n"
        return page

    def linked(self, page: str, text: str, folder: str) -> list[str]:
        """The pages of @folder to which @text, a part of @page, links."""
        paths = (resolve(page, link) for link in re.findall(r"\]\(([^)#]+\.md)[)#]", text))
        return [path for path in paths if posixpath.dirname(path) == folder]

    def navigation(self) -> list[Entry]:
        placed = set()

        def pages(paths: Iterable[str]) -> list[Entry]:
            """A page stands only where it is named first."""
            new = [place for place in dict.fromkeys(map(place_of, paths)) if place not in placed]
            placed.update(new)
            return list(new)

        def section(title: str, paths: Iterable[str]) -> list[Entry]:
            """MkDocs would make a dead link of an empty section."""
            entries = pages(paths)
            return [{title: entries}] if entries else []

        def generated(title: str, pattern: str) -> list[Entry]:
            return section(title, (page for page in self.pages if re.match(pattern, page)))

        guides = pages(FIRST_GUIDES)
        for title, text in re.findall(r"^## ([^\n]*)(.*?)(?=^## |\Z)", self.read(GUIDES), re.M | re.S):
            guides += section(title, self.linked(GUIDES, text, "doc/guides"))
        subsystems = self.linked(INTERNALS[0], self.read(INTERNALS[0]), "doc/internals") + self.find("doc/internals/*.md")
        outside = [path for path in self.documents if not path.startswith("doc/")]
        return [
            {"Evaluate": pages(EVALUATE)},
            {"Guides": guides},
            {"Reference": pages(REFERENCE) + generated("Commands", "commands/") + generated("Man pages", r"man/.*[^3]\.md")
             + generated("The C library", "man/") + generated("Files", "files/")},
            {BOOK: pages(INTERNALS) + section("Development", DEVELOPMENT + outside) + section("Subsystems", subsystems)
             + section("Decisions", self.find("doc/decisions/*.md"))},
        ]

    def write(self, folder: pathlib.Path) -> None:
        here = pathlib.Path(__file__).parent
        files = {f"pages/{place}": text.encode() for place, text in self.pages.items()}
        files |= {f"pages/{place_of(path)}": (self.tree / path).read_bytes() for path in self.images}
        files["theme/main.html"] = (here / "main.html").read_bytes()
        files["pages/site.css"] = (here / "site.css").read_bytes()
        files["mkdocs.yml"] = (here / "mkdocs.yml").read_bytes() + f"nav: {json.dumps(self.navigation())}\n".encode()
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)


def prune(site: pathlib.Path) -> None:
    """Removes the search for other languages, the source maps, and the pages that need the address of a server."""
    shutil.rmtree(site / "assets/javascripts/lunr", ignore_errors=True)
    for path in [*site.rglob("*.map"), *site.glob("sitemap.xml*"), *site.glob("404.html")]:
        path.unlink()


def leave_out_of_search(site: pathlib.Path, places: Iterable[str]) -> None:
    """Material 8.2 has no setting for this, so the pages are removed from the finished index."""
    pages = {place.removesuffix("README.md") + "index.html" if posixpath.basename(place) == "README.md"
             else place.removesuffix(".md") + ".html" for place in places}
    path = site / "search/search_index.json"
    index = json.loads(path.read_text(encoding="utf-8"))
    index["docs"] = [entry for entry in index["docs"] if entry["location"].partition("#")[0] not in pages]
    path.write_text(json.dumps(index, sort_keys=True, separators=(",", ":")), encoding="utf-8")


def main() -> int:
    tree, command_page, site = (pathlib.Path(argument).resolve() for argument in sys.argv[1:])
    manual = Manual(tree, command_page)
    with tempfile.TemporaryDirectory() as folder:
        manual.write(pathlib.Path(folder))
        if subprocess.run(["mkdocs", "build", "--quiet", "--site-dir", site], cwd=folder).returncode != 0:
            return 1
    prune(site)
    leave_out_of_search(site, places_in(manual.navigation(), BOOK))
    return links.report(site)


if __name__ == "__main__":
    sys.exit(main())
