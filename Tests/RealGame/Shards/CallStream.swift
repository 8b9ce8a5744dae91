import MeshLab

/// An NPC in Payon sends numbered calls to Geffen's shard. Each call summons a monster and makes an announcement.
struct CallStream {
  static let monster: Int = 31_954
  static let flawless: String = "0 announcements twice, 0 monsters twice, 0 missing"
  /// Calls that must arrive before and after the disturbance.
  private static let callsPerStep: Int = 20

  static let script: String = """
    payon,181,104,4\tscript\tParitySender\t4_F_KAFRA1,{
      end;
    OnStart:
      freeloop 1;
      .number = 0;
      .running = 1;
      while (.running) {
        .number++;
        monster "gef_fild07", 0, 0, "call " + .number, \(monster), 1;
        mapannounce "geffen", "numbered call " + .number, bc_map;
        sleep 50;
      }
      end;
    }
    """
  static let verbs: [(key: String, value: String)] = [
    ("stream_start", #"donpcevent "ParitySender::OnStart";"#),
    ("stream_stop", #"set getvariableofnpc(.running, "ParitySender"), 0;"#),
    (
      "stream_count",
      """
      for (.@i = getmapunits(BL_MOB, "gef_fild07", .@name$) - 1; .@i >= 0; .@i--) {
        if (substr(.@name$[.@i] + "     ", 0, 4) != "call ") continue;
        .@all++;
        if (.@seen[atoi(delchar(delchar(delchar(delchar(.@name$[.@i], 0), 0), 0), 0))]++) .@doubles++;
      }
      .@missing = getvariableofnpc(.number, "ParitySender") - .@all + .@doubles;
      return .@doubles + " monsters twice, " + .@missing + " missing";
      """
    ),
    ("stream_clear", #"killmonster "gef_fild07", "All";"#),
  ]

  private let sender: GameClient
  private let listener: GameClient
  private let cast: ShardCast

  init(sender: GameClient, listener: GameClient, _ cast: ShardCast) {
    (self.sender, self.listener, self.cast) = (sender, listener, cast)
  }

  /// A player misses the announcements during a re-entry, so only the monsters show a lost call.
  func play(during disturb: () throws -> Void) throws -> String {
    var numbers: [Int] = []
    func collect() { numbers += listener.takeAll { $0.text(after: "numbered call ").flatMap { Int($0) } } }
    func awaitCalls() throws {
      collect()
      let goal: Int = numbers.count + CallStream.callsPerStep
      try listener.wait(for: "call \(goal)") {
        collect()
        return numbers.count >= goal
      }
    }
    // A standby may load for minutes, in which the calls would use up a volunteer's budget of monsters.
    try cast.mesh?.settle()
    try cast.ask(sender, "stream_start")
    let outcome: Result<Void, any Error> = Result {
      try awaitCalls()
      try disturb()
      try awaitCalls()
    }
    _ = try sender.insist("stream_stop")
    try outcome.get()
    try cast.mesh?.settle()
    _ = try listener.insist("zeny")
    try cast.pause(1)
    collect()
    let monsters: String = try listener.insist("stream_count")
    try cast.ask(listener, "stream_clear")
    return "\(numbers.count - Set(numbers).count) announcements twice, \(monsters)"
  }
}
