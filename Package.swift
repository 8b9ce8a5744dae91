// swift-tools-version: 6.2
import PackageDescription

// Rooms and who may import whom. Dependencies point downwards only; ArchitectureTests checks it against the sources.

let strict: [SwiftSetting] = [
  .swiftLanguageMode(.v6),
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("MemberImportVisibility"),
]

// libuv calls its archive libuv_a.a before version 1.45. bootstrap/package finds out which name this system has.
let libuvArchive = Context.environment["MESH_LIBUV_ARCHIVE"] ?? "libuv.a"

/// C libraries of the system: as a module, where pkg-config finds it, who has it in Debian, and its static archive.
let systemLibraries: [(module: String, pkgConfig: String?, debian: String, archive: String?)] = [
  (module: "CUV", pkgConfig: "libuv", debian: "libuv1-dev", archive: libuvArchive),
  (module: "CSodium", pkgConfig: "libsodium", debian: "libsodium-dev", archive: "libsodium.a"),
  (module: "CLZ4", pkgConfig: "liblz4", debian: "liblz4-dev", archive: "liblz4.a"),
  (module: "CZlib", pkgConfig: "zlib", debian: "zlib1g-dev", archive: "libz.a"),
  (module: "CSQLite", pkgConfig: "sqlite3", debian: "libsqlite3-dev", archive: "libsqlite3.a"),
  // Always the shared library, which the LGPL wants to stay replaceable. Its module map links it.
  (module: "CMariaDB", pkgConfig: nil, debian: "libmariadb-dev", archive: nil),
]

// MESH_STATIC=1 (set by bootstrap/package and bootstrap/bench) links them statically, so that a host needs only libc.
// pkg-config is not asked then: its -l flags would come first and bring the shared libraries.
let isStatic = Context.environment["MESH_STATIC"] == "1"
let archives: [LinkerSetting] =
  isStatic ? systemLibraries.compactMap { $0.archive.map { .linkedLibrary(":" + $0) } } : []

// MESH_PLANTED_BUGS=1 (set by bootstrap/test) compiles in the rules that the simulator can break on purpose.
let isTested = Context.environment["MESH_PLANTED_BUGS"] == "1"
let plantedBugs: [SwiftSetting] = isTested ? [.define("MESH_PLANTED_BUGS")] : []
// MESH_SANITIZED=1 (set by bootstrap/test): only what the sanitizers look at, and long tests are shorter.
let isSanitized = Context.environment["MESH_SANITIZED"] == "1"
// MESH_TEST_BUILD=1 (set by bootstrap/test): everything, dependencies included, is compiled with -Onone, which is five
// times faster. Only the modules declared with `room` are optimised, because simulations and real games spend their time there.
let isTestBuild: Bool = Context.environment["MESH_TEST_BUILD"] == "1"
// MESH_PACKAGE_BUILD=1 (set by bootstrap/package): the same, but the modules of `room` with -O and those of `bulk` with -Osize.
let isPackageBuild: Bool = Context.environment["MESH_PACKAGE_BUILD"] == "1"

/// The modules of each folder. A module that is not listed is directly in Sources, or names its own path.
let folders: [String: [String]] = [
  "Sources/Core": [
    "Wire", "Hashing", "SecureChannel", "ScriptPermits", "WorldData", "NodeCore", "HomeFailover", "SharedBook",
    "Messenger",
  ],
  "Sources/Rathena": ["ScriptAnalysis"],
  "Sources/Operator": [
    "Configuration", "Control", "KeyStore", "Enrolment", "HostSetup", "GameFiles", "GameLogs", "Monitoring",
    "Dashboard", "HookDelivery", "HostReports",
    "Summary", "GameSQL", "Backups", "HomeHost",
  ],
  "Sources/System": ["EventLoop", "Database"] + systemLibraries.map(\.module),
  "Sources/Demo": ["StandIn", "StandInLoop", "MeshLab"],
  "Sources/Programs": [
    "mesh-node", "mesh-ctl", "mesh-logs", "mesh-sandbox", "mesh-sim", "mesh-sql", "mesh-standin", "mesh-summary",
    "mesh-home", "mesh-dashboard",
  ],
  "Tests/Support": [
    "MeshSim", "ShardSim", "Fuzz", "AllocationCounter", "RathenaTestSupport", "TestTier", "GeneratedFrames",
    "SimKernel", "SimulatedInternet", "SeededDraws",
  ],
  "Tests/Benchmarks": ["mesh-bench"],
]

