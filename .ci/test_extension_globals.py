"""Finds the extension's mutable variables of static storage. Relies on the format of the sources. Needs no rAthena."""

import re
import unittest
from pathlib import Path

SOURCES: Path = Path(__file__).resolve().parent.parent / "extension/mesh"

KNOWN: dict[str, str] = {
    # The context, and the start of the extension
    "start.hpp": "context has_started runtime",
    "atcommand_access.hpp": "entry",
    # Signal handlers
    "crash_notes.hpp": "own_stack mark_ describe_ symbols_ earlier_ frames_ escape_ is_in_step_ has_written_ "
    "can_allocate_",
    "layout_guard.hpp": "message_",
    "packed_pages.hpp": "arrays_ offsets_ packed_ earlier_",
    "progress_notes.hpp": "last_note_",
    "runtime.hpp": "has_played_ should_stop_",
    "suspects.hpp": "main_loop_ frame_ player_ script_",
    # What stands behind a callback without user data
    "client_packets.hpp": "outermost taps_",
    "databases_with_maps.hpp": "nowhere cell key shown_ is_showing_",
    "forwarded_commands.hpp": "is_allowed",
    "hook.hpp": "bound slots_ used_",
    "opened_files.hpp": "replace_file replace_settings",
    "script_values.hpp": "original_ observe_",
    "spare_sockets.hpp": "sockets_ is_offering_",
    "wrap.hpp": "outermost",
    # Set for the length of one call into rAthena
    "door_changes.hpp": "is_under_way_",
    "label_filter.hpp": "innermost_",
    "travelling_script.hpp": "is_building_",
    # Caches, placeholders and resources of the process
    "client_holds.hpp": "ends",
    "compiled_script.hpp": "known",
    "context.hpp": "offset",
    "player_lists.hpp": "unknown",
    "reloaded_functions.hpp": "abandoned_",
    "session_look.hpp": "none",
    # State of modules behind a static interface. Add none.
    "chat_seat.hpp": "seating_",
    "departures.hpp": "before_crossing requests_ warps_ has_new_warp_ checks_cell_",
    "duel_seat.hpp": "seating_",
    "remote_maps.hpp": "published_",
    "session_listeners.hpp": "on_departure on_logout",
    "sessions.hpp": "changed_tables_",
}


def mutable_globals(text: str) -> list[str]:
    """Those of namespaces, classes and functions. A constant pointer to something mutable counts."""
    text = re.sub(r"""//.*|'(?:\\.|[^'\\])'|"(?:\\.|[^"\\\n])*\"""", "", text)
    count = 1
    while count:
        text, count = re.subn(r"(?<=\w)<[^<>;{}]*>", "", text)
    text = re.sub(r"\(\*(\w+)\)\([^()]*\)", r"* \1", text)
    start = r"(?m)(?:^(?!(?:class|struct|enum|union|namespace|using|extern|template class)\b)(?=\w)|\b(?=static |thread_local ))"
    found: list[str] = []
    for kind, name, end in re.findall(start + r"([\w:*&\s]+\s)(\w+)( =|[;{\[]|\([^;{]*\);)", text):
        # A declared function has no parameters, or a type and a name in its first one.
        is_function = re.match(r"\((?!new )(\)|[\w:*&]+ \w)", end)
        is_constant = all(re.search(r"\bconst\b", part) for part in kind.split("*")) or "constexpr" in kind
        if not is_function and not is_constant:
            found.append(name)
    return found


class Globals(unittest.TestCase):
    def test_the_extension_has_no_new_ones(self) -> None:
        found = [(file.name, name) for file in SOURCES.rglob("*.hpp") for name in mutable_globals(file.read_text())]
        known = [(file, name) for file, names in KNOWN.items() for name in names.split()]
        self.assertCountEqual(found, known, 'see "Where state lives" in docs/design/extension.md')

    def test_variables_are_found(self) -> None:
        for line in [
            "int x;",
            "inline Relay x(reports);",
            "Relay x{reports};",
            "inline std::map<int, std::function<void(const Key&)>>\n    x;",
            "inline thread_local FILE* (*x)(const char* path) = nullptr;",
            "  static inline const Link* x = nullptr;",
            "    static Link* const x = new Link();",
            "    static char x[8];",
            "    static Owner x(new Link);",
        ]:
            self.assertEqual(mutable_globals(line), ["x"], line)

    def test_other_declarations_pass(self) -> None:
        for line in [
            "class X;",
            "extern int x;",
            "void x(int32 fd);",
            "  static bool x(const Key& key);",
            "template class X<int>;",
            "inline int x() { return f(1); }",
            "  int x = 0;  // static int y;",
            "  static constexpr int x = 1;",
            "    static const char* const x[] = {};",
        ]:
            self.assertEqual(mutable_globals(line), [], line)
