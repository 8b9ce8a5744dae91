import Configuration
import Control
import Foundation
import RathenaTree
import Testing

@Suite("Installing the extension")
struct ExtensionTests {
  private static let definitions: String = "src/custom/script_def.inc"
  private static let entry: String = "BUILDIN_DEF(mesh_probe, \"\"),"

  private let tree: SampleTree
  private var release: String { tree.root + "/release" }

  init() throws {
    tree = try SampleTree()
    try tree.write("release/mesh/version.hpp", "#define MARK \"athena-mesh-extension/1\"\n")
    try tree.write("release/mesh/world/monsters.hpp", "// first\n")
    try tree.write("release/hooks/script.inc", "#include <custom/mesh/version.hpp>\n")
    try tree.write("release/hooks/script_def.inc", ExtensionTests.entry + "\n")
    try tree.write("src/custom/script.inc", "// mine\n")
    try tree.write(ExtensionTests.definitions, "")
    try tree.write("src/map/clif.cpp", "")
  }

  @discardableResult
  private func install() throws -> ExtensionPlan {
    let plan = try ExtensionPlan(installing: ExtensionSources(folder: release), in: tree.root)
    try plan.write()
    return plan
  }

  private func remove() throws { try ExtensionPlan(removingFrom: tree.root, sources: nil).write() }

  private func custom() throws -> [String: Data] {
    let folder = tree.root + "/src/custom/"
    let names = try FileManager.default.subpathsOfDirectory(atPath: folder)
    return Dictionary(
      uniqueKeysWithValues: names.map { ($0, FileManager.default.contents(atPath: folder + $0) ?? Data()) })
  }

  private func finding() throws -> Finding {
    let check = TreeCheck(
      root: tree.root, machine: .mapHost, bridge: nil, settings: Settings(), extensionFolder: release)
    return try #require(check.findings().first { $0.name == "extension" })
  }

  @Test(arguments: [
    "", "BUILDIN_DEF(mine,\"\"),\n", "BUILDIN_DEF(mine,\"\")", "// a\r\nBUILDIN_DEF(mine,\"\")\r\n", "// a\rb\r",
    "\u{feff}BUILDIN_DEF(mine,\"\")\n", "\u{feff}", "\n\n// continued \\",
  ])
  func removalRestoresEveryByte(original: String) throws {
    try tree.write(ExtensionTests.definitions, original)
    let before = try custom()
    try install()
    let written = Array(try #require(custom()["script_def.inc"]))
    let bytes = Array(original.utf8)
    let mark = bytes.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0
    #expect(written.starts(with: bytes[..<mark] + "// athena-mesh".utf8))
    #expect(written.suffix(bytes.count - mark) == bytes[mark...], "the operator's entries come last, so need no comma")
    #expect(written.firstRange(of: (ExtensionTests.entry + (original.contains("\r\n") ? "\r\n" : "\n")).utf8) != nil)
    #expect(try tree.text("src/custom/mesh/world/monsters.hpp") == "// first\n")
    #expect(try install().files.isEmpty)
    try remove()
    #expect(try custom() == before)
  }

  @Test func upgradeReplacesFilesAndRewritesHooks() throws {
    try install()
    try tree.write("src/custom/script.inc", "// above\n" + tree.text("src/custom/script.inc") + "// below\n")
    try tree.remove("release/mesh/world")
    try tree.write("release/mesh/items.hpp", "// second\n")
    try tree.remove("release/hooks/script_def.inc")
    let plan = try install()
    #expect(plan.files.contains { $0.file.hasSuffix("/script.inc") }, "older Makefiles depend only on this file")
    #expect(
      try custom().keys.sorted() == [
        "mesh", "mesh/installed.txt", "mesh/items.hpp", "mesh/version.hpp", "script.inc", "script_def.inc",
      ])
    #expect(try tree.text(ExtensionTests.definitions) == "")
    try remove()
    #expect(try tree.text("src/custom/script.inc") == "// above\n// mine\n// below\n")
  }

