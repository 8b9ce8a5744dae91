import Foundation
import RathenaTree
import Testing

@Suite("Compiling the extension before it is installed")
struct ExtensionCompilationTests {
  private let tree: SampleTree

  init() throws {
    tree = try ToyBuild().tree
    try tree.write("release/mesh/version.hpp", "// athena-mesh-extension/1\nint wanted = stock_value;\n")
    try tree.write("release/hooks/script.inc", "#include <custom/mesh/version.hpp>\n")
    try tree.write("src/custom/script.inc", "#include \"extra.inc\"\n")
    try tree.write("src/map/atcommand.cpp", "")
    try tree.write("src/map/script.cpp", "int stock_value;\n#include <custom/script.inc>\n")
  }

  private func outcome() throws -> String {
    let before = try FileManager.default.subpathsOfDirectory(atPath: tree.root).sorted()
    let outcome = try ExtensionCompilation(of: ExtensionSources(folder: tree.root + "/release"), in: tree.root)
    #expect(try FileManager.default.subpathsOfDirectory(atPath: tree.root).sorted() == before)
    #expect(try !tree.text("src/custom/script.inc").contains("mesh"))
    return switch outcome {
    case .compiles: "compiles"
    case .unchecked(let reason): "unchecked: " + reason
    case .fails(let obstacle): ([obstacle.reason] + obstacle.evidence).joined(separator: "\n")
    }
  }

  @Test(arguments: ["<custom/script.inc>", "\"../custom/script.inc\""])
  func anErrorIsNamedWithItsPlace(include: String) throws {
    try tree.write("src/map/script.cpp", "int stock_value;\n#include \(include)\n")
    #expect(try outcome() == "compiles")
    try tree.write("src/map/script.cpp", "int renamed;\n#include \(include)\n")
    let text = try outcome()
    #expect(text.contains("does not compile") && text.contains("\nsrc/custom/mesh/version.hpp:2:"), "\(text)")
  }

  @Test func theUnitsAreCompiled() throws {
    try tree.write("release/mesh/rathena/units/a.hpp", "int known;\n")
    #expect(try outcome() == "compiles")
    try tree.write("release/mesh/rathena/units/a.hpp", "int known = unknown;\n")
    let text = try outcome()
    #expect(text.contains("\nsrc/custom/mesh/rathena/units/a.hpp:1:"), "\(text)")
  }

  @Test func aTreeThatDoesNotCompileByItselfIsNotBlamedOnTheExtension() throws {
    try tree.write("src/map/atcommand.cpp", "#include <absent.h>\n")
    #expect(try outcome().hasPrefix("unchecked: the tree's own sources"))
  }

  @Test func anUpgradeIsNotMixedWithTheInstalledVersion() throws {
    let release: String = tree.root + "/release"
    try tree.write(
      "release/mesh/version.hpp", "// athena-mesh-extension/1\n#include \"base.hpp\"\n#include \"same/user.hpp\"\n")
    try tree.write("release/mesh/same/user.hpp", "#include \"../base.hpp\"\n")
    try tree.write("release/mesh/base.hpp", "#pragma once\nint kept;\nint dropped;\n")
    try ExtensionPlan(installing: ExtensionSources(folder: release), in: tree.root).write()
    try tree.write("release/mesh/base.hpp", "#pragma once\nint kept;\n")
    let result = try ExtensionCompilation(of: ExtensionSources(folder: release), in: tree.root)
    if case .compiles = result { return }
    Issue.record("\(result)")
  }

  @Test func cmakeSuppliesTheOptions() throws {
    try tree.remove("src/map/Makefile")
    try tree.write("out/CMakeCache.txt", "CMAKE_CXX_COMPILER:FILEPATH=\(ToyBuild.compilers.first ?? "c++")\n")
    try tree.write("src/map/script.cpp", "int NAME;\n#include <custom/script.inc>\n")
    let flags = "out/src/map/CMakeFiles/map-server.dir/flags.make"
    try tree.write(
      flags, "CXX_DEFINES = -DNAME=stock_value\nCXX_INCLUDES = -I\(tree.root)/src\nCXX_FLAGS = -std=gnu++17\n")
    #expect(try outcome() == "compiles")
    try tree.write(flags, "CXX_FLAGS = -std=gnu++14\n")
    #expect(try outcome().hasPrefix("this rAthena is compiled as C++14"))
  }
}
