import RathenaBridge
import RathenaProtocol
import Wire

/// Times the saves of 200 characters with 60 items and 60 skills each, in the multiplexer and in the field checks alone.
package struct FieldCost {
  /// Seconds for one character's save, in the fastest round.
  package private(set) var checks: Double = .infinity
  private var whole: Double = .infinity

  package var rest: Double { whole - checks }

  package init() throws {
    let dialect = LinkDialect.stock
    let bridge = VolunteerBridge(dialect)
    var (passed, keepalives) = (0, 0)
    bridge.toCharServer = {
      if SaveKind.isKept(Command.of($0)) { passed += 1 } else if Command.of($0) == Command.keepalive { keepalives += 1 }
    }
    bridge.start()
    // The answer to the login, an empty table of storages, the welcome and empty fame lists.
    try bridge.receive([0xf9, 0x2a, 0, 0x8c, 0x38, 4, 0])
    try bridge.receive([0xfb, 0x2a, 53, 0] + [UInt8](repeating: 0, count: 49) + [0x1b, 0x2b, 8, 0, 8, 0, 8, 0])
    var saves = try (1...200).map { try FieldCost.enter($0, bridge, dialect) }
    let clock = ContinuousClock()
    for round in UInt8(1)...100 {
      var (inChecks, inBridge, faults) = (Duration.zero, Duration.zero, 0)
      passed = 0
      for index in saves.indices {
        // The first item's amount, and the experience.
        (saves[index][1][45], saves[index][2][37]) = (round, round)
        // The bridge has just written a frame when it checks it, so the bytes are in the processor's cache.
        let frames = saves[index].map { $0.withUnsafeBytes { Array($0) } }
        inChecks += try clock.measure {
          for frame in frames {
            try frame.withUnsafeBytes {
              if FieldCheck(try Frame($0, table: dialect.toCharServer), dialect.fields).corrected != nil { faults += 1 }
            }
          }
        }
        inBridge += clock.measure { frames.forEach(bridge.send) }
        bridge.pass(milliseconds: 50)
        while keepalives > 0 {
          keepalives -= 1
          try bridge.receive([0x24, 0x2b])
        }
      }
      guard faults == 0, passed == 3 * saves.count else {
        throw GeneratedVisits.Failure(description: "\(passed) frames passed, and \(faults) were corrected")
      }
      (checks, whole) = (min(checks, inChecks / .seconds(saves.count)), min(whole, inBridge / .seconds(saves.count)))
    }
  }

  /// Returns the frames of the player's save.
  private static func enter(_ number: UInt32, _ bridge: VolunteerBridge, _ dialect: LinkDialect) throws -> [[UInt8]] {
    let player = PlayerKey(account: 2_000_000 + number, character: 150_000 + number)
    var generator = FrameGenerator(dialect, seed: UInt64(number))
    generator.visit(player, name: "Player \(number)")
    (generator.fill, generator.values["table"]) = (2, 1)
    let variables = generator.frame(Command.saveRegistry)
    generator.fill = 60
    let character = generator.frame(Command.saveCharacter)
    var entry = [UInt8](repeating: 0, count: EntryLayout.headerSize) + character.dropFirst(13)
    entry.overwrite(at: 0) { [size = entry.count] in
      $0.u16(Command.authAccepted)
      $0.u16(UInt16(size))
      $0.u32(player.account)
    }
    bridge.admit(player)
    try bridge.receive(entry)
    return [variables, generator.frame(Command.saveStorage), character]
  }
}