/// A module that a packet or a simulation passes through.
///
/// - Parameter level: optimisation in the test build. -Osize compiles faster; modules whose heap allocations are counted
///   by tests use -O, as a release does.
func room(_ name: String, _ dependencies: [Target.Dependency] = [], level: String = "-Osize", path: String? = nil)
  -> Target
{
  // Only frontend flags override the level of the command line.
  let chosenLevel: String = isPackageBuild ? "-O" : level
  let optimised: SwiftSetting = .unsafeFlags(["-Xfrontend", chosenLevel, "-Xfrontend", "-enable-default-cmo"])
  return .target(
    name: name, dependencies: dependencies, path: path,
    swiftSettings: strict + plantedBugs + (isTestBuild || isPackageBuild ? [optimised] : []))
}

let bulkLevel: [SwiftSetting] = isPackageBuild ? [.unsafeFlags(["-Xfrontend", "-Osize"])] : []

/// A module whose work grows with the game: its scripts, tables, logs or hosts. Tests give it little to do.
func bulk(_ name: String, _ dependencies: [Target.Dependency], path: String? = nil) -> Target {
  .target(name: name, dependencies: dependencies, path: path, swiftSettings: strict + plantedBugs + bulkLevel)
}

/// A module that is never optimised.
func shell(_ name: String, _ dependencies: [Target.Dependency], path: String? = nil) -> Target {
  .target(name: name, dependencies: dependencies, path: path, swiftSettings: strict + plantedBugs)
}

func program(
  _ name: String, _ dependencies: [Target.Dependency], isBulk: Bool = false, path: String? = nil, exclude: [String] = []
) -> Target {
  .executableTarget(
    name: name,
    dependencies: dependencies + [.product(name: "ArgumentParser", package: "swift-argument-parser")],
    path: path, exclude: exclude, swiftSettings: strict + plantedBugs + (isBulk ? bulkLevel : []),
    linkerSettings: archives)
}

/// Tests are built without optimisation also where what they test is optimised: that takes a quarter of the time.
func tests(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
  .testTarget(
    name: name, dependencies: dependencies + ["TestTier"], exclude: exclude,
    swiftSettings: strict + plantedBugs + (isSanitized ? [.define("MESH_SANITIZED")] : [])
      // SwiftPM needs an index of the tests, but not of the libraries that they import.
      + [.unsafeFlags(["-Onone", "-index-ignore-system-modules"])])
}

let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let system: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")
let rathenaModules: [Target.Dependency] = [
  "Wire", "ScriptPermits", "RathenaProtocol", "RathenaDoor", "RathenaMapHost", "RathenaBridge",
]
let roleDependencies: [Target.Dependency] = ["Wire", "RathenaProtocol", deque]

