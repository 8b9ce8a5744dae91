import RathenaBridge
import RathenaProtocol
import Wire

/// Reports of SQL errors, marks among the saves, kept answers, claims of attachments, and the entries of `@bridge`.
enum KeptSavesFuzz {
  /// For both parts of the mail whose id and receiver are all ones.
  private static let collection: [UInt8] = [0x4a, 0x30, 1, 1, 1, 1, 1, 1, 1, 1, 3]

  static var seeds: [[UInt8]] {
    let player = FuzzPlayers.player.key
    let answer = KeptAnswer(number: 7, player: player, frame: [0x80, 0x38] + Array(repeating: 1, count: 10))
    let inbox: [UInt8] = [0x48, 0x38, 0x12, 0x04] + [UInt8](repeating: 1, count: 1_038)
    return [
      SQLMarker(.after, .char, ticket: 1).answer(SQLFailure(number: 1_146, table: "char", message: "missing")),
      SQLMarker(.after, .char, ticket: 2).answer(SQLFailure(number: 0, table: "hotkey", message: "out of range")),
      VariableMark.answer.frame(for: player, value: 7), answer.bytes, answer.stored(secret: "p1"), inbox,
    ]
      + [("@player/", 4, 29), ("@written/", 8, 24), ("@mailed/", 8, 28), ("@ended/", 9, 8)].map { prefix, name, value in
        [UInt8(prefix.utf8.count + name)] + prefix.utf8 + [UInt8](repeating: 1, count: name + value)
      }
  }

  /// The first byte is the key's length.
  private static func readEntry(_ input: UnsafeRawBufferPointer) {
    let (length, rest) = (Int(input.first ?? 0), input.dropFirst())
    guard let entry = StateEntry(key: Array(rest.prefix(length)), value: Array(rest.dropFirst(length))) else { return }
    let write: StateWrite = entry.write(MultiplexerSettings(user: "s1", password: "p1"))
    if let value = write.value { precondition(StateEntry(key: write.key, value: value) != nil) }
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    readEntry(input)
    if let marker = SQLMarker(input), let frame = try? Frame(input, table: .toMapServer),
      case .failed(let failure)? = try? SQLMarker.outcome(in: frame)
    {
      precondition(marker.answer(failure).withUnsafeBytes(SQLMarker.init) == marker)
    }
    if let frame = try? Frame(input, table: .toCharServer), VariableMark.answer.value(in: frame) != nil {
      precondition(SaveTarget(frame)?.command == Command.saveRegistry)
    }
    if let inbox = try? Frame(input, table: .toMapServer),
      let claim = AttachmentClaim(request: collection, inbox: inbox, layout: MailLayout(["mail_message": 1_024]))
    {
      precondition(AttachmentClaim(KeptAnswer(number: 7, player: FuzzPlayers.player.key, frame: claim.bytes)) == claim)
    }
    for case let answer? in [try? KeptAnswer(input), KeptAnswer(stored: Array(input), secret: "p1")] {
      precondition(KeptAnswer(stored: answer.stored(secret: "p1"), secret: "p1") == answer)
      if let claim = AttachmentClaim(answer) { precondition(claim.bytes == answer.frame) }
      keep(KeptAnswer.frame(in: answer.message)?.count ?? 0)
    }
  }
}
