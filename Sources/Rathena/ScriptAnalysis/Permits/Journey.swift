/// The ways on which an NPC's code goes to another shard with a player, at one kind of pause.
struct Journey: Hashable {
  enum Destination: Hashable {
    /// A `NamePattern`.
    case map(String)
    /// A `NamePattern`. The instance is on the shard that has created it.
    case instance(String)
  }

  private static let anywhere: Destination = .map(NamePattern.anything)
  private static let unknownPlaces: Set<String> = ["Save", "SavePoint", "SavePointAll", "Leader"]
  private static let warpingAtCommands: Set<String> = ["warp", "rura", "mapmove"]
  private static let travellingAtCommands: Set<String> = ["go", "load", "return", "jumpto", "warpto", "goto", "follow"]

  let npc: Int
  let body: Int
  let pause: Pause

  /// Returns new nodes for the code that chooses the destination.
  func runs(in tracer: inout ScriptTracer) -> [Int] {
    let starts: [ScriptTracer.Start] = pause == .queuedEvent ? [.before(pause), .after(pause)] : [.before(pause)]
    return starts.map { tracer.run($0, in: body, by: npc) }
  }

  /// Where an act of such a run sends the player.
  static func destinations(of act: ScriptActs.Act, at pause: Pause) -> [Destination] {
    // An attachment moves the script without its player, and a warp moves the player.
    guard case .trust(.moves, let command, let values) = act,
      (Pause(command: command) == .attachment) == (pause == .attachment)
    else { return [] }
    switch command {
    case "instance_enter": return values.map(Destination.instance)
    case "atcommand", "useatcmd": return values.compactMap(destination(ofAtCommand:))
    default:
      return values.filter { ![NamePattern.local, ""].contains($0) }.map {
        unknownPlaces.contains($0) ? anywhere : .map($0)
      }
    }
  }

  private static func destination(ofAtCommand text: String) -> Destination? {
    let words: [String] = text.split(separator: " ").map(String.init)
    guard let first = words.first else { return nil }
    let name: String = first.dropFirst().lowercased()
    if !NamePattern.isExact(first) || travellingAtCommands.contains(name) { return anywhere }
    return warpingAtCommands.contains(name) && words.count > 1 && words[1] != NamePattern.local ? .map(words[1]) : nil
  }
}
