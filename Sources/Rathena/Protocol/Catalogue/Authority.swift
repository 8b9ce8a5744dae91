/// What must hold for a frame from a volunteer (a host of class 1 or 2). Class 0 hosts are the operator's own.
///
/// A *visitor* is a player whom the char-server has let onto the sender's shard, until shortly after leaving. Numbers are
/// offsets in the frame.
package indirect enum Authority: Hashable, Sendable {
  case operatorOnly
  case anyHost
  /// The frame's subject is a visitor.
  case visitor
  /// The subject is a visitor, and this field has the subject's name.
  case signed(at: Int)
  /// The subject is a visitor, and this text starts with the subject's name as chat lines do.
  case spoken(at: Int)
  /// The subject is a visitor, and this field repeats the subject's id.
  case subjectsAccount(at: Int)
  case subjectsCharacter(at: Int)
  /// This field names a visitor.
  case namesVisitor(at: Int)
  /// A visitor has this role in the group. If `isSubject`, that visitor must be the frame's subject.
  case member(GroupKind, at: Int, GroupRole = .member, isSubject: Bool = false)
  /// The char-server has handed the thing with this id to a visitor, who is the subject if the frame has one.
  case owns(Possession.Kind, at: Int)
  case field(at: Int, size: Int, ClosedRange<UInt32>)
  /// A position that exists and is not the master's. Map-servers use it as an array index without a check.
  case guildPosition(at: Int)
  /// A class 0 door saw the subject, a GM, type this command for the target named in this field.
  case gmTyped(TypedCommand, target: Int?)
  /// The subject's door saw the client ask for this.
  case clientAsked(ClientRequest)
  /// Within the host's budget for text that no player signs.
  case rateLimited
  case check(StatefulCheck)
  case all([Authority])
  case any([Authority])
  /// Honest map-servers send this frame without the right to. It is then dropped, and not counted as a refusal.
  case droppedUnless(Authority)

  static func zero(at offset: Int) -> Authority { .field(at: offset, size: 4, 0...0) }
}

package enum ClientRequest: Hashable, Sendable {
  case characterSelect, changeEmail
}

/// Rules that need more than the frame's fields and the tables above.
package enum StatefulCheck: Hashable, Sendable {
  /// 2b26: the player is on the way to this shard, or has opened a shop there.
  case entry
  /// 2b02 and 2b05: the player has a real login, and stays in the mesh.
  case knownLogin
  /// 2b11: the two characters are married.
  case spouse
  /// 3019: this shard has opened the guild's storage.
  case storageHolder
  /// 3034: the subject is not the guild's master.
  case notGuildMaster
  /// 3039: a GM visits this shard. A guild that loses levels and regains them gets their skill points twice.
  case gmVisits
  /// 303a: experience has all its eight bytes.
  case wholeExperience
  /// 303c: the skill's level does not make the guild's storage larger than its struct.
  case storageFits
  /// 303d: the char-server has just disbanded the second guild.
  case disbandedGuild
  /// 3041: the castle is on a map of this shard.
  case castleOnShard
  /// 3056: the char-server has just removed the subject from this guild.
  case removedMember
  /// 3090 and 3092: a map-server crashes when it loads a homunculus of an unknown class.
  case homunculusClass
}

package enum GroupKind: UInt8, Hashable, Sendable {
  case party, guild
}

package enum GroupRole: Hashable, Sendable {
  case member
  /// Of a guild, as are the permissions.
  case master
  case mayInvite, mayExpel, mayUseStorage
}

/// A database row that belongs to a character, and that frames name by its id alone.
package struct Possession: Hashable, Sendable {
  package enum Kind: UInt8, Hashable, Sendable {
    case pet = 1
    case homunculus, mercenary, elemental, mail
  }

  package let kind: Kind
  package let id: UInt32

  package init(_ kind: Kind, _ id: UInt32) {
    self.kind = kind
    self.id = id
  }
}
