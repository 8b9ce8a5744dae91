"""Checks the extension's includes against the order of its folders. Needs no rAthena."""

import os
import re
import unittest
from pathlib import Path

ROOT: Path = Path(__file__).resolve().parent.parent
SOURCES: Path = ROOT / "extension/mesh"
# The folders of the extension, lowest first.
LAYERS: list[str] = [
    "mesh",  # The version, and the tables that C++ and Swift share
    "mesh/pure/base",  # Containers, text, the codec of records, hooks and reports
    "mesh/pure/records",  # The link to the node, the shard's records, and the interface of modules
    "mesh/pure/relay",  # Messages between shards
    "mesh/pure/process",  # Crash reports and forks
    "mesh/pure/sql",  # Scripts' statements, and the link to the SQL proxy
    "mesh/pure/scripts",  # Analysis of script files and compiled code; start-up and clock events
    "mesh/pure/variables",  # Shared values and their locks
    "mesh/pure/commands",  # Calls and `@` commands across shards, and their answers
    "mesh/pure/players",  # Players' packets, dialogues, paid requests and guild storages
    "mesh/pure/world",  # Cells, instances, wars and changes of the whole game
    "mesh/pure/reloads",  # What a reload asks for and changes
    "mesh/rathena/access",  # rAthena's headers, versions, private state, commands, timers, packets and links
    "mesh/rathena/scripts",  # Script files, compiled code, stacks and values; the names of maps and NPCs
    "mesh/rathena/runs",  # Running and suspended scripts; the seeds and tickets of start-up events
    "mesh/rathena/variables",  # Script variables, stored and shared
    "mesh/rathena/npcs",  # NPCs' looks, timers and stock; copies of other shards' NPCs
    "mesh/rathena/maps",  # Cells, flags, daylight, wars and this shard's instances
    "mesh/rathena/fights",  # Status changes, ground skills and targets of any unit
    "mesh/rathena/monsters",  # Monsters and ground items
    "mesh/rathena/script_state",  # Sleeping scripts, clock events, and the restore of what scripts have changed
    "mesh/rathena/crashes",  # The suspects of a crash, and the measures against them
    "mesh/rathena/travel",  # Departures and warps; the maps of other shards, and proxies for their players
    "mesh/rathena/social",  # Presence, chat, friends and invitations
    "mesh/rathena/guild_storage",  # Loans of guild storages
    "mesh/rathena/players",  # Sessions, saves and answers with value
    "mesh/rathena/shops",  # Vending, buying stores, their search, and limited sales
    "mesh/rathena/battlegrounds",  # Queues, teams and scores; the pause of a battle
    "mesh/rathena/dialogues",  # Open dialogues, NPC shops and trades
    "mesh/rathena/forwarding",  # Running a script command on its operand's shard, as `commands.inc` prescribes
    "mesh/rathena/instances",  # Instances of other shards
    "mesh/rathena/world",  # Battle flags, drops, items, daylight and wars that all shards share
    "mesh/rathena/commands",  # `@` commands across shards, and script commands that need more than a table row
    "mesh/rathena/scheduler",  # The order of runs, and their locks
    "mesh/rathena/sql",  # `query_sql`
    "mesh/rathena/reloads",  # Reloading deployed scripts and texts; a GM's reloads
    "mesh/rathena/start",  # The template, its forks, and start-up events that wait
    "mesh/rathena",  # The order of the table of modules, and the main loop
    "mesh/rathena/units",  # Start-up, and the rows of that table
]


def violations(folders: list[str], files: dict[str, str]) -> list[str]:
    """A file may include from its own folder and from earlier ones. Only those in `rathena` may include rAthena."""
    found: list[str] = []
    for name, text in files.items():
        folder = os.path.dirname(name)
        allowed = folders[: folders.index(folder) + 1]
        for mark, target in re.findall(r'(?m)^\s*#\s*include\s*(["<])(.+?)[">]', text):
            if mark == '"':
                path = os.path.normpath(os.path.join(folder, target))
                is_allowed = path in files and os.path.dirname(path) in allowed
            else:
                is_allowed = not target.endswith(".hpp") or ("rathena" in folder.split("/") and not target.startswith("custom/"))
            if not is_allowed:
                found.append(f"{name} may not include {target}")
    return found


class Layers(unittest.TestCase):
    def test_the_extension_follows_its_table(self) -> None:
        sources = [file for file in SOURCES.rglob("*") if file.suffix in (".hpp", ".inc")]
        files = {str(file.relative_to(SOURCES.parent)): file.read_text() for file in sources}
        self.assertCountEqual(LAYERS, {os.path.dirname(name) for name in files}, "one row per folder in LAYERS")
        self.assertEqual(violations(LAYERS, files), [])

    def test_wrong_includes_are_found(self) -> None:
        for name, target, count in [
            ("rathena/b.hpp", '"../low/a.hpp"', 0),
            ("rathena/b.hpp", "<map/pc.hpp>", 0),
            ("rathena/b.hpp", '"absent.hpp"', 1),
            ("rathena/b.hpp", "<custom/mesh/low/a.hpp>", 1),
            ("low/a.hpp", '"../rathena/b.hpp"', 1),
            ("low/a.hpp", "<map/pc.hpp>", 1),
        ]:
            files = {"low/a.hpp": "", "rathena/b.hpp": "", name: f"#include {target}\n"}
            self.assertEqual(len(violations(["low", "rathena"], files)), count, target)
