"""MkDocs hooks that let the same Markdown files work in the repository and on the site."""

import logging
import posixpath
import re
from pathlib import Path

from mkdocs.structure.files import File

ROOT = Path(__file__).parent.parent
ROOT_PAGES = ["ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "RELEASING.md"]
LOGO = ROOT / "features/admin/console/src/main/resources/io/kvorum/console/logo.svg"
RELATIVE_LINK = re.compile(r"\[([^\[\]]*)\]\((?!\w+:)([^)#\s]+)(#[^)\s]*)?\)")
LIST_AFTER_PARAGRAPH = re.compile(r"^((?![*\s]|\d+\. ).+|\*\*.+)\n(?=\* |1\. )", re.MULTILINE)

log = logging.getLogger("mkdocs.hooks")


def on_files(files, config):
    """Adds the top-level documents and the console's logo to the site."""
    files.append(File.generated(config, "assets/logo.svg", abs_src_path=str(LOGO)))
    for name in ROOT_PAGES:
        files.append(File.generated(config, name, abs_src_path=str(ROOT / name)))


def on_page_markdown(markdown, page, config, files):
    """Resolves links against the repository. A target outside the site links to repo_url, if set."""
    directory = Path(page.file.abs_src_path).parent

    def rewrite(link):
        text, anchor = link[1], link[3] or ""
        target = (directory / link[2]).resolve()
        if not target.exists():
            log.warning("%s links to %s, which does not exist", page.file.src_uri, link[2])
            return text
        path = target.relative_to(ROOT.resolve()).as_posix()
        uri = path.removeprefix("docs/")
        for candidate in (uri, f"{uri}/index.md", f"{uri}/README.md"):
            if candidate in files.src_uris:
                relative = posixpath.relpath(candidate, posixpath.dirname(page.file.src_uri) or ".")
                return f"[{text}]({relative}{anchor})"
        if config.repo_url:
            return f"[{text}]({config.repo_url}/blob/main/{path}{anchor})"
        return f'<abbr title="{path}">{text}</abbr>'

    # Unlike CommonMark, Python-Markdown requires a blank line before a list.
    return RELATIVE_LINK.sub(rewrite, LIST_AFTER_PARAGRAPH.sub("\\1\n\n", markdown))
