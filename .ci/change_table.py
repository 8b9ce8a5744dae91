"""What a change to a path can affect, for `bootstrap/test --changed`. The longest matching prefix decides.

Every change selects `lint`. A file of a Swift module also selects `build` and the test modules that import or launch
it (swift_graph.py), so `modules` lists only the tests that read the file. A path without a row selects everything.
"""

from dataclasses import dataclass

ALL: str = "*"
# The part of the stage `extension` that needs a tree.
TREE_LINT: str = "extension-rathena"


@dataclass(frozen=True)
class Row:
    """Each field is a list of names, separated by spaces. `paths` are prefixes within `folder`."""

    folder: str
    paths: str
    suites: str = ""
    stages: str = ""
    modules: str = ""

    @property
    def prefixes(self) -> list[str]:
        return [self.folder + path for path in self.paths.split()] or [self.folder]


def extension(paths: str, suites: str, modules: str = "", folder: str = "extension/mesh/") -> Row:
    return Row(folder, paths, ALL if suites == ALL else f"bench {suites}", f"extension {TREE_LINT}", modules)


def layer(folder: str, paths: str, suites: str) -> Row:
    return extension(paths, suites, folder=f"extension/mesh/rathena/{folder}")


def page(paths: str, suites: str = "", stages: str = "", modules: str = "") -> Row:
    """ControlTests parses the `mesh-ctl` examples of every page."""
    return Row("docs/", paths, suites, stages, f"ControlTests {modules}")


def scenes(paths: str, suites: str) -> Row:
    return Row("Tests/RealGame/", paths, suites)


# The suites that play the same kind of thing.
PLAY: str = "volunteers own-hosts"
FAILOVER: str = "quickstart map-state random-play network overload"
PARITY: str = "map-state doors bench static-monsters"
SHARD_ROWS: str = "shards crawl database own-hosts custom-scripts"
DEPLOY: str = "deploys quickstart map-state races rehearsal"

