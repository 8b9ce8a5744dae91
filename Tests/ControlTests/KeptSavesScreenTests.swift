import Control
import Testing

@Suite struct KeptSavesScreenTests {
  @Test func itNamesEachReasonWithoutControlCharacters() {
    let rows: [(UInt32, UInt32?, String?)] = [
      (2_000_001, 150_001, "table char: no \u{1b}[2J"), (7, nil, "table guild_storage: full"),
      (2_000_002, 150_002, nil),
    ]
    let entries = rows.map {
      KeptSavesReply.Entry(
        owner: $0, character: $1, shard: "towns", host: HostName(id: "00000000000000aa", name: "gef-1"), saves: 2,
        since: Samples.now, rejection: $2)
    }
    let reply = KeptSavesReply(at: Samples.now, view: BridgeSamples.frames.view, entries: entries)
    let screen = KeptSavesScreen(reply, for: Terminal(isTerminal: true))
    Golden.expect(screen.text, is: "bridge-saves")
    #expect(!(screen.text + screen.plain(header: true)).contains("\u{1b}[2J"))
  }
}
