import Configuration
import RathenaBridge
import RathenaProtocol
import Wire

enum AuthorisationFuzz {
  /// Every frame of the catalogue, with the visitor's ids where it has a subject.
  static var seeds: [[UInt8]] {
    let player = FuzzPlayers.player.key
    let requests = FrameCatalogue.requests.map { rule in
      var bytes = frame(rule.command, FrameTable.toCharServer)
      if let offset = rule.subject.account { bytes.overwrite(at: offset) { $0.u32(player.account) } }
      if let offset = rule.subject.character { bytes.overwrite(at: offset) { $0.u32(player.character) } }
      return bytes
    }
    let answers = FrameCatalogue.answers.map { frame($0.command, FrameTable.toMapServer) }
    let texts = ["bonus2 bAddRace,RC_All,rand(1,5);", "0x30b1 account 4", "\u{f3}\0\0A : @ban 1d B"]
    return (requests + answers).map { FuzzSeeds.led([$0]) } + texts.map { FuzzSeeds.led([Array($0.utf8)]) }
  }

  private static func frame(_ command: UInt16, _ table: FrameTable) -> [UInt8] {
    guard case .fixed(let length) = table.length(of: command) else {
      return written(4) { $0.u32(UInt32(command) | 200 << 16) } + [UInt8](repeating: 0, count: 196)
    }
    return written(2) { $0.u16(command) } + [UInt8](repeating: 0, count: length - 2)
  }
}

/// Each piece is read as a frame of a volunteer who serves an ordinary player, as a frame of the char-server, and by the
/// small parsers behind the policy.
func fuzzAuthorisation(_ bytes: UnsafeRawBufferPointer) {
  let reserved: Set<UInt16> = [0x2b28, 0x2b2a, 0x3007, 0x3010, 0x3011, 0x3026, 0x3028, 0x302a, 0x3038]
  var bridge = FuzzBridge(strangerOwnsShard: true)
  var pieces = Pieces(Reader(bytes))
  while let (piece, _) = pieces.next() {
    for sent in bridge.hear(piece, from: FuzzPlayers.home) {
      precondition(!reserved.contains(sent.withUnsafeBytes(Command.of)), "a volunteer has acted as a GM")
    }
    piece.withUnsafeBytes { piece in
      if (try? Frame(piece, table: .toMapServer)) != nil { bridge.say(Array(piece)) }
      var reader = Reader(piece)
      if let record = try? AccountRecord(from: &reader) {
        precondition(record.encoded.elementsEqual(piece), "a record has one encoding")
      }
      guard let intent = ClientIntent(packet: piece) else { return }
      written(ClientIntent.sizeLimit) { intent.write(into: &$0) }.withUnsafeBytes {
        var reader = Reader($0)
        precondition((try? ClientIntent(from: &reader)) == intent, "an intent survives its encoding")
      }
    }
    precondition(
      !BonusScripts.isPlain(piece) || !piece.contains { "=$@#'.".utf8.contains($0) }, "a script has a variable")
    keep(Int(CustomFrameRule(String(decoding: piece, as: UTF8.self))?.command ?? 0))
  }
}
