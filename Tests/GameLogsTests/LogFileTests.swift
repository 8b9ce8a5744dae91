import Foundation
import GameLogs
import MeshLab
import Testing
import Wire

/// A host's spool and the operator's tree. Every message is encoded on its way.
private final class FileBench {
  static let home: HostID = HostID(rawValue: 1)
  static let host: HostID = HostID(rawValue: 2)

  let folder: String
  let spool: LogSpool
  var source: LogFileSource
  var receipt: LogReceipt?
  var dailyLimit: Int = 1_000_000
  var now: Int = 1_800_000_000
  /// Of the bridge that gets the uploads.
  var tree: String = "home"
  /// `nil` while that bridge serves.
  var standing: LogTurn.Standing?

  init(_ settings: String = "log_gm_db: log/gm.log\nlog_pick_db: picklog\n") throws {
    folder = try Lab.scratchFolder()
    spool = LogSpool(in: folder + "/host")
    source = LogFileSource(spool)
    for tree in ["home", "second", "view"] {
      try append("sql_logs: no\n" + settings, to: "\(tree)/conf/log_athena.conf")
      try append("console_log_filepath: ./logs/map.txt\n", to: "\(tree)/conf/map_athena.conf")
    }
  }

  deinit { Lab.removeScratch(folder) }

  func append(_ text: String, to name: String) throws {
    let file = URL(fileURLWithPath: "\(folder)/\(name)")
    try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
    let stream = try #require(fopen(file.path, "ae"))
    fputs(text, stream)
    fclose(stream)
  }

  func log(_ text: String, _ name: String = "atcommandlog") throws { try append(text, to: "host/.spool/" + name) }
  func text(_ name: String) -> String { (try? String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)) ?? "" }
  var spooled: [String] { (try? FileManager.default.contentsOfDirectory(atPath: spool.folder)) ?? [] }

  func upload() throws -> LogUpload {
    var upload = LogUpload(.off)
    let bridge = tree == "home" ? FileBench.home : HostID(rawValue: 3)
    let turn = LogTurn(bridge, standing ?? (receipt?.files == nil ? .serving : .answering), after: receipt)
    source.add(to: &upload, in: try LogTurn(turn.bytes), now: now)
    return try LogUpload(upload.bytes)
  }

  /// The sink keeps nothing in memory, so each call is also a restart of the bridge.
  func store(_ upload: LogUpload, from host: HostID = FileBench.host) throws -> LogReceipt {
    var receipt = LogReceipt(.collecting)
    LogFileSink(tree: "\(folder)/\(tree)", dataFolder: "\(folder)/\(tree)", own: FileBench.home, dailyLimit: dailyLimit)
      .store(upload, from: host, into: &receipt, now: now)
    return try LogReceipt(receipt.bytes)
  }

  func forward(rounds: Int) throws { for _ in 0..<rounds { receipt = try store(upload()) } }

  /// Takes no fixed number of rounds, because another test's child process can hold a file open for a moment.
  func drain(leaving count: Int = 0, from host: HostID = FileBench.host) throws {
    let isDrained = LabClock.wait(upTo: 60, every: 0.001) {
      receipt = try? store(upload(), from: host)
      return spooled.count == count
    }
    try #require(isDrained, "\(spooled)")
  }
}

@Suite("Log files")
struct LogFileTests {
  private func lines(_ numbers: Range<Int>) -> String { numbers.map { "01/08/2027 - Player[\($0)]: @zeny\n" }.joined() }

