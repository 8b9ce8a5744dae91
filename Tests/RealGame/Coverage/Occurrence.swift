import RathenaProtocol

/// Something that can be seen at a map-server. A suite's coverage file has one line for each.
struct Occurrence: Hashable {
  let text: String

  static func frame(fromMapServer command: Int) -> Occurrence { Occurrence(text: "from \(String(command, radix: 16))") }
  static func frame(toMapServer command: Int) -> Occurrence { Occurrence(text: "to \(String(command, radix: 16))") }
  static func packet(_ id: Int) -> Occurrence { Occurrence(text: "packet \(String(id, radix: 16))") }

  /// The requests that doors report to the bridge, and that a packet's id does not tell apart.
  static var requests: [Occurrence] {
    ([ClientIntent.characterSelect] + TypedCommand.allCases.map { .command($0, argument: []) }).compactMap(
      Occurrence.init)
  }

  func line(onClass trustClass: Int) -> String { "class \(trustClass): \(text)" }
}

extension Occurrence {
  init?(_ intent: ClientIntent) {
    switch intent {
    case .characterSelect: text = "character select"
    case .command(let command, _): text = "command \(command)"
    case .openShop, .unreadable, .typed: return nil
    }
  }
}
