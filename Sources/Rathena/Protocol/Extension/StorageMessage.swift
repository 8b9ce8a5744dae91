import Wire

/// The body of a relay message between the bridge and an extension about a guild's storage.
package struct StorageMessage: Hashable, Sendable {
  /// The first three ask for the storage, with rising force. The bridge repeats them to its holder.
  package enum Verb: UInt8, Sendable {
    /// A member wants to open it. The holder keeps it while one of its own members has it open.
    case open
    /// A script or command needs it.
    case use
    /// Guild-bound items are to be put in, which closes it for everybody.
    case evict
    /// The holder's answer to `open`, passed on to those who asked.
    case inUse
    /// The guild does not exist.
    case gone
  }

  package let guild: UInt32
  package let verb: Verb

  package init(_ verb: Verb, guild: UInt32) { (self.verb, self.guild) = (verb, guild) }

  package init?(_ message: RelayMessage) {
    guard message.topic == RelayTopic.guildStorage.rawValue, message.body.count == 5,
      let verb = Verb(rawValue: message.body[4])
    else { return nil }
    self.init(verb, guild: message.body.withUnsafeBytes { UInt32(littleEndian: $0.loadUnaligned(as: UInt32.self)) })
  }

  package var relayed: RelayMessage {
    RelayMessage(
      .guildStorage,
      body: written(5) {
        $0.u32(guild)
        $0.u8(verb.rawValue)
      })
  }
}
