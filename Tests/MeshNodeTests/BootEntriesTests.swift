import Control
import Foundation
import HostSetup
import KeyStore
import RathenaTree
import Testing

@Suite("Units and cron lines that start rAthena")
struct BootEntriesTests {
  private static let crontab: String = "/var/spool/cron/crontabs/ro"

  private let folder: TemporaryFolder
  private let root: String

  init() throws {
    folder = try TemporaryFolder()
    root = try Paths.resolved(folder.path) + "/rathena"
    for tree in [root, root + "2"] {
      try FileManager.default.createDirectory(atPath: tree, withIntermediateDirectories: true)
    }
    try FileManager.default.createSymbolicLink(atPath: folder.path + "/link", withDestinationPath: root)
    try write("root:x:0:0::/nowhere:/bin/sh\nro:x:7:7::\(folder.path):/bin/sh\n", to: "/etc/passwd")
  }

  private func read(_ path: String) throws -> String {
    try String(contentsOfFile: folder.path + path, encoding: .utf8)
  }

  private func writeScript(_ text: String, to path: String) throws {
    try TreeWriter.write(Array("#!/bin/bash\n\(text)\n".utf8), to: folder.path + path, mode: 0o755)
  }

  /// Switches off twice, lets `check` look, and expects that switching on restores the files.
  private func whileOff(_ paths: [String], _ check: () throws -> Void) throws {
    let before: [String] = try paths.map(read)
    for _ in 0..<2 { try BootEntries(of: root, system: folder.path).set(on: false) }
    try check()
    let entries = try BootEntries(of: root, system: folder.path)
    #expect(try entries.steps(toBeOn: false).isEmpty && !entries.steps(toBeOn: true).isEmpty)
    try entries.set(on: true)
    #expect(try paths.map(read) == before)
  }

  /// What the commands of the crontab's last line have run.
  private func runLastLine() throws -> String {
    let line: Substring = try read(BootEntriesTests.crontab).split(separator: "\n").last ?? ""
    try write("", to: "/ran")
    let words: [String] = ["env", "HOME=" + folder.path, "sh", "-c", String(line.trimmingPrefix("@daily "))]
    try Subprocess(words, in: folder.path, output: .standardError).finish(within: .seconds(120))
    return try read("/ran").split(separator: "\n").joined(separator: " ")
  }