# fmt: off
TABLE: list[Row] = [
    # Tools and packages
    Row("", "Package.swift bootstrap/test bootstrap/requirements Sources/System/C", ALL, ALL, ALL),
    Row("", ".ci/ .gitignore .swift-format extension/.clang-format CONTRIBUTING.md README.md SECURITY.md"),
    Row("bootstrap/", "lint bench fuzz install run"),
    Row(".ci/", "extension_adapter.py extension_lint.py clang-tidy.yml", stages=TREE_LINT),
    Row("", "CHANGELOG.md LICENSE Tests/Package/ packaging/debian/", stages="package"),
    Row("", "packaging/layout.sh bootstrap/package bootstrap/rathena bootstrap/npc/", "quickstart", "package"),
    Row("bootstrap/conf/", "", "quickstart", "package", "ConfigurationTests"),
    Row("bootstrap/sql/", "", modules="SummaryTests"),
    Row("", "Tests/Dashboard/ bootstrap/monitoring/", stages="dashboard"),
    Row("client/", "", "mesh-connect", "client package", "NodeTests"),
    Row("client/", "test example/", stages="client"),

    # Documentation
    page(""),
    page("manual/quickstart.md manual/deploy.md manual/operate.md", "quickstart"),
    page("reference/player-fields.md", "bench"),
    page("reference/fights.md", "bench"),
    page("reference/battlegrounds.md", "bench"),
    page("reference/handlers.md", "shards"),
    page("reference/monitoring.md", stages="dashboard"),
    page("reference/across-shards.md", modules="ScriptAnalysisTests"),
    page("reference/at-commands.md", "shards", modules="ScriptAnalysisTests"),
    page("reference/configuration.md", modules="ConfigurationTests"),
    page("reference/frames.md", modules="RathenaBridgeTests"),
    page("reference/sql.md", modules="SummaryTests"),

    # The extension: what all its modules use
    Row("extension/tests/", "", stages="extension"),
    Row("extension/tests/sql_examples.inc", "", stages="extension", modules="GameSQLTests"),
    extension("", ALL, "ControlTests", folder="extension/hooks/"),
    extension("version.hpp", ALL, "ControlTests"),
    extension("codec.hpp containers.hpp frame.hpp hook.hpp key.hpp message.hpp module play_frames.hpp "
              "scoped_value.hpp store.hpp text.hpp", ALL),
    layer("", "", ALL),
    extension("rathena/access/adapter.hpp rathena/optional.hpp", ALL, "RathenaTreeTests"),
    # Its pure headers
    extension("commands.inc", "shards crawl", "ScriptAnalysisTests"),
    extension("at_command_table.hpp", "shards deploys"),
    extension("topics.inc", "shards", "RathenaProtocolTests"),
    extension("call.hpp command_line.hpp command_table.hpp command_uses.hpp directory.hpp echo.hpp far_sources.hpp "
              "held_calls.hpp instance_list.hpp npc_index.hpp relay topics.hpp unit_id.hpp written_text.hpp "
              "data_change.hpp world_changes.hpp shared_values.hpp storage_loans.hpp", "shards"),
    extension("cell_edits.hpp ledger.hpp renames.hpp war.hpp", "map-state"),
    extension("event_kind.hpp minutes.hpp", "map-state shards"),
    extension("call_site.hpp dialogue_page.hpp player_key.hpp seating.hpp", "map-state doors"),
    extension("fingerprint.hpp roster.hpp", "map-state doors random-play"),
    extension("item_news.hpp mail_mark.hpp", "races random-play bad-days"),
    extension("kept_answers.hpp paid_requests.hpp", "shards races random-play bad-days"),
    extension("start_up.hpp progress_notes.hpp", "map-state races"),
    extension("crash_notes.hpp mapped_file.hpp measures.hpp program_symbols.hpp script_lines.hpp", "bad-days"),
    extension("layout_guard.hpp reports.hpp", "quickstart bad-days"),
    extension("reload_request.hpp script_changes.hpp", "deploys map-state"),
    extension("sql_", "database bad-days"),
    extension("sql_kinds.inc", "database bad-days", "GameSQLTests"),
    extension("replication_marks.hpp script_outlook.hpp variable_", "database shards"),
    # Its modules
    layer("battlegrounds/", "", "battlegrounds shards volunteers doors map-state"),
    layer("commands/", "", "shards custom-scripts"),
    layer("commands/", "script_moves.hpp", "shards database"),
    layer("crashes/", "", "bad-days"),
    layer("dialogues/", "", "map-state doors crawl"),
    layer("forwarding/", "", "shards custom-scripts"),
    layer("guild_storage/", "", "shards volunteers"),
    layer("instances/", "", "shards"),
    layer("maps/", "", "map-state wars"),
    layer("maps/", "daylight.hpp instance_exits.hpp instances.hpp", "map-state shards"),
    layer("maps/", "castle_owners.hpp", "map-state races wars"),
    layer("maps/", "far_instances.hpp", "shards"),
    layer("fights/", "", "map-state doors shards"),
    layer("monsters/", "", "map-state wars"),
    layer("npcs/", "", "map-state"),
    layer("npcs/", "guest_npcs.hpp split_duplicates.hpp", "shards custom-scripts"),
    layer("npcs/", "markets.hpp", "map-state doors shops"),
    layer("players/", "", "shards doors map-state"),
    layer("players/", "answer_fit.hpp following_answers.hpp", "shards races random-play bad-days"),
    layer("players/", "early_clients.hpp", "races map-state"),
    layer("players/", "mail_receipts.hpp", "races random-play bad-days"),
    layer("players/", "character_saves.hpp", "races random-play database"),
    layer("reloads/", "", "deploys map-state"),
    layer("runs/", "", "database shards"),
    layer("scheduler/", "", "database shards"),
    layer("script_state/", "", "map-state shards"),
    layer("script_state/", "bound_commands.hpp", "shards custom-scripts"),
    layer("script_state/", "travelling_script.hpp", "shards database"),
    layer("scripts/", "", "map-state shards"),
    layer("scripts/", "call_arguments.hpp command_results.hpp other_shards.hpp", "shards custom-scripts"),
    layer("scripts/", "linked_files.hpp script_files.hpp", "deploys map-state"),
    layer("scripts/", "label_filter.hpp", ALL),
    layer("scripts/", "outlooks.hpp", "database shards"),
    layer("scripts/", "npc_goods.hpp", "map-state"),
    layer("scripts/", "variable_table.hpp", "map-state shards shops"),
    layer("shops/", "", "map-state doors shops"),
    layer("shops/", "shared_sales.hpp", "map-state shards"),
    layer("shops/", "shop_search.hpp", "shards volunteers"),
    layer("social/", "", "shards volunteers"),
    layer("social/", "announcements.hpp", "shards custom-scripts"),
    layer("sql/", "", "database shards"),
    layer("sql/", "standby_sql.hpp", "bad-days database"),
    layer("travel/", "", "shards doors map-state"),
    layer("travel/", "private_airship.hpp proxy_player.hpp recall_skills.hpp warp_guard.hpp", "shards volunteers"),
    layer("travel/", "departures.hpp door_changes.hpp", "shards doors races"),
    layer("travel/", "databases_with_maps.hpp", ALL),
    layer("travel/", "carried_scripts.hpp", "shards custom-scripts"),
    layer("variables/", "", "map-state shards"),
    layer("variables/", "global_variables.hpp", "map-state shards shops"),
    layer("world/", "", "shards"),
    layer("world/", "shared_wars.hpp", "map-state shards"),

    # Swift: what every game runs through
    Row("Sources/", "UVShim/ System/EventLoop/ System/Process/ Core/Wire/ Core/Hashing/ Core/NodeCore/ Core/WorldData/ "
        "Rathena/Protocol/ Rathena/MapHost/ MeshNode/Runtime/ Programs/mesh-node/", ALL),
    Row("Sources/", "Demo/MeshLab/ Operator/Control/ Operator/Configuration/", ALL, "dashboard package"),
    Row("Sources/Operator/Control/ProductVersion.swift", "", "quickstart", "client package"),
    # The mesh
    Row("Sources/", "Gossip/ Core/SecureChannel/", "quickstart network home bad-days"),
    Row("Sources/", "MapShard/ Core/NodeCore/Stewardship/ MeshNode/Services/Shards/ MeshNode/Services/Rating/",
        f"{FAILOVER} races shards home"),
    Row("Sources/", "Core/NodeCore/Health/ MeshNode/Services/Status/ MeshNode/Services/Doctor/ "
        "MeshNode/Services/Announcements/ Operator/Control/Screens/", "quickstart bad-days overload", "dashboard"),
    # The game's roles
    Row("Sources/Rathena/Bridge/", "", f"{PLAY} shards races doors bad-days random-play shops database home"),
    Row("Sources/", "Rathena/Door/ MeshNode/Services/Clients/", f"{PLAY} doors map-state shards races network"),
    Row("Sources/", "Rathena/Firewall/ MeshNode/Services/Firewall/", "volunteers map-state shards"),
    Row("Sources/", "Core/ScriptPermits/ Rathena/ScriptAnalysis/", "quickstart volunteers shards database crawl"),
    Row("Sources/", "Rathena/Tree/ Operator/HostSetup/ Operator/Enrolment/ Operator/KeyStore/ Programs/mesh-ctl/Setup/",
        "quickstart shops home volunteers random-play two-games", "package"),
    # Services
    Row("Sources/MeshNode/Services/", "", ALL),
    Row("Sources/Programs/mesh-ctl/", "", "quickstart bad-days volunteers doors database", "dashboard package"),
    Row("Sources/", "Operator/GameSQL/ Programs/mesh-sql/ MeshNode/Services/SQL/", "database bad-days home rehearsal"),
    Row("Sources/", "Operator/GameFiles/ Programs/mesh-ctl/Deploy/ MeshNode/Services/Deploy/ MeshNode/Services/Worlds/",
        DEPLOY),
    Row("Sources/", "Operator/Backups/ Programs/mesh-ctl/Backup/ MeshNode/Services/Backups/",
        "random-play home two-games"),
    Row("Sources/", "Core/HomeFailover/ Operator/HomeHost/ Programs/mesh-home/ Programs/mesh-sockets/ "
        "Programs/mesh-ctl/Home/ MeshNode/Services/Failover/", "home", modules="HomeFailoverTests"),
    Row("Sources/Programs/mesh-sql-errors/", "", "bad-days home", "package", modules="HomeFailoverTests"),
    Row("Sources/", "Operator/GameLogs/ Programs/mesh-logs/ MeshNode/Services/GameLogs/ MeshNode/Services/Shops/ "
        "MeshNode/Services/Variables/", "database shops bad-days"),
    Row("Sources/System/Database/", "", "database shops bad-days home random-play"),
    Row("Sources/", "Operator/HostReports/ MeshNode/Services/Crashes/", "bad-days"),
    Row("Sources/", "Programs/mesh-sandbox/ MeshNode/Services/Drills/", "quickstart"),
    Row("Sources/", "Operator/Monitoring/ Operator/Dashboard/", "bad-days", "dashboard"),
    Row("Sources/", "Operator/Summary/ Programs/mesh-summary/ MeshNode/Services/Summary/ Programs/mesh-sim/"),
    Row("Sources/", "Demo/StandIn Programs/mesh-standin/", stages="dashboard package"),
    Row("Tests/", "Support/ Benchmarks/"),
    Row("Tests/Support/GeneratedFrames/", "", "generated-frames"),

    # The real-game stage. A file that the scenes of several folders use has a row of its own.
    scenes("Harness/ Client/ Coverage/ Expectations/ Suite RealGameCommand.swift Shards/ShardLayout.swift "
           "Shards/ShardCast.swift MapState/ParityRow.swift", ALL),
    scenes("Bench/", "bench battlegrounds wars released-kill released-move"),
    scenes("Battlegrounds/", "battlegrounds"),
    scenes("Bench/BenchSuite.swift", "bench map-state"),
    scenes("Bench/ReleasedStateSuite.swift", "released-kill released-move"),
    scenes("Crawl/", "crawl"),
    scenes("Database/", "database database-spread database-outages"),
    scenes("Database/DatabaseSuite.swift", "database database-spread database-outages home"),
    scenes("Duplication/", "duplication"),
    scenes("Fields/", "generated-frames"),
    scenes("Figures/", "quickstart bad-days database overload"),
    scenes("Home/", "home home-faults home-changes home-large home-lost"),
    scenes("Crowd/", "crowd crowd-links crowd-mixed crowd-thousand"),
    scenes("Hunt/", "overload"),
    scenes("MapState/", PARITY),
    scenes("MapState/Scenes/CompanionScene.swift", f"{PARITY} shards"),
    scenes("MapState/Disturber.swift", f"{PARITY} crawl duplication"),
    scenes("Network/", "network fixed-doors mesh-connect"),
    scenes("Operation/", "quickstart bad-days map-state"),
    scenes("Operation/DeploySteps", "deploys"),
    scenes("Operation/DemoTests", "demo"),
    scenes("Operation/RehearsalTests", "rehearsal"),
    scenes("Operation/DeployTests Operation/ManualExamples Operation/Tour Operation/WorkspaceTests", "quickstart deploys"),
    scenes("Operation/CrashTests Operation/VerdictTests", "bad-days database-outages"),
    scenes("Operation/DatabaseOutageTests", "bad-days database-outages home"),
    scenes("Operation/DialogueDeployTests Operation/VolunteerDialogueTests", "map-state"),
    scenes("Operation/RejectedSaveTests Operation/SaveObstacle", "bad-days home races"),
    scenes("Operation/LostShardTests", "own-hosts"),
    scenes("Operation/RaceTests Operation/LateAnswerTests Operation/PaidRequestRaces Operation/EditRaces", "races"),
    scenes("Operation/ShopSurvival", "shops shops-alone shops-stock"),
    scenes("Operation/TwoGames", "two-games"),
    scenes("Operation/UpgradeTests", "upgrade"),
    scenes("Play/", PLAY),
    scenes("Play/PlayChecks.swift", f"{PLAY} database shards generated-frames"),
    scenes("Players/", "bench shards"),
    scenes("RandomPlay/", "random-play home database"),
    scenes("Wars/", "wars"),
    scenes("Shards/", f"{SHARD_ROWS} quickstart doors"),
    scenes("Shards/PermitScene.swift", "shards volunteers"),
    scenes("Shards/Scenes/", "shards"),
    scenes("Shards/Scenes/CarriedScene.swift", "shards map-state doors bench"),
    scenes("Shards/Scenes/CustomScriptScene.swift", "custom-scripts"),
    scenes("Shards/Scenes/DepartureScene.swift", "shards own-hosts"),
    scenes("Shards/Scenes/DoorScene.swift", "own-hosts"),
    scenes("Shards/Scenes/HuntingScene.swift Shards/Scenes/OptionalScriptScene.swift", "crawl"),
]
# fmt: on
