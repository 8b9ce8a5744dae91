import Wire

/// Which saves replace each other: those of one kind about one character. What a save replaces would be overwritten anyway.
package struct SaveKind: Hashable, Sendable {
  private let command: UInt16
  private let subject: UInt32
  private let thing: UInt32
  private let part: UInt8
  /// A player may have several storages of one table.
  private let storage: UInt8
  /// The last one of a player's time at a map-server: it replaces older ones, and a bridge always keeps it.
  package private(set) var isFinal = false

  /// Of `s_storage.stor_id` in a 308b.
  package static let storageNumberOffset = 31

  /// Nil for what must all be kept and replaces nothing: changes of the registry, and what is neither save nor summons.
  package init?(_ frame: Frame) {
    guard frame.command != Command.saveRegistry, let ids = try? frame.subject() else { return nil }
    switch frame.rule?.outage {
    case .save(let partOffset, let thingOffset):
      thing = thingOffset.flatMap { try? frame.u32(at: $0) } ?? 0
      part = partOffset.flatMap { try? frame.u8(at: $0) } ?? 0
    case .waitOnce: (thing, part) = (0, 0)
    case .wait, .drop, nil: return nil
    }
    command = frame.command
    subject = ids.character ?? ids.account ?? 0
    storage = frame.command == Command.saveStorage ? (try? frame.u8(at: SaveKind.storageNumberOffset)) ?? 0 : 0
    if frame.command == Command.saveCharacter { isFinal = (try? SaveFrame(frame))?.isFinal ?? false }
  }

  package init(guildStorage guild: UInt32) {
    (command, subject, thing, part, storage) = (Command.saveGuildStorage, 0, guild, 0, 0)
  }

  /// Of those that one of this kind replaces.
  package var replaced: SaveKind {
    var kind = self
    kind.isFinal = false
    return kind
  }

  /// Frames that the outbox of a host keeps until the char-server has them.
  package static func isKept(_ command: UInt16) -> Bool { FrameCatalogue.request(command)?.isSave ?? false }

  /// Frames that an outbox may hold: saves, and requests that were logged together with their payment.
  package static func isRecoverable(_ command: UInt16) -> Bool { isKept(command) || PaidRequest(command) != nil }
}