  @Test(arguments: [
    "cd ~/rathena && ./athena-start start", "cd $HOME/rathena/ ; ./athena-start restart", "rathena/athena-start start",
    #""${HOME}"/link//athena-start start >/dev/null 2>&1"#, "~ro/rathena/athena-start watch &",
    "$RO/athena-start start",
    "cd rathena2; cd ../rathena; sh athena-start start", "(cd rathena2); cd rathena; nohup ./login-server &",
    "D=~/rathena; cd $D && screen -dmS login ./login-server", "PATH=$RO:$PATH athena-start start",
    "sleep 9; bash -lc 'cd ~/rathena && exec ./char-server'", #"su - ro -c "cd rathena; ./athena-start start""#,
    "tmux new -d -c rathena './map-server --x'", "env --chdir=link nice -n 5 ./map-server", "bin/ro start",
    "pgrep map-server || (cd rathena; ./map-server)", "bin/own-folder.sh", "sh bin/by-argument.sh ~/rathena",
    "cd rathena; for s in login char; do ./$s-server & done", "flock -n lock ~/bin/own-folder.sh",
  ])
  func aStartIsFoundHoweverItIsWritten(command: String) throws {
    try writeScript(
      #"cd "$(dirname "$(readlink -f "$0")")/../rathena"; ./athena-start start"#, to: "/bin/own-folder.sh")
    try writeScript(#"cd "${1:-/srv}" || exit; rm -f pid; ./athena-start start"#, to: "/bin/by-argument.sh")
    try writeScript("", to: "/rathena/athena-start")
    try FileManager.default.createSymbolicLink(
      atPath: folder.path + "/bin/ro", withDestinationPath: root + "/athena-start")
    try write("RO = \"\(root)\"\n0 5 * * * \(command)\n", to: BootEntriesTests.crontab)
    #expect(try BootEntries(of: root + "2", system: folder.path).steps(toBeOn: false).isEmpty)
    try whileOff([BootEntriesTests.crontab, "/bin/own-folder.sh"]) { () throws in
      #expect(try read(BootEntriesTests.crontab).hasSuffix("\n#athena-mesh# 0 5 * * * \(command)\n"))
    }
  }

  @Test(arguments: [
    "cd '~/rathena' && ./athena-start start", "cd rathena; cd ../rathena2; ./athena-start start",
    "nice tar cf backup.tar rathena/map-server rathena/athena-start", "echo rathena/athena-start start",
    "cd rathena # ./athena-start start", "mail root %rathena/athena-start start", "own-backup rathena/map-server",
    "cd $UNSET/rathena && ./athena-start start", "A=aa; A=$A$A$A$A; $(((( \"'`${", "bin/endless.sh",
  ])
  func otherLinesStay(command: String) throws {
    try writeScript("$0; $0; cat <<END\n\(root)/athena-start start\nEND", to: "/bin/endless.sh")
    try write("@daily \(command)\n", to: BootEntriesTests.crontab)
    #expect(try BootEntries(of: root, system: folder.path).steps(toBeOn: false).isEmpty)
  }

  @Test(arguments: [
    ("cd rathena && ./athena-start stop && ~/dump && ./athena-start start", "rathena dump rathena", "dump"),
    ("~/rathena/athena-start start; ~/rathena2/athena-start start", "rathena rathena2", "rathena2"),
    (#"sh -c "cd rathena; ~/dump; A=1 ./athena-start start""#, "dump rathena", "dump"),
    ("bin/nightly.sh", "rathena dump rathena", "dump"),
    ("./dump; while [ $(wc -l <ran) -lt 3 ]; do rathena/athena-start; done", "dump rathena rathena", "dump"),
  ])
  func otherCommandsGoOnRunning(command: String, before: String, whileOff after: String) throws {
    for (name, path) in ["rathena": "/rathena/athena-start", "rathena2": "/rathena2/athena-start", "dump": "/dump"] {
      try writeScript("echo \(name) >>~/ran", to: path)
    }
    let nightly: String = "cd ~/rathena\nif ./athena-start stop; then\n  ~/dump\nfi\n./athena-start \\\n  start"
    try writeScript(nightly, to: "/bin/nightly.sh")
    try write("@daily \(command)\n", to: BootEntriesTests.crontab)
    #expect(try runLastLine() == before)
    try whileOff([BootEntriesTests.crontab, "/bin/nightly.sh"]) { () throws in #expect(try runLastLine() == after) }
  }

  @Test func aLineThatWasCommentedOutWholeGetsItsOtherCommandsBack() throws {
    try write("#athena-mesh# @daily dump; \(root)/athena-start restart\n", to: BootEntriesTests.crontab)
    try BootEntries(of: root, system: folder.path).set(on: false)
    #expect(try read(BootEntriesTests.crontab) == "@daily dump; : athena-mesh-off \(root)/athena-start restart\n")
  }

  @Test func theSystemsTablesAndScriptsAreRead() throws {
    try write("@reboot ro rathena/athena-start start\n@reboot root rathena/athena-start start\n", to: "/etc/cron.d/ro")
    try writeScript("su ro -c 'cd ~/rathena; ./athena-start start'\nexit 0", to: "/etc/rc.local")
    try whileOff(["/etc/cron.d/ro", "/etc/rc.local"]) { () throws in
      #expect(try read("/etc/cron.d/ro").split(separator: "\n").map { $0.hasPrefix("#") } == [true, false])
      #expect(try read("/etc/rc.local").contains("\n: athena-mesh-off su ro"))
    }
  }

  @Test func unitsAreFoundHoweverTheirPathIsWritten() throws {
    try writeScript("dump; ~ro/rathena/athena-start restart", to: "/nightly.sh")
    try write("RO=\(root)\n", to: "/etc/default/ro")
    let units: [String: String] = [
      "a.service": "User=ro\nWorkingDirectory=~\nExecStart=-/bin/bash rathena/athena-start start",
      "b.service": "Environment=\"RO=\(root)\" X=1\nExecStart = /usr/bin/screen -DmS x \\\n ${RO}/map-server",
      "c.service": "EnvironmentFile=-\(folder.path)/etc/default/ro\nExecStart=/bin/sh -c 'cd $$RO; ./map-server'",
      "d.service": "ExecStart=/bin/true", "d.service.d/own.conf": "ExecStart=\nExecStart=\(root)/map-server",
      "e@.service": "ExecStart=\(root)/%i-server", "multi-user.target.wants/e@map.service": "",
      "f.service": "ExecStart=\(folder.path)/nightly.sh", "f.timer": "",
    ]
    for (name, lines) in units { try write("[Service]\n\(lines)\n", to: "/etc/systemd/system/" + name) }
    try write("[Service]\nExecStart=%h/rathena/athena-start start\n", to: "/.config/systemd/user/ro.service")
    #expect(
      try BootEntries(of: root, system: folder.path).units == ["a", "b", "c", "d", "e@map"].map { $0 + ".service" })
    try whileOff(["/nightly.sh"]) { () throws in
      #expect(try read("/nightly.sh").contains("dump; : athena-mesh-off ~ro"))
      #expect(try read("/.config/systemd/user/ro.service.d/zz-athena-mesh.conf").contains("ConditionPathExists"))
    }
  }

  private func write(_ text: String, to path: String) throws {
    try TreeWriter.write(Array(text.utf8), to: folder.path + path, mode: 0o644)
  }

  @Test func onlyTheTreesStartLinesAreSwitchedOffAndComeBack() throws {
    let starts = [
      "@reboot \(root)/athena-start start", " @reboot cd '\(root)/' && screen -dmS map ./map-server",
      "0\t5 * * 1\tcd \(folder.path)/link;./athena-start restart",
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
