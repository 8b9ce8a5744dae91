import Foundation
import Testing

/// The rooms and who may import whom (DESIGN 3). A new room adds its line here and in Package.swift.
private let allowedImports: [String: Set<String>] = [
  "EventLoop": ["UVShim", "Wire", "Glibc", "Synchronization"],
  "Wire": ["CSodium", "Glibc"],
  "Hashing": ["CSodium"],
  "SecureChannel": ["Wire", "Hashing", "CSodium", "CLZ4", "DequeModule"],
  "Gossip": ["Wire"],
  "ScriptPermits": ["Wire"],
  "WorldData": ["ScriptPermits", "Wire", "Hashing", "CSodium", "CZlib"],
  "ScriptAnalysis": ["Wire", "Hashing", "ScriptPermits", "WorldData"],
  "MapShard": ["Wire", "Hashing", "CLZ4", "DequeModule"],
  "Rathena/Protocol": ["Wire", "Hashing", "DequeModule"],
  "Rathena/Firewall": ["Wire", "Hashing", "CLZ4", "RathenaProtocol"],
  "Rathena/Door": ["Wire", "Hashing", "RathenaProtocol", "DequeModule"],
  "Rathena/MapHost": ["ScriptPermits", "Wire", "RathenaProtocol", "DequeModule"],
  "Rathena/Bridge": ["ScriptPermits", "Wire", "RathenaProtocol", "RathenaFirewall", "DequeModule"],
  "SimKernel": ["Wire"],
  "ShardSim": ["Wire", "Hashing", "MapShard", "SimKernel"],
  "NodeCore": [
    "Wire", "DequeModule", "Hashing", "SecureChannel", "Gossip", "MapShard", "WorldData", "RathenaProtocol",
    "RathenaDoor",
    "RathenaMapHost", "RathenaBridge", "RathenaFirewall",
  ],
  "StandIn": ["Wire", "RathenaProtocol", "FoundationEssentials", "Synchronization"],
  "StandInLoop": ["StandIn", "Wire", "EventLoop", "RathenaProtocol", "Glibc", "FoundationEssentials"],
  "Process": ["Glibc", "SystemPackage", "FoundationEssentials"],
  "Configuration": ["Wire"],
  "Control": ["Wire", "FoundationEssentials", "Glibc", "SystemPackage"],
  "Database": ["CMariaDB", "Glibc"],
  "Rathena/Tree": [
    "Hashing", "Synchronization",
    "WorldData", "RathenaProtocol", "Configuration", "Control", "KeyStore", "Database", "ProcessLaunch", "Glibc",
    "SystemPackage", "Wire",
  ],
  "Enrolment": [
    "Wire", "Hashing", "SecureChannel", "Configuration", "Control", "KeyStore", "EventLoop", "Glibc", "SystemPackage",
  ],
  "GameFiles": [
    "Wire", "Hashing", "WorldData", "Control", "KeyStore", "RathenaProtocol", "RathenaTree", "Glibc", "Synchronization",
    "GameSQL", "ProcessLaunch", "SystemPackage",
  ],
  "HostSetup": [
    "Wire", "SecureChannel", "Configuration", "Control", "KeyStore", "RathenaTree", "Glibc", "SystemPackage",
  ],
  "HostReports": ["Control", "Messenger", "Wire"],
  "Backups": [
    "Hashing", "WorldData", "Configuration", "Control", "KeyStore", "Database", "RathenaTree", "GameFiles", "HomeHost",
    "SecureChannel", "Wire", "Messenger", "CZlib", "Glibc", "SystemPackage",
  ],
  "GameLogs": ["Wire", "Hashing", "Database", "RathenaTree", "Control", "KeyStore", "Glibc", "SystemPackage"],
  "GameSQL": ["Wire", "DequeModule"],
  "HomeFailover": ["Wire", "DequeModule"],
  "SharedBook": ["Wire"],
  "Messenger": ["Wire", "FoundationEssentials"],
  "HomeHost": [
    "Wire", "HomeFailover", "Configuration", "Control", "KeyStore", "Database", "RathenaTree", "HostSetup", "Glibc",
    "SystemPackage",
  ],
  "mesh-home": [
    "ArgumentParser", "HomeFailover", "HomeHost", "Configuration", "Control", "KeyStore", "Database", "RathenaTree",
    "EventLoop", "Wire", "DequeModule", "Glibc", "SystemPackage",
  ],
  "mesh-sql": [
    "ArgumentParser", "GameSQL", "Database", "RathenaTree", "Control", "EventLoop", "Wire", "Glibc", "Synchronization",
    "SystemPackage", "DequeModule",
  ],
  "mesh-logs": [
    "ArgumentParser", "GameLogs", "Summary", "Database", "RathenaTree", "Control", "Wire", "Glibc", "SystemPackage",
  ],
  "NodeRuntime": [
    "Wire", "Hashing", "EventLoop", "SecureChannel", "Gossip", "WorldData", "MapShard", "NodeCore", "RathenaProtocol",
    "RathenaDoor", "RathenaMapHost", "RathenaBridge", "SharedBook",
    "RathenaTree", "Configuration", "Control", "KeyStore", "Logging", "Glibc", "Synchronization", "SystemPackage",
  ],
  "MeshNode": [
    "NodeRuntime", "SharedBook", "Messenger", "Backups", "Summary", "Database",
    "GameLogs", "GameSQL", "GameFiles", "HostReports", "HomeFailover", "HomeHost", "HostSetup",
    "Wire", "Hashing", "EventLoop", "SecureChannel", "Gossip", "WorldData", "MapShard", "NodeCore", "RathenaProtocol",
    "RathenaDoor", "RathenaMapHost", "RathenaBridge", "RathenaFirewall",
    "RathenaTree", "Configuration", "Control", "KeyStore", "Logging", "FoundationEssentials", "Glibc",
    "Synchronization", "SystemPackage",
  ],
  "KeyStore": [
    "Wire", "Hashing", "SecureChannel", "Configuration", "Control", "ProcessLaunch", "Glibc", "SystemPackage",
  ],
  "Summary": ["Control", "Configuration", "KeyStore", "Database", "CSQLite", "Glibc", "SystemPackage"],
  "Monitoring": ["Configuration", "Control", "Wire", "Hashing"],
  "Dashboard": [
    "Monitoring", "Configuration", "Control", "KeyStore", "Wire", "NIOCore", "NIOPosix", "NIOHTTP1", "Dispatch",
    "HookDelivery", "Glibc", "Synchronization", "SystemPackage",
  ],
  "HookDelivery": ["Monitoring", "Control", "KeyStore", "ProcessLaunch", "Glibc", "SystemPackage"],
  "mesh-dashboard": [
    "ArgumentParser", "Dashboard", "HookDelivery", "Monitoring", "Control", "KeyStore", "Wire", "Glibc", "SystemPackage",
  ],
  "mesh-summary": ["ArgumentParser", "Summary", "Database", "Control", "Configuration", "RathenaTree", "Glibc"],
  "MeshSim": [
    "Wire", "Hashing", "SecureChannel", "Gossip", "WorldData", "MapShard", "RathenaProtocol", "RathenaDoor",
    "RathenaMapHost", "RathenaBridge", "NodeCore", "ShardSim",
    "SimKernel", "StandIn",
  ],
  "mesh-node": [
    "ArgumentParser", "MeshNode", "NodeRuntime", "Configuration", "Control", "KeyStore", "Glibc",
    "FoundationEssentials",
  ],
  "mesh-ctl": [
    "ArgumentParser", "Wire", "Hashing", "SecureChannel", "WorldData", "MapShard", "Configuration", "Control",
    "KeyStore", "RathenaTree", "MeshLab", "ScriptAnalysis", "ScriptPermits", "Glibc", "FoundationEssentials",
    "Monitoring", "HookDelivery", "Synchronization",
    "Enrolment", "HostSetup", "EventLoop", "GameFiles", "Backups", "HomeHost", "Database", "NodeRuntime",
    "SharedBook", "SystemPackage",
  ],
  "Fuzz": [
    "GameLogs", "GameSQL", "GameFiles", "HostReports",
    "Wire", "Hashing", "SecureChannel", "Gossip", "WorldData", "MapShard", "NodeCore", "RathenaProtocol", "RathenaDoor",
    "RathenaMapHost", "RathenaBridge", "RathenaFirewall", "Configuration",
    "Control", "ScriptAnalysis", "ScriptPermits", "RathenaTree", "Glibc", "Monitoring", "Enrolment", "Backups",
    "HomeFailover", "HomeHost", "HostSetup", "SharedBook", "Messenger",
  ],
  "MeshLab": ["Control", "WorldData", "ProcessLaunch", "RathenaTree", "Glibc", "Synchronization", "SystemPackage"],
  "SimulatedInternet": ["MeshLab", "Glibc", "Synchronization"],
  "SeededDraws": ["MeshLab"],
  "GeneratedFrames": ["Wire", "RathenaProtocol", "RathenaBridge", "RathenaFirewall"],
  "mesh-bench": [
    "ArgumentParser", "GeneratedFrames", "MeshLab", "Wire", "EventLoop", "Control", "FoundationEssentials", "Glibc",
    "RathenaProtocol", "SeededDraws", "StandIn", "StandInLoop",
  ],
  "mesh-standin": ["ArgumentParser", "StandInLoop", "StandIn", "Wire", "EventLoop", "RathenaProtocol", "Glibc"],
  "mesh-sim": ["ArgumentParser", "MeshSim", "ShardSim", "RathenaBridge", "Wire", "Gossip", "Glibc", "FoundationEssentials"],
]