  @Test func onlyTheHookFilesAreNewerThanTheObjects() throws {
    func modified(_ name: String) throws -> Date {
      try #require(
        FileManager.default.attributesOfItem(atPath: "\(tree.root)/src/custom/\(name)")[.modificationDate] as? Date)
    }
    let compiled = Date.now - 3_600
    try install()
    let first = try modified("mesh/world/monsters.hpp")
    try FileManager.default.setAttributes(
      [.modificationDate: compiled], ofItemAtPath: tree.root + "/src/custom/script.inc")
    try tree.write("release/mesh/world/monsters.hpp", "// other\n")
    try install()
    #expect(try modified("script.inc") > compiled + 1)
    #expect(try modified("mesh/version.hpp") < compiled && modified("mesh/world/monsters.hpp") < compiled)
    #expect(try modified("mesh/world/monsters.hpp") != first, "rsync would skip a file of the same size and time")
  }

  @Test func eachUnitHasASourceInTheMapServersFolder() throws {
    let (first, second, list) = ("src/map/athena_mesh_a.cpp", "src/map/athena_mesh_b.cpp", "src/map/CMakeLists.txt")
    let compiled = Date.now - 3_600
    func isNew(_ path: String) throws -> Bool {
      let time = try FileManager.default.attributesOfItem(atPath: "\(tree.root)/\(path)")[.modificationDate] as? Date
      return try #require(time) > compiled + 1
    }
    func age(_ paths: String...) throws {
      for path in paths {
        try FileManager.default.setAttributes([.modificationDate: compiled], ofItemAtPath: "\(tree.root)/\(path)")
      }
    }
    func names() throws -> [String] {
      try FileManager.default.contentsOfDirectory(atPath: tree.root + "/src/map").sorted()
    }
    try tree.write(list, "")
    try tree.write(second, "// mine\n")
    let before = try names()
    try tree.write("release/mesh/rathena/units/a.hpp", "// first\n")
    try age(list)
    try install()
    #expect(try tree.text(first).contains("\n#include <custom/mesh/rathena/units/a.hpp>\n"))
    #expect(try isNew(list), "CMake must look for sources again")
    #expect(try install().files.isEmpty)

    try age(first, list)
    try tree.write("release/mesh/world/monsters.hpp", "// other\n")
    try install()
    #expect(try isNew(first), "make does not notice the headers")
    #expect(try !isNew(list))

    try tree.write("release/mesh/rathena/units/b.hpp", "")
    #expect(throws: Fault.self) { try install() }
    try remove()
    #expect(try names() == before)
    #expect(try isNew(list))
  }

  @Test func onlyTheMapServerIsRebuilt() throws {
    func command() -> Substring? {
      RebuildCommand.text(for: tree.root, jobs: 3).split(separator: " && ", maxSplits: 1).last
    }
    #expect(command() == "./configure && make server -j3")
    try tree.write("CMakeLists.txt", "")
    #expect(command() == "cmake -B build && cmake --build build --parallel 3")
    try tree.write("Makefile", "")
    #expect(command() == "make map -j3")
    try tree.write("out/CMakeCache.txt", "")
    try tree.write("out/src/map/CMakeFiles/map-server.dir/flags.make", "CXX_FLAGS = -std=gnu++17\n")
    #expect(command() == "cmake --build out --target map-server --parallel 3")
  }

  @Test func convertedLineEndsNeedNoChange() throws {
    try install()
    for name in ["script.inc", "mesh/version.hpp", "mesh/installed.txt"].map({ "src/custom/" + $0 }) {
      try tree.write(name, tree.text(name).replacing("\n", with: "\r\n"))
    }
    #expect(try install().files.isEmpty)
    try remove()
    #expect(try custom() == ["script.inc": Data("// mine\r\n".utf8), "script_def.inc": Data()])
  }

  @Test func theOperatorsFilesAndEditsAreKept() throws {
    try tree.write("src/custom/mesh/version.hpp", "// my own mesh\n")
    #expect(throws: Fault.self) { try install() }
    try tree.remove("src/custom/mesh/version.hpp")
    try tree.write("src/custom/mesh/notes.txt", "mine")
    try install()
    try tree.write("src/custom/mesh/version.hpp", "// edited\n")
    try remove()
    #expect(
      try custom().keys.filter { $0.hasPrefix("mesh/") }.sorted() == ["mesh/notes.txt", "mesh/version.hpp.edited"])
    #expect(try tree.text("src/custom/mesh/version.hpp.edited") == "// edited\n")
  }

  @Test func aLinkedFolderIsNotEmptied() throws {
    try FileManager.default.createSymbolicLink(
      atPath: tree.root + "/src/custom/mesh", withDestinationPath: release + "/mesh")
    #expect(throws: Fault.self) {
      try ExtensionPlan(removingFrom: tree.root, sources: ExtensionSources(folder: release))
    }
  }

  /// The lines of the installed file are: begin marker, hook, end marker, the operator's line.
  @Test(arguments: [[0, 1, 3], [1, 2, 3], [2, 1, 0], [0, 1, 2, 0, 1, 2], [1, 3]])
  func damagedMarkersAreRefused(kept: [Int]) throws {
    try install()
    let lines = try tree.text("src/custom/script.inc").split(separator: "\n")
    try tree.write("src/custom/script.inc", kept.map { lines[$0] + "\n" }.joined())
    let sources = try ExtensionSources(folder: release)
    for fault in [
      #expect(throws: Fault.self) { try ExtensionPlan(installing: sources, in: tree.root) },
      #expect(throws: Fault.self) { try ExtensionPlan(removingFrom: tree.root, sources: sources) },
    ] {
      #expect(fault?.code == "M132" && fault?.place?.contains("src/custom/script.inc:") == true)
    }
    #expect(try finding().status == .fail)
  }

  @Test func sourcesOfAnotherReleaseAreRefused() throws {
    try tree.write("release/mesh/version.hpp", "athena-mesh-extension/99")
    #expect(#expect(throws: Fault.self) { try install() }?.sentence.contains("protocol version 99") == true)
    try tree.remove("release")
    #expect(#expect(throws: Fault.self) { try install() }?.sentence.contains("sources are not in") == true)
  }

  @Test func theCheckFollowsEachStep() throws {
    func expect(_ status: Finding.Status, _ words: String, line: Int = #line) throws {
      let found = try finding()
      #expect(found.status == status && found.sentence.contains(words), "line \(line): \(found.sentence)")
      #expect(try ExtensionCheck.isCurrent(in: tree.root, extensionFolder: release) == (status == .ok), "line \(line)")
    }
    func build(_ version: Int, suffix: String = "template\0", at time: Date = .now + 1) throws {
      // The version straddles two reads.
      let padding = String(repeating: "\0", count: (1 << 20) - 48)
      try tree.write("map-server", padding + "athena-mesh-extension/%d\0athena-mesh-extension/\(version)\0" + suffix)
      try FileManager.default.setAttributes([.modificationDate: time], ofItemAtPath: tree.root + "/map-server")
    }
    try tree.write("map-server", "")
    try expect(.fail, "not installed")
    try install()
    try expect(.fail, "installed, but map-server has not been rebuilt")
    try build(1)
    try expect(.ok, "active")
    try tree.write("release/mesh/world/monsters.hpp", "// second\n")
    try expect(.warn, "outdated")
    try install()
    try build(1, at: .now - 60)
    try expect(.warn, "updated, but map-server has not been rebuilt")
    try build(1, suffix: "")
    try expect(.fail, "before 0.4.0")
    try build(12)
    try expect(.fail, "version 12")
    try build(1)
    try remove()
    try expect(.warn, "src/custom does not")
    try tree.write("map-server", "#!/bin/sh\nexec ./real \"$@\"\n")
    try expect(.skip, "wrapper")
  }
}
