"""Turns the man pages into pages of the manual. mandoc formats the text, and the headings become Markdown, because MkDocs
takes only such headings into its tables of contents and its search results."""
import html
import pathlib
import re
import subprocess

COMMAND_PAGE = "man/quadhsm.1.md"
COMMAND_ITEM = "\n.It Cm quadhsm"


def to_markdown(mdoc: str, name: str, known: dict[str, str]) -> str:
    """@name is the path of the new page, and @known gives the page for a reference such as "quadhsm(1)"."""
    def reference(found: re.Match[str]) -> str:
        if found[1] not in known:
            return found[1]
        return f'<a href="{"../" * name.count("/")}{known[found[1]].removesuffix(".md")}.html">{found[1]}</a>'

    text = subprocess.run(["mandoc", "-Thtml", "-Ofragment"], input=mdoc, stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout
    text = text[text.index("<section"):text.rindex("</section>")]
    text = re.sub(r"</?section[^>]*>", "", text)
    text = re.sub(r'<a class="Xr"[^>]*>([^<]*)</a>', reference, text)
    text = re.sub(r'<a class="permalink"[^>]*>(.*?)</a>', r"\1", text, flags=re.S)
    # After the text before the first heading, each section has four parts.
    parts = re.split(r'<h\d class="(S[hs])"(?: id="([^"]*)")?>(.*?)</h\d>', text, flags=re.S)[1:]
    page = ""
    for macro, anchor, title, body in zip(*(parts[i::4] for i in range(4))):
        title = " ".join(html.unescape(re.sub(r"<[^>]*>", "", title)).split())
        if title.startswith("quadhsm ") or not anchor:
            anchor = title.replace(" ", "-")
        page += f'\n{"##" if macro == "Sh" else "###"} {title.capitalize() if title.isupper() else title} {{#{anchor}}}\n\n'
        page += f'<div class="man">\n{body.strip()}\n</div>\n' if body.strip() else ""
    return page


def split_commands(mdoc: str) -> tuple[str, dict[str, str]]:
    """Takes the commands out of quadhsm(1), as src/cli/manual/manual.c prints them. Returns the page with an empty section
    COMMANDS, and for the title of each group a page in which each command is a section."""
    found = re.search(r"^\.Sh COMMANDS\n(.*?)(?=^\.Sh )", mdoc, re.M | re.S)
    if found is None:
        return mdoc, {}
    head = mdoc[:mdoc.index("\n.Sh ") + 1]
    groups = {}
    for title, items in re.findall(r"^\.Ss ([^\n]*)\n\.Bl [^\n]*\n(.*?)^\.El\n(?=\.Ss |\Z)", found[1], re.M | re.S):
        sections = re.sub(r"^\.It (Cm (quadhsm(?: (?:\\&)?[a-z]\S*)+).*)", r".Sh \2\n.\1\n.Pp", items, flags=re.M)
        groups[title] = head + sections
    return mdoc[:found.start(1)] + mdoc[found.end(1):], groups


def plain(roff: str) -> str:
    return roff.replace("\\&", "").replace("\\-", "-").replace("\\(aq", "'").replace(" ,", ",")


def convert(folder: pathlib.Path, command_page: pathlib.Path) -> tuple[dict[str, str], dict[str, str]]:
    """Returns the Markdown of each new page by its path, and the page for each reference such as "quadhsm_verify(3)"."""
    whole = command_page.read_text(encoding="utf-8")
    sources = {COMMAND_PAGE: whole}
    sources |= {f"man/{path.name}.md": path.read_text(encoding="utf-8") for path in sorted(folder.rglob("*.[1-8]"))}
    known = {f"{name}({page[-4]})": page for page, mdoc in sources.items()
             for name in re.findall(r"^\.Nm (\S+)", plain(mdoc.split("\n.Nd ")[0]), re.M)}
    sources[COMMAND_PAGE], groups = split_commands(whole)
    pages = {page: f"# {page[4:-5]}({page[-4]})\n{to_markdown(mdoc, page, known)}" for page, mdoc in sources.items()}
    overview = ""
    for title, mdoc in groups.items():
        group, _, summary = plain(title).partition(": ")
        page = f"commands/{group.lower().replace(' ', '-')}.md"
        heading = f"quadhsm {group}" if summary else group
        pages[page] = f"# {heading}\n\n{summary[:1].upper() + summary[1:] + '. ' if summary else ''}"
        pages[page] += f"The [common options](../{COMMAND_PAGE}#COMMON_OPTIONS) are in quadhsm(1).\n{to_markdown(mdoc, page, known)}"
        links = [f"[{command.removeprefix(heading + ' ')}](../{page}#{anchor})"
                 for command, anchor in re.findall(r"^## (.*) \{#(.*)\}$", pages[page], re.M)]
        overview += f"| [{heading}](../{page}) | {summary} | {', '.join(links)} |\n"
    commands = whole.count(COMMAND_ITEM) - sources[COMMAND_PAGE].count(COMMAND_ITEM)
    if overview.count("#quadhsm-") != commands or (".Sh COMMANDS" in whole and commands == 0):
        raise SystemExit(f"{command_page}: some of the {commands} commands got no section: adapt split_commands() to the page")
    overview = f"| group | purpose | commands |\n| --- | --- | --- |\n{overview}"
    pages[COMMAND_PAGE] = pages[COMMAND_PAGE].replace("{#COMMANDS}\n\n", f"{{#COMMANDS}}\n\n{overview}")
    return pages, known