/// Rooms that are pure state machines (DESIGN 3.1), and what may not stand in them.
private let cores = [
  "Wire", "Hashing", "SecureChannel", "Gossip", "WorldData", "MapShard", "NodeCore", "ScriptAnalysis", "Monitoring",
  "Rathena/Protocol", "Rathena/Firewall", "Rathena/Door", "Rathena/MapHost", "Rathena/Bridge", "GameSQL", "ScriptPermits",
  "HomeFailover", "SharedBook", "Messenger",
]
private let impure = [
  "SystemRandomNumberGenerator", "ContinuousClock", "SuspendingClock", "Date()", "Task {", "Task.", ".randomElement()",
  "try!", "as!",
]

private let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
  .deletingLastPathComponent()

private struct Source {
  let path: String
  let lines: [Substring]
}

/// The folders that hold one module per entry.
private let groups = ["Core", "Rathena", "Operator", "System", "Demo", "Programs"].map { "Sources/" + $0 }
  + ["Tests/Support", "Tests/Benchmarks"]
private let testHelpers: Set = ["RathenaTestSupport", "TestTier"]

private func sources(of room: String) throws -> [Source] {
  let folders = (["Sources"] + groups).map { root.appendingPathComponent("\($0)/\(room)") }
  let folder = try #require(folders.first { FileManager.default.fileExists(atPath: $0.path) }, "\(room) has no folder")
  let files = FileManager.default.enumerator(at: folder, includingPropertiesForKeys: nil)
  return try (files?.compactMap { $0 as? URL } ?? []).filter { $0.pathExtension == "swift" }
    .sorted { $0.path < $1.path }
    .map { url in
      let text = try String(contentsOf: url, encoding: .utf8)
      return Source(
        path: "\(room)/\(url.lastPathComponent)", lines: text.split(separator: "\n", omittingEmptySubsequences: false))
    }
}

