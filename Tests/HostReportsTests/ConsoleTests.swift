import Control
import HostReports
import Testing

func line(_ text: String, shard: String = "prt", after: UInt64 = 0, isError: Bool = false, wasServing: Bool = true)
  -> ConsoleEntry
{
  ConsoleEntry(text, shard: shard, at: later(after), isError: isError, wasServing: wasServing)
}

struct ConsoleTests {
  private func tap(_ output: String, isServing: Bool = true) -> ConsoleTap {
    var tap = ConsoleTap(shard: "prt", mark: "secret")
    tap.isServing = isServing
    tap.read(Array(output.utf8), stream: 0, at: start)
    return tap
  }

  private func lines(_ output: String, isServing: Bool = true) -> [ConsoleEntry] {
    var tap = tap(output, isServing: isServing)
    return tap.takeLines(at: start)
  }

  @Test func anErrorKeepsItsContinuationAndSource() {
    let output = "1%\r2%\r\u{1b}[1;31m[Error]\u{1b}[0m: a\r\n\tb\n[Info]: c\n[Debug]: Source (NPC): d\n[Info]: c\n3%\r"
    #expect(lines(output).map(\.text) == ["[Error]: a", " b", "[Info]: c", "[Debug]: Source (NPC): d"])
    #expect(lines(output).map(\.isError) == [true, true, false, true])
    #expect(lines(output).map(\.count) == [1, 1, 2, 1])
    #expect(lines(output, isServing: false).count == 3)
  }

  @Test(arguments: ["[08/Jan 12:30]", "12:30:05 ", "2027-01-08", "(sex) [12]|", "[Fri]: "])
  func timestampsHideNoErrors(stamp: String) {
    let printed = [
      "\u{1b}[1;31m[Error]\u{1b}[0m: a", "[Debug]: Source (NPC): b", "[Info]: c [Error]: d", "[SQL]: DB error - e",
    ]
    let output = printed.map { stamp + $0 + "\n" }.joined() + " 7 : mes \"[Info]: f\";\n[9:59][Error]: a\n"
    let texts = ["[Error]: a"] + printed.dropFirst() + [" 7 : mes \"[Info]: f\";"]
    #expect(lines(output).map(\.text) == texts)
    #expect(lines(output).map(\.isError) == [true, true, false, true, true])
    #expect(lines(output).map(\.count) == [2, 1, 1, 1, 1])
    #expect(tap(output).crash(at: start).lastLines == texts + ["[Error]: a"])
  }

  @Test func aFloodIsCountedAndLeavesRoomForErrors() {
    let last = lines((0..<ConsoleTap.lineLimit + 5).map { "[Info]: \($0)\n" }.joined() + "[Error]: late\n").suffix(2)
    #expect(last.first?.text == "[Error]: late")
    #expect(last.last?.count == 5)
  }

  @Test func onlyNotesWithTheSecretNameASuspect() {
    let notes = ["player 2000007 150007 \u{301}A b", "script Bug", "label OnBoom", "frame op_2", "frame main", "new x"]
    let crash = tap(notes.map { "[Crash secret]: \($0)\n" }.joined() + "[Crash guess]: player 1 2 C\n").crash(at: start)
    #expect(crash.suspects == "\u{301}A b (character 150007) in Bug::OnBoom")
    #expect(crash.backtrace == ["op_2", "main"])
    #expect(crash.lastLines == ["[Crash guess]: player 1 2 C"])
  }

  @Test func repetitionsFoldAndReachAFollower() {
    var book = ConsoleBook(at: start)
    book.add([line("a"), line("b"), line("a", shard: "gef")], of: home)
    let cursor = book.lines(for: ConsoleRequest()).last?.sequence
    book.add([line("a", after: 5), line("b", after: 700)], of: home)
    #expect(book.lines(for: ConsoleRequest(shard: "prt")).map { "\($0.text)\($0.count)" } == ["b1", "a2", "b1"])
    #expect(book.lines(for: ConsoleRequest(after: cursor, limit: 1)).map(\.firstAt) == [start])
  }

  @Test func noNoiseDisplacesAnError() {
    var book = ConsoleBook(at: start)
    book.add([line("kept", isError: true)], of: home)
    let noise = (0..<2 * ConsoleBook.sectionLimit).map(String.init)
    book.add(noise.map { line($0) } + noise.map { line($0, isError: true, wasServing: false) }, of: home)
    book.add(noise.map { line($0, shard: "gef", isError: true) }, of: volunteer)
    #expect(book.lines(for: ConsoleRequest(shard: "prt", errors: true)).first?.text == "kept")
    #expect(book.lines(for: ConsoleRequest(shard: "gef", limit: 2_000)).count <= ConsoleBook.sectionLimit)
  }

  @Test func screensKeepTextAsText() {
    let (text, terminal) = ("\u{1b}]0;x\u{7}\u{9b}\u{202e}", Terminal(isTerminal: true))
    var crash = CrashReport(at: start, shard: text)
    (crash.script, crash.core, crash.backtrace, crash.lastLines) = (text, text, [text], [text])
    let measures = [CrashMeasure(id: 3, shard: text, since: start)]
    let crashes = CrashesScreen(
      CrashesReply(at: start, coversAllHosts: true, crashes: [crash, crash], measures: measures), for: terminal)
    let console = ConsoleScreen(
      ConsoleReply(at: start, coversAllHosts: true, lines: [line(text, shard: text)]), for: terminal)
    for screen in [crashes.text, crashes.plain(header: true), console.text, console.plain(header: true)] {
      #expect(screen.contains(text.printable()))
      #expect(Set(screen.unicodeScalars).isDisjoint(with: ["\u{1b}", "\u{7}", "\u{9b}", "\u{202e}"]))
    }
    #expect(crashes.text.contains("mesh-ctl crashes lift 3"))
  }
}
