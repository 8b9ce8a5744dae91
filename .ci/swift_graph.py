"""Finds the Swift test modules that a change to a module can affect, from the sources' imports and launched programs."""

import re
from pathlib import Path

# The folders that hold one module per entry.
GROUPS: tuple[str, ...] = (
    "Sources/Core", "Sources/Rathena", "Sources/Operator", "Sources/System", "Sources/Demo", "Sources/Programs",
    "Tests/Support", "Tests/Benchmarks",
)  # fmt: skip
IMPORT: re.Pattern[str] = re.compile(
    r"^[ \t]*(?:@\w+(?:\(\w+\))? +|(?:public|package|internal|fileprivate|private) +)*"
    r"import +(?:(?:struct|class|enum|protocol|typealias|func|let|var) +)?(\w+)",
    re.MULTILINE,
)
# Sources launch `folder + "/mesh-sql"`, and their messages name programs too. Tests also list bare names.
LAUNCH: re.Pattern[str] = re.compile(r'"/(mesh-[a-z]+)(?:\.so)?"')
LAUNCH_IN_TEST: re.Pattern[str] = re.compile(r'[/"](mesh-[a-z]+)(?:\.so)?"')
# Most tests import it only for scratch folders and databases. Those that start a lab name its programs themselves.
LAB: str = "MeshLab"
# It reads the sources of all modules.
ARCHITECTURE: str = "ArchitectureTests"


class SwiftGraph:
    def __init__(self, root: Path) -> None:
        manifest = (root / "Package.swift").read_text()
        named = {path: name for name, path in re.findall(r'\(\s*"([\w-]+)",[^()]*path: "([^"]+)"', manifest)}
        found = [*root.glob("Sources/*"), *root.glob("Tests/*Tests")]
        found += [entry for group in GROUPS for entry in root.glob(f"{group}/*")]
        paths = {str(entry.relative_to(root)) for entry in found if entry.is_dir()} - set(GROUPS) | named.keys()
        self.folders: dict[str, str] = {named.get(path, Path(path).name): path for path in paths}
        self.tests: set[str] = {name for name in self.folders if name.endswith("Tests")}
        self._uses: dict[str, set[str]] = {}
        for name, folder in self.folders.items():
            text = "\n".join(file.read_text(errors="replace") for file in (root / folder).rglob("*.swift"))
            launched = [] if name == LAB else (LAUNCH_IN_TEST if name in self.tests else LAUNCH).findall(text)
            self._uses[name] = {*IMPORT.findall(text), *launched}

    def module_of(self, path: str) -> str | None:
        return next((name for name, folder in self.folders.items() if path.startswith(folder + "/")), None)

    def tests_of(self, module: str) -> set[str]:
        users = {module}
        while added := {name for name, used in self._uses.items() if used & users} - users:
            users |= added
        is_checked = self.folders[module].startswith(("Sources/", *GROUPS))
        return (users | ({ARCHITECTURE} if is_checked else set())) & self.tests
