"""Compiles and lints the extension against the headers of a configured rAthena. Usage: extension_lint.py TREE

Prints "passed: NAME" or "failed: NAME: CAUSE" for each check. The tree does not change: the tools read a view of
symbolic links that has the extension in src/custom. The tree's own warnings are ignored.
"""

import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import extension_adapter

# The sources that include the hook files.
UNITS: tuple[str, ...] = ("atcommand.cpp", "script.cpp")
# An installation has a source for each header of `units`. One source for all of them is quicker to check.
JOINED_UNITS: str = "athena_mesh.cpp"
# These use what is private to a unit, and cannot compile without it.
PARTS_OF_UNITS: tuple[str, ...] = ("atcommand_access.hpp", "script_access.hpp", "own_ports.hpp")
TIDY_SETTINGS: Path = Path(__file__).resolve().with_name("clang-tidy.yml")
# Only options that affect declarations are kept, as in Sources/Rathena/Tree/Build/CompileCommand.swift.
VALUE_OPTIONS: tuple[str, ...] = ("-isystem", "-iquote", "-idirafter", "-include", "-I", "-D", "-U")
KEPT_PREFIXES: tuple[str, ...] = (
    "-std=", "-m32", "-m64", "-mms-bitfields", "-fpack-struct", "-fshort-enums", "-fsigned-char", "-funsigned-char",
    "-fpermissive", "-fms-extensions", "-pthread", "--sysroot=",
)  # fmt: skip
CMAKE_TARGET: str = "src/map/CMakeFiles/map-server.dir"
INSTALLED_BLOCK: bytes = rb"(?s)// athena-mesh extension: begin.*?// athena-mesh extension: end"


class Unusable(Exception):
    """The tree does not allow the checks."""


@dataclass(frozen=True)
class Build:
    """The words of a compile command, and the base of its relative paths."""

    words: list[str]
    folder: Path


def read_build(tree: Path) -> Build:
    """From the build that was configured last: `configure`, or CMake in the root or in a folder of the root."""
    makefile = tree / "src/map/Makefile"
    cmake = [cache.parent for cache in [*tree.glob("CMakeCache.txt"), *tree.glob("*/CMakeCache.txt")]]
    files = [folder / name for folder in cmake for name in (f"{CMAKE_TARGET}/flags.make", "build.ninja")]
    files = [file for file in files + ([] if tree in cmake else [makefile]) if file.exists()]
    if not files:
        raise Unusable(f"{tree} is not configured: it has neither src/map/Makefile nor a CMake build")
    file = max(files, key=lambda file: file.stat().st_mtime)
    if file == makefile:
        command = ["make", "--dry-run", f"--what-if={UNITS[0]}", "obj/atcommand.o"]
        output = subprocess.run(command, cwd=file.parent, capture_output=True, text=True, check=False).stdout
        lines, folder = [line for line in output.replace("\\\n", " ").splitlines() if " -c " in line], file.parent
    elif file.name == "flags.make":
        lines, folder = re.findall(r"(?m)^CXX_(?:DEFINES|INCLUDES|FLAGS) =(.*)", file.read_text()), file.parents[2]
    else:
        rule = file.read_text().partition(f"build {CMAKE_TARGET}/{UNITS[0]}.o:")[2].partition("\n\n")[0]
        lines, folder = re.findall(r"(?m)^ +(?:DEFINES|INCLUDES|FLAGS) =(.*)", rule), file.parent
    if not lines:
        raise Unusable(f"{file} has no command that compiles {UNITS[0]}")
    return Build(shlex.split(" ".join(lines)), folder)


def options_in_view(build: Build, tree: Path, view: Path) -> list[str]:
    options: list[str] = []
    words = iter(build.words)
    for word in words:
        if option := next((option for option in VALUE_OPTIONS if word.startswith(option)), None):
            value = word.removeprefix(option) or next(words)
            if option not in ("-D", "-U"):
                path = Path(os.path.normpath(build.folder / value))
                value = str(view / path.relative_to(tree) if path.is_relative_to(tree) else path)
            options += [option, value]
        elif word.startswith(KEPT_PREFIXES):
            options.append(word)
    return options