let package = Package(
  name: "athena-mesh",
  products: [
    .executable(name: "mesh-node", targets: ["mesh-node"]),
    .executable(name: "mesh-sandbox", targets: ["mesh-sandbox"]),
    .executable(name: "mesh-logs", targets: ["mesh-logs"]),
    .executable(name: "mesh-sql", targets: ["mesh-sql"]),
    .executable(name: "mesh-home", targets: ["mesh-home"]),
    .executable(name: "mesh-ctl", targets: ["mesh-ctl"]),
    .executable(name: "mesh-dashboard", targets: ["mesh-dashboard"]),
    .executable(name: "mesh-sim", targets: ["mesh-sim"]),
    .executable(name: "mesh-summary", targets: ["mesh-summary"]),
    // Linked with libFuzzer by bootstrap/fuzz.
    .library(name: "Fuzz", type: .static, targets: ["Fuzz"]),
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
    .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
    .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
    .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
    .package(url: "https://github.com/apple/swift-system", exact: "1.8.1"),
  ],
  targets: systemLibraries.map {
    .systemLibrary(name: $0.module, pkgConfig: isStatic ? nil : $0.pkgConfig, providers: [.apt([$0.debian])])
  } + [
    .target(name: "UVShim", dependencies: ["CUV"]),

    room("Wire", ["CSodium"], level: "-O"),
    room("EventLoop", ["UVShim", "Wire"], level: "-O"),
    room("Hashing", ["CSodium"]),
    room("SecureChannel", ["Wire", "Hashing", "CSodium", "CLZ4", deque], level: "-O"),
    room("Gossip", ["Wire"]),
    room("ScriptPermits", ["Wire"]),
    room("WorldData", ["Wire", "ScriptPermits", "Hashing", "CSodium", "CZlib"]),
    bulk("ScriptAnalysis", ["Wire", "Hashing", "ScriptPermits", "WorldData"]),
    room("MapShard", ["Wire", "Hashing", "CLZ4", deque]),
    room("RathenaProtocol", ["Wire", "Hashing", deque], path: "Sources/Rathena/Protocol"),
    room("RathenaFirewall", ["Wire", "Hashing", "CLZ4", "RathenaProtocol"], path: "Sources/Rathena/Firewall"),
    room("RathenaDoor", roleDependencies + ["Hashing"], path: "Sources/Rathena/Door"),
    room("RathenaMapHost", roleDependencies + ["ScriptPermits"], path: "Sources/Rathena/MapHost"),
    room("RathenaBridge", roleDependencies + ["RathenaFirewall", "ScriptPermits"], path: "Sources/Rathena/Bridge"),
    room("SimKernel", ["Wire"]),
    room("ShardSim", ["Wire", "Hashing", "MapShard", "SimKernel"]),
    room(
      "NodeCore",
      [
        "Wire", deque, "Hashing", "SecureChannel", "Gossip", "MapShard", "WorldData", "RathenaProtocol", "RathenaDoor",
        "RathenaMapHost", "RathenaBridge", "RathenaFirewall",
      ]),
    shell("ProcessLaunch", [system], path: "Sources/System/Process"),
    shell("Configuration", ["Wire"]),
    shell("Control", ["Wire", system]),
    shell("KeyStore", ["Wire", "Hashing", "SecureChannel", "Configuration", "Control", "ProcessLaunch", system]),
    // What a program says to a database, and the client of MariaDB.
    bulk("Database", ["CMariaDB"]),
    bulk(
      "RathenaTree",
      [
        "Wire", "Hashing", "WorldData", "RathenaProtocol", "Configuration", "Control", "KeyStore", "Database",
        "ProcessLaunch", system,
      ],
      path: "Sources/Rathena/Tree"),
    shell(
      "Enrolment", ["Wire", "Hashing", "SecureChannel", "Configuration", "Control", "KeyStore", "EventLoop", system]),
    shell("HostSetup", ["Wire", "SecureChannel", "Configuration", "Control", "KeyStore", "RathenaTree", system]),
    bulk(
      "GameFiles",
      [
        "Wire", "Hashing", "WorldData", "Control", "KeyStore", "RathenaProtocol", "RathenaTree", "GameSQL",
        "ProcessLaunch", system,
      ]),
    bulk(
      "Backups",
      [
        "Hashing", "WorldData", "Configuration", "Control", "KeyStore", "Database", "RathenaTree", "GameFiles",
        "HomeHost", "SecureChannel", "Wire", "Messenger", "CZlib", system,
      ]),
    room("HomeFailover", ["Wire", deque]),
    bulk("SharedBook", ["Wire"]),
    bulk("Messenger", ["Wire"]),
    bulk(
      "HomeHost",
      ["Wire", "HomeFailover", "Configuration", "Control", "KeyStore", "Database", "RathenaTree", "HostSetup", system]),
    bulk("GameSQL", ["Wire", deque]),
    bulk("HostReports", ["Control", "Messenger", "Wire"]),
    bulk("GameLogs", ["Wire", "Hashing", "Database", "RathenaTree", "Control", "KeyStore", system]),
    room(
      "NodeRuntime",
      [
        "Wire", "Hashing", "EventLoop", "SecureChannel", "Gossip", "WorldData", "MapShard", "NodeCore",
        "RathenaProtocol", "RathenaDoor", "RathenaMapHost", "RathenaBridge", "SharedBook",
        "RathenaTree", "Configuration", "Control", "KeyStore", .product(name: "Logging", package: "swift-log"), system,
      ]),
    bulk(
      "MeshNode",
      [
        "NodeRuntime", "SharedBook", "Messenger", "Backups", "Summary", "Database",
        "GameLogs", "GameSQL", "GameFiles", "HostReports", "HomeFailover", "HomeHost", "HostSetup",
        "Wire", "Hashing", "EventLoop", "SecureChannel", "Gossip", "WorldData", "MapShard", "NodeCore",
        "RathenaProtocol", "RathenaDoor", "RathenaMapHost", "RathenaBridge", "RathenaFirewall",
        "RathenaTree", "Configuration", "Control", "KeyStore", .product(name: "Logging", package: "swift-log"), system,
      ]),
    bulk("Summary", ["Control", "Configuration", "KeyStore", "Database", "CSQLite", system]),
    bulk("Monitoring", ["Configuration", "Control", "Wire", "Hashing"]),
    shell("HookDelivery", ["Monitoring", "Control", "KeyStore", "ProcessLaunch", system]),
    .target(
      name: "Dashboard",
      dependencies: [
        "Monitoring", "Configuration", "Control", "KeyStore", "Wire", "HookDelivery",
        .product(name: "NIOCore", package: "swift-nio"),
        .product(name: "NIOPosix", package: "swift-nio"), .product(name: "NIOHTTP1", package: "swift-nio"), system,
      ], exclude: ["Page/types.d.ts"],
      resources: [
        "index.html", "public.html", "style.css", "icon.svg", "app.js", "charts.js", "clients.js", "crashes.js",
        "dom.js", "format.js", "hosts.js",
        "panels.js", "public.js", "stream.js",
      ].map { .embedInCode("Page/" + $0) }, swiftSettings: strict),
    shell("MeshLab", ["Control", "WorldData", "ProcessLaunch", "RathenaTree", system]),
    shell("SimulatedInternet", ["MeshLab"]),
    .target(name: "SeededDraws", dependencies: ["MeshLab"], exclude: ["seeded_draws.c"], swiftSettings: strict),

    // What the mesh talks to when it serves rAthena: players and stock servers, for tests and for a first look. Pure; the
    // second runs them over sockets.
    room("StandIn", ["Wire", "RathenaProtocol"]),
    bulk("StandInLoop", ["StandIn", "Wire", "EventLoop", "RathenaProtocol"]),

    room(
      "MeshSim",
      [
        "Wire", "Hashing", "SecureChannel", "Gossip", "WorldData", "MapShard", "RathenaProtocol", "RathenaDoor",
        "RathenaMapHost", "RathenaBridge", "NodeCore", "ShardSim",
        "SimKernel", "StandIn",
      ]),

    program("mesh-standin", ["StandInLoop", "StandIn", "Wire", "EventLoop", "RathenaProtocol"]),
    .executableTarget(name: "mesh-sandbox"),
    program("mesh-node", ["MeshNode", "NodeRuntime", "Configuration", "Control", "KeyStore"]),
    program(
      "mesh-ctl",
      [
        "Wire", "Hashing", "SecureChannel", "WorldData", "MapShard", "Configuration", "Control", "KeyStore",
        "RathenaTree", "MeshLab", "ScriptAnalysis", "ScriptPermits", "Monitoring", "HookDelivery",
        "Enrolment", "HostSetup", "EventLoop", "GameFiles", "Backups", "HomeHost", "Database", "NodeRuntime", system,
        "SharedBook",
      ]),
    program(
      "mesh-home",
      [
        "HomeFailover", "HomeHost", "Configuration", "Control", "KeyStore", "Database", "RathenaTree", "EventLoop",
        "Wire",
        deque, system,
      ], isBulk: true),
    program("mesh-logs", ["GameLogs", "Summary", "Database", "RathenaTree", "Control", "Wire", system], isBulk: true),
    program(
      "mesh-sql", ["GameSQL", "Database", "RathenaTree", "Control", "EventLoop", "Wire", system, deque], isBulk: true),
    program("mesh-dashboard", ["Dashboard", "HookDelivery", "Monitoring", "Control", "KeyStore", "Wire", system]),
    program("mesh-summary", ["Summary", "Database", "Control", "Configuration", "RathenaTree"]),
    program("mesh-sim", ["MeshSim", "ShardSim", "RathenaBridge", "Wire"]),
    shell(
      "Fuzz",
      [
        "GameLogs", "GameSQL", "GameFiles", "HostReports",
        "Wire", "Hashing", "SecureChannel", "Gossip", "WorldData", "MapShard", "NodeCore", "RathenaProtocol",
        "RathenaDoor", "RathenaMapHost", "RathenaBridge", "RathenaFirewall",
        "Configuration", "ScriptAnalysis", "ScriptPermits", "Control", "RathenaTree", "Monitoring", "Enrolment",
        "Backups", "HomeFailover", "HomeHost", "HostSetup", "SharedBook", "Messenger",
      ]),
    bulk("GeneratedFrames", ["Wire", "RathenaProtocol", "RathenaBridge", "RathenaFirewall"]),
    program(
      "mesh-bench",
      ["MeshLab", "Wire", "EventLoop", "Control", "RathenaProtocol", "StandIn", "StandInLoop", "GeneratedFrames", "SeededDraws"],
      isBulk: true),
    // The stage of bootstrap/test that plays on a real rAthena.
    program(
      "mesh-real-game",
      [
        "MeshLab", "Control", "RathenaProtocol", "RathenaMapHost", "RathenaTree", "ScriptAnalysis", "Wire", "WorldData",
        "GeneratedFrames", "GameFiles", "SimulatedInternet", "SeededDraws",
      ],
      path: "Tests/RealGame", exclude: ["Bench/stepped_clock.c", "results.tsv"]),

    .target(name: "TestTier", swiftSettings: strict + plantedBugs),
    tests("ArchitectureTests", []),
    tests("WireTests", ["Wire"]),
    // Counts heap allocations of a thread, for the hot paths that may have none.
    .target(name: "AllocationCounter"),
    tests("EventLoopTests", ["EventLoop", "Wire", "AllocationCounter"]),
    tests(
      "SecureChannelTests", ["SecureChannel", "Hashing", "Wire", "AllocationCounter"],
      exclude: ["second_implementation.py"]),
    tests("SharedBookTests", ["SharedBook", "Wire"]),
    tests("MessengerTests", ["Messenger", "Wire"]),
    tests("GossipTests", ["Gossip", "Wire"]),
    tests(
      "ScriptAnalysisTests", ["ScriptAnalysis", "ScriptPermits", "Hashing", "Wire", "WorldData", "AllocationCounter"]),
    tests("WorldDataTests", ["ScriptPermits", "WorldData", "Hashing", "Wire"]),
    tests("MapShardTests", ["ShardSim", "MapShard", "Hashing", "Wire"]),
    // Rigs and frames that the suites of the roles share, through `@testable import`.
    .target(
      name: "RathenaTestSupport", dependencies: rathenaModules + ["CZlib"],
      swiftSettings: strict + plantedBugs + [.unsafeFlags(["-Onone", "-enable-testing"])]),
    tests("RathenaProtocolTests", rathenaModules + ["RathenaTestSupport"]),
    tests("RathenaDoorTests", rathenaModules + ["RathenaTestSupport", "AllocationCounter"]),
    tests("RathenaMapHostTests", rathenaModules + ["MapShard", "RathenaTestSupport", "AllocationCounter"]),
    tests(
      "RathenaBridgeTests",
      rathenaModules + [
        "GeneratedFrames", "ScriptAnalysis", "WorldData", "RathenaFirewall", "RathenaTestSupport", "NodeCore",
      ]),
    tests("RathenaFirewallTests", ["RathenaFirewall", "RathenaProtocol", "Wire"]),
    tests(
      "StandInTests",
      ["StandInLoop", "StandIn", "RathenaProtocol", "RathenaTestSupport", "WorldData", "EventLoop", "Wire"]),
    tests("ShardSimTests", ["ShardSim", "MapShard", "Wire"]),
    tests(
      "NodeCoreTests",
      [
        "NodeCore", "MapShard", "WorldData", "Gossip", "SecureChannel", "RathenaProtocol", "RathenaDoor",
        "RathenaMapHost", "RathenaBridge", "RathenaTestSupport", "Hashing", "Wire",
      ]),
    tests("ConfigurationTests", ["Configuration"]),
    tests(
      "ControlTests",
      ["Control", "Configuration", "SecureChannel", "WorldData", "MapShard", "Hashing", "Wire", "RathenaTree"],
      exclude: ["Golden"]
    ),
    tests("RathenaTreeTests", ["RathenaTree", "MeshLab", "WorldData", "Configuration", "Control", "Database"]),
    tests(
      "GameFilesTests",
      ["GameFiles", "RathenaTree", "WorldData", "Configuration", "Control", "MeshLab", "Hashing", "Wire"]),
    tests("BackupsTests", ["Backups", "RathenaTree", "Database", "Control", "MeshLab", "Wire"]),
    tests("HostReportsTests", ["HostReports", "Control", "Wire"]),
    tests("GameLogsTests", ["GameLogs", "Database", "MeshLab", "RathenaTree", "Wire"]),
    tests("GameSQLTests", ["GameSQL", "Database", "MeshLab", "ProcessLaunch", "Wire"]),
    tests(
      "HomeFailoverTests",
      [
        "HomeFailover", "HomeHost", "Configuration", "Control", "KeyStore", "Database", "MeshLab", "ProcessLaunch",
        "Wire",
      ],
      exclude: ["sql_client.c"]),
    tests("MonitoringTests", ["Monitoring", "Control", "Wire"]),
    tests("EnrolmentTests", ["Enrolment", "SecureChannel", "KeyStore", "Configuration", "Control", "MeshLab", "Wire"]),
    tests("KeyStoreTests", ["KeyStore", "Control", "SecureChannel", "Wire"]),
    tests("SummaryTests", ["Summary", "Database", "MeshLab", "Control", "mesh-summary"]),
    tests(
      "MeshSimTests",
      [
        "MeshSim", "ShardSim", "NodeCore", "RathenaProtocol", "RathenaDoor", "RathenaMapHost", "RathenaBridge",
        "MapShard", "Gossip", "Wire", "SimKernel", "mesh-sim",
      ], exclude: ["Transcripts"]),
    tests("FuzzTests", ["Fuzz", "Wire"], exclude: ["corpus"]),
    tests(
      "CompatibilityTests", ["MeshLab", "Configuration", "Control", "Summary", "SeededDraws"],
      exclude: ["Released", "Scripts"]),
    tests(
      "NodeTests",
      [
        "MeshLab", "Control", "Summary", "SimulatedInternet", "SeededDraws", "KeyStore",
        "SecureChannel", "Wire", "WorldData",
      ], exclude: ["restrict.c"]),
    tests(
      "MeshNodeTests",
      [
        "MeshNode", "MeshLab", "Control", "Configuration", "KeyStore", "EventLoop", "NodeCore", "SecureChannel",
        "NodeRuntime", "Gossip", "SharedBook", "SimKernel", "Backups", "Messenger",
        "MapShard", "RathenaProtocol", "RathenaDoor", "RathenaMapHost", "RathenaBridge", "RathenaFirewall",
        "RathenaTree", "WorldData",
        "Hashing", "Wire", "GameFiles", "HostSetup",
      ]),
  ]
)

