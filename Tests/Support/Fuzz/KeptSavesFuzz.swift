import RathenaProtocol
import Wire

/// Reports of SQL errors, marks among the saves, and kept answers.
enum KeptSavesFuzz {
  static var seeds: [[UInt8]] {
    let player = FuzzPlayers.player.key
    let answer = KeptAnswer(number: 7, player: player, frame: [0x80, 0x38] + Array(repeating: 1, count: 10))
    return [
      SQLMarker(.after, .char, ticket: 1).answer(SQLFailure(number: 1_146, table: "char", message: "missing")),
      VariableMark.answer.frame(for: player, value: 7), answer.bytes, answer.stored(secret: "p1"),
    ]
  }

  static func run(_ input: UnsafeRawBufferPointer) {
    if let marker = SQLMarker(input), let frame = try? Frame(input, table: .toMapServer),
      case .failed(let failure)? = try? SQLMarker.outcome(in: frame)
    {
      precondition(marker.answer(failure).withUnsafeBytes(SQLMarker.init) == marker)
    }
    if let frame = try? Frame(input, table: .toCharServer), VariableMark.answer.value(in: frame) != nil {
      precondition(SaveTarget(frame)?.command == Command.saveRegistry)
    }
    for case let answer? in [try? KeptAnswer(input), KeptAnswer(stored: Array(input), secret: "p1")] {
      precondition(KeptAnswer(stored: answer.stored(secret: "p1"), secret: "p1") == answer)
      keep(KeptAnswer.frame(in: answer.message)?.count ?? 0)
    }
  }
}
