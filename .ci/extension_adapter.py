"""Finds the uses of rAthena's functions that an override in src/custom/mesh_adapter.inc would not reach."""

import re
from pathlib import Path

ADAPTER: str = "mesh/rathena/access/adapter.hpp"
# Compiled as part of script.cpp, which does not get the adapter.
OF_SCRIPT_UNIT: tuple[str, ...] = ("script_access.hpp", "own_fopen.hpp", "own_ports.hpp")
DECLARATION: str = r"(?m)^(?!typedef|using|return)[A-Za-z][\w:<>,*& \t]*[*& \t](\w+) ?\("
OWN_NAME: str = r"(?m)^ *(?:static |inline |constexpr |const )*(?!return|else)[\w:<>*&]*\w[>*&]* (\w+)(?:\(| =)"
NAMESPACE: str = r"(?ms)^namespace mesh \{.*?^\}  // namespace mesh$"


def code(text: str) -> str:
    return re.sub(r"""//.*|/\*(?s:.*?)\*/|"(?:\\.|[^"\\\n])*"|'\\?.'""", "", text)


def listed(adapter: str) -> set[str]:
    return set(re.findall(r"\w+", code(adapter).partition("enum class Adapted {")[2].partition("}")[0]))


def bypasses(names: set[str], headers: str, files: dict[str, str]) -> list[str]:
    """`names` is the adapter's list, and `headers` the text of rAthena's."""
    found: list[str] = []
    headers = code(headers)
    # A macro needs no override, because a mod that changes a function also changes the macros that call it.
    declared = set(re.findall(DECLARATION, headers)) - set(re.findall(r"#\s*define\s+(\w+)", headers))
    # The table of packets fixes the parameters of its handlers.
    declared = {name for name in declared if not name.startswith("clif_parse_")}
    unused = set(names)
    for file, text in files.items():
        inside, outside = code("\n".join(re.findall(NAMESPACE, text))), code(re.sub(NAMESPACE, "", text))
        unused -= set(re.findall(r"\w+", inside))
        # A compound name without a call may be a function that is passed on.
        used = re.findall(r"\b(?<!\.)(?<!->)(?<![\w>]::)(\w+(?=\()|\w+_\w+)", inside)
        called = set(used) - set(re.findall(OWN_NAME, inside))
        found += [f"{file}: add {name} to the adapter" for name in sorted(called & declared - names)]
        qualified = set(re.findall(r"(?<![\w>])::(\w+)", inside)) & names
        found += [f"{file}: call {name} without ::" for name in sorted(qualified)]
        strays = {name for name in re.findall(r"(\w+)\(", re.sub("#.*", "", outside)) if "clif_parse_" not in name}
        found += [f"{file}: {name} is outside namespace mesh and the adapter" for name in sorted(strays)]
    return found + [f"remove {name} from the adapter" for name in sorted(unused)]


def check(extension: Path, tree: Path | None) -> list[str]:
    """Without a tree, a function that the list lacks goes unnoticed."""
    adapter = extension / ADAPTER
    headers = [file for part in ("common", "map") for file in tree.glob(f"src/{part}/*.hpp")] if tree else []
    sources = [file for file in extension.glob("mesh/rathena/**/*.hpp") if file.name not in OF_SCRIPT_UNIT]
    return bypasses(
        listed(adapter.read_text()),
        "\n".join(file.read_text(errors="replace") for file in [adapter, *headers]),
        {str(file.relative_to(extension)): file.read_text() for file in sorted(sources) if file != adapter},
    )
