import Control
import Foundation
import HostSetup
import RathenaTree
import Testing

@Suite("Units and cron lines that start rAthena")
struct BootEntriesTests {
  private let folder: TemporaryFolder
  private let root: String

  init() throws {
    folder = try TemporaryFolder()
    root = try Paths.resolved(folder.path) + "/rathena"
    for tree in [root, root + "2"] {
      try FileManager.default.createDirectory(atPath: tree, withIntermediateDirectories: true)
    }
    try FileManager.default.createSymbolicLink(atPath: folder.path + "/link", withDestinationPath: root)
  }

  private func write(_ text: String, to path: String) throws {
    try TreeWriter.write(Array(text.utf8), to: folder.path + path, mode: 0o644)
  }

  @Test func onlyTheTreesStartLinesAreSwitchedOffAndComeBack() throws {
    let starts = [
      "@reboot \(root)/athena-start start", " @reboot cd '\(root)/' && screen -dmS map ./map-server",
      "0 5 * * 1\tro\tcd \(folder.path)/link;./athena-start restart",
    ]
    let others = [
      "# @reboot \(root)/athena-start start", "@reboot \(root)2/athena-start start", "@reboot ./map-server",
      "0 4 * * * cp \(root)/map-server /backup", "@reboot rm \(root)/log/map-server.log", "",
    ]
    let (path, text) = ("/var/spool/cron/crontabs/ro", (starts + others).joined(separator: "\n"))
    try write(text, to: path)
    let entries = try BootEntries(of: root, system: folder.path)
    #expect(try entries.steps(toBeOn: false).count == 3 && entries.steps(toBeOn: true).isEmpty)
    for _ in 0..<2 { try entries.set(on: false) }
    #expect(
      try String(contentsOfFile: folder.path + path, encoding: .utf8)
        == (starts.map { "#athena-mesh# " + $0 } + others).joined(separator: "\n"))
    try BootEntries(of: root + "2", system: folder.path).set(on: true)
    #expect(try entries.steps(toBeOn: false).isEmpty && entries.steps(toBeOn: true).count == 3)
    try entries.set(on: true)
    #expect(try String(contentsOfFile: folder.path + path, encoding: .utf8) == text)
  }

  @Test func unitsAreKnownByWhatTheyStart() throws {
    for (name, lines) in [
      "all": "ExecStart=\(root)/athena-start start",
      "map": "WorkingDirectory=\(root)\nExecStart=/bin/sh -c ./map-server",
      "other": "ExecStart=\(root)2/map-server", "site": "WorkingDirectory=\(root)\nExecStart=/usr/bin/php",
    ] {
      try write("[Service]\n\(lines)\n", to: "/etc/systemd/system/\(name).service")
    }
    let entries = try BootEntries(of: root, system: folder.path)
    #expect(entries.units == ["all.service", "map.service"])
    try entries.set(on: false)
    #expect(try entries.steps(toBeOn: false).isEmpty && entries.steps(toBeOn: true).count == 2)
    try entries.set(on: true)
    #expect(try entries.steps(toBeOn: false).count == 2)
  }
}
