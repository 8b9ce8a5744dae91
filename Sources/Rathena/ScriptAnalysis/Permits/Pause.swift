/// A kind of statement after which a script can continue on another map-server.
enum Pause: CaseIterable {
  case sleep, progress, sleepWithPlayer, attachment
  /// A `sleepWithPlayer` that gives its player the time to go anywhere.
  case longSleep
  /// It is the event that goes on. It waits until its caller has ended, and follows the player meanwhile.
  case queuedEvent

  private static let kinds: [String: Pause] = [
    "sleep": .sleep, "progressbar_npc": .progress, "sleep2": .sleepWithPlayer, "sleep3": .sleepWithPlayer,
    "attachrid": .attachment, "addrid": .attachment, "doevent": .queuedEvent,
  ]

  static var commands: some Sequence<String> { kinds.keys }

  init?(command: String) {
    guard let kind = Self.kinds[command] else { return nil }
    self = kind
  }

  init?(_ step: ScriptFlow.Step) {
    switch step.action {
    case .command(let name, _): self.init(command: name)
    case .trust(.sleepsLong, _, _): self = .longSleep
    default: return nil
    }
  }
}