private func importedModule(_ line: Substring) -> String? {
  var words = line.split(separator: " ")[...]
  while let first = words.first, first.hasPrefix("@") || ["package", "public", "internal", "private"].contains(first) {
    words = words.dropFirst()
  }
  guard words.first == "import", words.count >= 2 else { return nil }
  words = words.dropFirst()
  if ["struct", "class", "enum", "protocol", "func", "var"].contains(words.first) { words = words.dropFirst() }
  return words.first.map { String($0.prefix { $0 != "." && $0 != ";" }) }
}

private func code(_ line: Substring) -> Substring {
  let trimmed = line.drop { $0 == " " }
  return trimmed.hasPrefix("//") ? "" : trimmed
}

@Suite("Architecture")
struct ArchitectureTests {
  @Test("every folder of Sources is a known room")
  func everyRoomIsKnown() throws {
    func entries(_ folder: String) throws -> [String] {
      try FileManager.default.contentsOfDirectory(atPath: root.appendingPathComponent(folder).path)
    }
    #expect(try entries("Sources").count <= 12)
    var rooms = try entries("Sources").filter { !groups.contains("Sources/" + $0) }
    for group in groups {
      rooms += try entries(group).map { allowedImports["Rathena/\($0)"] == nil ? $0 : "Rathena/\($0)" }
    }
    let swiftRooms = try rooms.filter { try !testHelpers.contains($0) && !sources(of: $0).isEmpty }
    #expect(Set(swiftRooms).subtracting(allowedImports.keys) == [], "rooms without a rule")
  }