def make_view(tree: Path, extension: Path, view: Path) -> None:
    """The folders of src are real, so that an include such as "../custom/script.inc" stays in the view."""
    if view.exists():
        shutil.rmtree(view)
    custom = view / "src/custom"

    def ignored(folder: str, names: list[str]) -> list[str]:
        return ["obj", "obj-gen", "CMakeFiles"] + (["mesh"] if Path(folder) == tree / "src/custom" else [])

    shutil.copytree(tree / "src", view / "src", copy_function=os.symlink, ignore=ignored)
    shutil.copytree(extension / "mesh", custom / "mesh", copy_function=os.symlink)
    for entry in tree.iterdir():
        if entry.name != "src":
            (view / entry.name).symlink_to(entry)
    # As in an installation, a hook goes to the top of the tree's own file.
    for hook in (extension / "hooks").iterdir():
        own = re.sub(INSTALLED_BLOCK, b"", (custom / hook.name).read_bytes()).removeprefix(b"\xef\xbb\xbf")
        (custom / hook.name).unlink()
        (custom / hook.name).write_bytes(hook.read_bytes() + own)
    headers = sorted(header.name for header in extension.glob("mesh/rathena/units/*.hpp"))
    lines = [f"#include <custom/mesh/rathena/units/{name}>\n" for name in headers]
    (view / "src/map" / JOINED_UNITS).write_text("".join(lines))


def problems(output: str, extension: Path, view: Path) -> list[str]:
    """All errors, and the warnings in the extension's files, with the paths of the checkout."""
    found: dict[str, None] = {}
    pattern = r"(?m)^(.+?):(\d+):(?:\d+:)? (warning|error|fatal error): (.*)"
    for name, line, level, text in re.findall(pattern, output):
        path = Path(os.path.normpath(name))
        hook = extension / "hooks" / path.name
        if path.is_relative_to(view / "src/custom/mesh"):
            path = extension / path.relative_to(view / "src/custom")
        elif path.parent == view / "src/custom" and hook.exists() and int(line) <= hook.read_text().count("\n"):
            path = hook
        elif level == "warning":
            continue
        found[f"{os.path.relpath(path)}:{line}: {level}: {text}"] = None
    return list(found)


def included_files(rule: Path) -> list[Path]:
    """Reads the output of the compiler's -MD."""
    return [Path(os.path.normpath(name)) for name in shlex.split(rule.read_text().replace("\\\n", " "))[1:]]


def fingerprint(command: list[str], rule: Path) -> str:
    """Changes with the tool, its options, these checks and every file that the unit has included."""
    version = subprocess.run([command[0], "--version"], capture_output=True, check=True).stdout
    digest = hashlib.sha256(version + shlex.join(command).encode())
    for file in [Path(__file__), TIDY_SETTINGS, *included_files(rule)]:
        digest.update(hashlib.sha256(file.read_bytes()).digest() if file.exists() else b"missing")
    return digest.hexdigest()


def check(command: list[str], rule: Path, extension: Path, view: Path) -> list[str]:
    """Runs the command, unless it has passed on the same input."""
    stamp = rule.with_suffix(f".{Path(command[0]).name}.passed")
    before = fingerprint(command, rule) if rule.exists() else None
    if stamp.exists() and stamp.read_text() == before:
        return []
    start = view / "started"
    start.touch()
    result = subprocess.run(command, capture_output=True, check=False, env=os.environ | {"LC_ALL": "C"})
    output = (result.stdout + result.stderr).decode(errors="replace")
    found = problems(output, extension, view)
    if result.returncode != 0 and not found:
        found = [f"{command[0]} exited with status {result.returncode}: {output[-300:]!r}"]
    # A file that was edited meanwhile may not have been checked.
    if not found and all(file.stat().st_mtime_ns <= start.stat().st_mtime_ns for file in included_files(rule)):
        stamp.write_text(fingerprint(command, rule))
    return found