for target in package.targets {
  if let folder = folders.first(where: { $0.value.contains(target.name) })?.key {
    target.path = "\(folder)/\(target.name)"
  }
}

// MESH_TESTS="WireTests GossipTests": only these tests and what they need are built, which takes a fraction of the time.
let chosenTests = Context.environment["MESH_TESTS"]?.split(separator: " ").map(String.init)
if let chosen = isSanitized ? ["WireTests", "EventLoopTests", "SecureChannelTests", "GossipTests"] : chosenTests {
  var wanted = Set(chosen)
  // The node starts these programs.
  if wanted.contains("mesh-node") { wanted.formUnion(["mesh-sandbox", "mesh-logs", "mesh-sql", "mesh-home"]) }
  var count = 0
  while wanted.count > count {
    count = wanted.count
    for target in package.targets where wanted.contains(target.name) {
      for case .byNameItem(let name, _) in target.dependencies { wanted.insert(name) }
    }
  }
  package.targets.removeAll { !wanted.contains($0.name) }
  package.products = []
  // Unused packages are not fetched. The test build keeps them, because its selections share one folder.
  var used: Set<String> = []
  for target in package.targets {
    for case .productItem(_, let name?, _, _) in target.dependencies { used.insert("https://github.com/apple/" + name) }
  }
  package.dependencies.removeAll { dependency in
    guard case .sourceControl(_, let location, _) = dependency.kind else { return false }
    return !isTestBuild && !used.contains(location)
  }
}