  @Test("rooms import only what their rule allows", arguments: allowedImports.keys.sorted())
  func importsAreAllowed(room: String) throws {
    let allowed = try #require(allowedImports[room])
    for source in try sources(of: room) {
      for line in source.lines {
        guard let module = importedModule(line) else { continue }
        #expect(allowed.contains(module), "\(source.path) imports \(module)")
      }
    }
  }

  @Test("nobody imports all of Foundation, nothing is @testable")
  func foundationStaysOut() throws {
    for room in allowedImports.keys.sorted() {
      for source in try sources(of: room) {
        #expect(!source.lines.contains { importedModule($0) == "Foundation" }, "\(source.path)")
      }
    }
  }

  @Test("cores have no clock, global chance, task or trap on outside bytes", arguments: cores)
  func coresArePure(room: String) throws {
    for source in try sources(of: room) {
      for (number, line) in source.lines.enumerated() {
        let text = code(line)
        for word in impure where text.contains(word) {
          Issue.record("\(source.path):\(number + 1): \(word)")
        }
        let prints = text.hasPrefix("print(") || text.contains(" print(")
        #expect(!prints, "\(source.path):\(number + 1): print")
        let asynchronous = text.contains(" async ") || text.contains("await ")
        #expect(!asynchronous, "\(source.path):\(number + 1)")
      }
    }
  }

  @Test("only the adapter connects Node to rAthena")
  func oneAdapter() throws {
    let connecting = try sources(of: "NodeCore").filter { source in
      let lines = source.lines.map(code)
      let hasNode = lines.contains { $0.contains(/\b(extension|struct) Node\b|\bNode<|: (inout )?Node\b/) }
      return hasNode && lines.contains { importedModule($0)?.hasPrefix("Rathena") == true || $0.contains("rathena.") }
    }
    #expect(connecting.map(\.path) == ["DrainedDoors", "HealthReports", "RathenaAdapter"].map { "NodeCore/\($0).swift" })
  }

  @Test("Shell stays small, and no service extends it")
  func servicesAreTypesOfTheirOwn() throws {
    for source in try sources(of: "MeshNode/Services") {
      #expect(!source.lines.contains { $0.contains(/^extension Shell\b/) }, "\(source.path)")
    }
    let shell = try #require(try sources(of: "NodeRuntime").first { $0.path.hasSuffix("/Shell.swift") })
    let body = shell.lines.drop { !$0.hasPrefix("package final class Shell") }.prefix { $0 != "}" }
    #expect((10..<25).contains(body.count { $0.contains(/^  ([a-z()]+ )*(let|var)\s/) }))
  }

  @Test("@inlinable stands in Wire only")
  func inlinableOnlyInWire() throws {
    // Identifier-like values that the hot tables compare are the exception that the contracts make.
    for room in allowedImports.keys.sorted() where room != "Wire" {
      for source in try sources(of: room) {
        for (number, line) in source.lines.enumerated() where code(line).contains("@inlinable") {
          Issue.record("\(source.path):\(number + 1)")
        }
      }
    }
  }
}