  @Test func mapServersWriteIntoTheSpool() throws {
    let bench = try FileBench()
    let (arguments, mapText) = try bench.spool.attach(bench.folder + "/view", consoleLog: 6)
    #expect(arguments == ["--log-config", ".log.conf"])
    #expect(mapText == "console_msg_log: 6\nconsole_log_filepath: .spool/console\n")
    #expect(
      bench.text("view/.log.conf")
        == "import: conf/log_athena.conf\nsql_logs: no\nlog_pick_db: .spool/picklog\nlog_gm_db: .spool/atcommandlog\n")
    for name in ["atcommandlog", "picklog", "console"] { try bench.append(name + "\n", to: "view/.spool/" + name) }
    try bench.drain()
    let texts = ["log/gm.log", "picklog", "logs/map.txt"].map { bench.text("home/" + $0) }
    #expect(texts == ["atcommandlog\n", "picklog\n", "console\n"])
  }

  @Test func aLinkToAnotherSpoolIsReplaced() throws {
    let bench = try FileBench()
    try FileManager.default.createSymbolicLink(atPath: bench.folder + "/view/.spool", withDestinationPath: bench.folder)
    _ = try bench.spool.attach(bench.folder + "/view", consoleLog: 0)
    try bench.append("pick\n", to: "view/.spool/picklog")
    try bench.drain()
    #expect(bench.text("home/picklog") == "pick\n")
  }

  @Test func aTreeWithSQLLogsIsLeftAlone() throws {
    let bench = try FileBench("log_gm_db: atcommandlog\nsql_logs: yes\n")
    #expect(try bench.spool.attach(bench.folder + "/view", consoleLog: 0) == ([], ""))
    #expect(try bench.upload() == LogUpload(.off))
    #expect(try bench.store(bench.upload()).files == nil)
    try bench.log("from before the change\n")
    try bench.drain()
    #expect(bench.text("home/log/atcommandlog.log") == "from before the change\n")
  }

  @Test("each line arrives once through lost and repeated messages and restarts", arguments: 0..<4)
  func once(shift: Int) throws {
    let bench = try FileBench()
    try bench.log(lines(0..<12_000))
    for round in 0..<16 {
      try bench.log(lines(12_000 + 10 * round..<12_010 + 10 * round))
      let upload = try bench.upload()
      #expect(upload.chunks?.values.allSatisfy { $0.bytes.last ?? 0x0a == 0x0a } == true)
      bench.receipt = try bench.store(upload)
      switch (round + shift) % 7 {
      case 0: bench.receipt = nil
      case 1: bench.receipt = try bench.store(upload)
      case 3: (bench.source, bench.receipt) = (LogFileSource(bench.spool), nil)
      default: break
      }
    }
    try bench.drain()
    #expect(bench.text("home/log/gm.log") == lines(0..<12_160))
    #expect(bench.receipt?.files?[.game(.atcommandlog)]?.stored == 12_160)
  }

  @Test(
    "each line is on one primary, whatever a takeover interrupts", arguments: 0..<4,
    [(true, true), (true, false), (false, true), (false, false)])
  func takeover(afterRounds rounds: Int, fault: (isStored: Bool, hostRestarts: Bool)) throws {
    let bench = try FileBench()
    try bench.log(lines(0..<9_000))
    try bench.forward(rounds: rounds)
    let unanswered = try bench.upload()
    if fault.isStored { _ = try bench.store(unanswered) }
    bench.receipt = nil
    if fault.hostRestarts { bench.source = LogFileSource(bench.spool) }
    // The host does not know of the failure yet.
    try bench.log(lines(9_000..<9_010))
    for _ in 0..<2 { _ = try bench.upload() }
    bench.tree = "second"
    try bench.drain(leaving: rounds == 0 ? 0 : 1)
    let second = bench.text("second/log/gm.log")
    #expect(second == lines((rounds == 0 ? 0 : 9_000)..<9_010))
    #expect(try bench.upload().awaited == (rounds == 0 ? nil : FileBench.home))
    (bench.tree, bench.standing, bench.receipt) = ("home", .standby, nil)
    try bench.log("later\n")
    try bench.drain(leaving: 1)
    #expect(bench.text("home/log/gm.log") + second == lines(0..<9_010) && bench.spooled == ["atcommandlog"])
  }

  @Test func theLinesOfARetiredBridgeGoToTheNext() throws {
    let bench = try FileBench()
    try bench.log(lines(0..<9_000))
    try bench.forward(rounds: 2)
    bench.standing = .retired
    #expect(try bench.upload().chunks == [:])
    (bench.tree, bench.standing, bench.receipt) = ("second", nil, nil)
    try bench.drain()
    #expect(!bench.text("home/log/gm.log").isEmpty && !bench.text("second/log/gm.log").isEmpty)
    #expect(bench.text("home/log/gm.log") + bench.text("second/log/gm.log") == lines(0..<9_000))
  }

  @Test("an interrupted write is completed", arguments: ["", "fir", "first\n"])
  func interruptedWrite(written: String) throws {
    let bench = try FileBench("log_gm_db: gm.log\n")
    try FileManager.default.createSymbolicLink(atPath: bench.folder + "/home/gm.log", withDestinationPath: "/dev/full")
    try bench.log("first\n")
    try bench.forward(rounds: 2)
    #expect(bench.receipt?.reason.contains("No space left") == true)
    try FileManager.default.removeItem(atPath: bench.folder + "/home/gm.log")
    try bench.append(written, to: "home/gm.log")
    try bench.log("second\n")
    try bench.drain()
    #expect(bench.text("home/gm.log") == "first\nsecond\n")
  }

  @Test func anUnwritableFileHoldsUpOnlyItsOwnLines() throws {
    let bench = try FileBench("log_gm_db: gm.log\nlog_pick_db: conf\nlog_zeny_db: /dev/null\n")
    for name in ["picklog", "zenylog", "atcommandlog"] { try bench.log("a\n", name) }
    try bench.drain(leaving: 1)
    #expect(bench.receipt?.reason.contains("home/conf") == true && bench.text("home/gm.log") == "a\n")
    #expect(bench.spooled.map { $0.prefix(8) } == ["picklog."])
  }

  @Test func aSuspendedMapServerLosesNoLine() throws {
    let bench = try FileBench()
    try bench.log("first\n")
    let stream = try #require(fopen(bench.spool.folder + "/atcommandlog", "ae"))
    try bench.forward(rounds: 3)
    fputs("late\n", stream)
    fclose(stream)
    try bench.drain()
    #expect(bench.text("home/log/gm.log") == "first\nlate\n")
  }

  @Test func otherHostsLinesWaitBeyondTheDailyLimit() throws {
    let bench = try FileBench()
    bench.dailyLimit = 2
    try bench.log("a\nb\n")
    try bench.drain()
    try bench.log("c\n")
    try bench.forward(rounds: 2)
    #expect(bench.text("home/log/gm.log") == "a\nb\n")
    #expect(try bench.upload().waitingRows == 1 && bench.upload().chunks == [:])
    bench.now += 86_400
    try bench.drain()
    bench.dailyLimit = 0
    try bench.log("home\n")
    try bench.drain(from: FileBench.home)
    #expect(bench.text("home/log/gm.log") == "a\nb\nc\nhome\n")
  }
}