def separate_headers(view: Path) -> list[str]:
    """Returns a command that compiles each header once, with only the declarations that its own includes give it.

    Each is a Clang submodule. Each gets the standard library for free, since parsing that per header takes minutes.
    """
    sources, copy = view / "src/custom/mesh", view / "separate"
    shutil.copytree(sources, copy)
    texts = {file: file.read_text() for file in sorted(copy.rglob("*.hpp")) if file.name not in PARTS_OF_UNITS}
    system = {line for text in texts.values() for line in re.findall(r"(?m)^#include <(?!custom/).*(?<!\.hpp)>\n", text)}
    library = copy / "standard_library.h"
    library.write_text("".join(sorted(system)))
    for file, text in texts.items():
        file.write_text(f'#include "{library}"\n#line 1 "{sources / file.relative_to(copy)}"\n{text}')
    parts = [f'module m{number} {{ header "{file}" export * }}\n' for number, file in enumerate([library, *texts])]
    (copy / "all.modulemap").write_text(f"module all {{\n{''.join(parts)}}}\n")
    # Debian's clang-tidy comes with a compiler, which is not in PATH under this name.
    compiler = Path(shutil.which("clang-tidy") or "clang-tidy").resolve().with_name("clang++")
    return [
        str(compiler), "-w", "-c", "-o", str(copy / "all.pcm"), "-ferror-limit=0", "-fmodules", "-fno-implicit-module-maps",
        "-fmodule-name=all", "-Xclang", "-emit-module", "-Xclang", "-fmodules-local-submodule-visibility",
        "-x", "c++", str(copy / "all.modulemap"),
    ]  # fmt: skip


def run_checks(tree: Path, extension: Path, scratch: Path) -> Iterator[tuple[str, list[str]]]:
    """Yields the name and the problems of each check. Nothing follows a unit that does not compile."""
    view = scratch / "view"
    options = ["-I", str(view / "src"), *options_in_view(read_build(tree), tree, view)]
    make_view(tree, extension, view)
    units = {str(view / "src/map" / unit): scratch / f"{unit}.d" for unit in (*UNITS, JOINED_UNITS)}
    for source, rule in units.items():
        # Without the tracking, a warning in one of the tree's macros is located where the macro is used.
        command = ["g++", "-fsyntax-only", "-Wall", "-Wextra", "-ftrack-macro-expansion=0", "-MD", "-MF", str(rule)]
        found = check([*command, *options, source], rule, extension, view)
        yield f"g++ accepts the extension in {Path(source).name}", found
        if found:
            return
    included = {file for rule in units.values() for file in included_files(rule)}
    headers = sorted(header.relative_to(extension) for header in (extension / "mesh/rathena").rglob("*.hpp"))
    missed = [f"{header} is not included" for header in headers if view / "src/custom" / header not in included]
    yield "every header of extension/mesh/rathena is compiled", missed
    yield "no call bypasses the adapter", extension_adapter.check(extension, tree)
    command = [*separate_headers(view), *options]
    yield "each header compiles alone", check(command, scratch / f"{JOINED_UNITS}.d", extension, view)
    for source, rule in units.items():
        command = ["clang-tidy", "--quiet", f"--config-file={TIDY_SETTINGS}", source, "--", "-w", *options]
        yield f"clang-tidy accepts the extension in {Path(source).name}", check(command, rule, extension, view)


def main(tree: Path) -> int:
    status = 0
    try:
        for name, found in run_checks(tree, Path("extension").resolve(), Path(".build-extension/rathena").resolve()):
            print("\n".join(f"failed: {name}: {problem}" for problem in found) or f"passed: {name}", flush=True)
            status |= bool(found)
    except Unusable as error:
        print(f"failed: the extension cannot be compiled: {error}")
        return 1
    return status


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve()))
