import RathenaProtocol
import Wire

/// Whispers, announcements and group chat between map-servers.
///
/// The char-server relays these to every link but the sender's. All map-servers share one link, so the bridge relays them.
struct Chat {
  private var whispers: Whispers = Whispers()
  private var clans: ClanCounts = ClanCounts()

  func stream(ofWhisperer name: UnsafeRawBufferPointer) -> StreamID? { whispers.stream(ofSender: name) }

  mutating func learn(clans frame: Frame) { clans.learn(frame) }

  mutating func charServerLost() { (whispers, clans) = (Whispers(), ClanCounts()) }

  /// The command with which other map-servers hear of this one. Nil if they do not.
  static func mirror(of command: UInt16) -> UInt16? {
    switch command {
    case Command.announcement, Command.itemAnnouncement, Command.partyMessage, Command.guildMessage,
      Command.clanMessage:
      Command.mirrored(command)
    case Command.clanJoined, Command.clanLeft: Command.clanCount
    default: nil
    }
  }

  /// Handles a frame of a map-server, and returns whether it goes on to the char-server.
  ///
  /// - Parameter audience: the map-servers that may read the frame's `mirror`.
  mutating func receive(
    _ frame: Frame, from sender: StreamID, audience: [StreamID], _ step: inout Step
  ) throws(WireError) -> Bool {
    switch frame.command {
    case Command.whisper: whispers.asked(try frame.bytes(at: 8, count: 24), by: sender)
    case Command.whisperResult:
      return whispers.answered(try frame.u32(at: 2), by: sender, isNotHere: try frame.u8(at: 6) == 1)
    case Command.clanJoined, Command.clanLeft:
      let clan = try frame.u32(at: 2)
      guard let members = clans.change(clan, joined: frame.command == Command.clanJoined) else { break }
      step.counters.mirrored &+= 1
      step.send(to: audience.filter { $0 != sender }, upTo: 8) { $0.clanCountFrame(clan, members) }
    default:
      guard let relayed = Chat.mirror(of: frame.command) else { break }
      step.counters.mirrored &+= 1
      step.send(to: audience.filter { $0 != sender }, upTo: frame.count) { $0.frame(frame, command: relayed) }
    }
    return true
  }

  /// The char-server waits for the word of every link before it tells the sender that the receiver is offline.
  mutating func expectResult(of whisper: Frame, from receivers: [StreamID], _ step: inout Step) {
    guard let number = try? whisper.u32(at: 4) else { return }
    if receivers.isEmpty { answerNotHere(number, &step) } else { whispers.spread(number, to: receivers) }
  }

  mutating func forget(_ stream: StreamID, _ step: inout Step) {
    for number in whispers.forget(stream) { answerNotHere(number, &step) }
  }

  private func answerNotHere(_ whisper: UInt32, _ step: inout Step) {
    step.counters.answeredHere &+= 1
    step.sendUp(upTo: 7) { $0.whisperResultFrame(whisper, 1) }
  }
}
