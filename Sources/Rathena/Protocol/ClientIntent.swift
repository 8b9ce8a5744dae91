package import Wire

/// A request of a client that only the client may make, as its door saw it.
///
/// The bridge accepts the resulting char-link frame from a volunteer's map-server only after the door has reported the
/// request, so the volunteer cannot make the request up.
package enum ClientIntent: Hashable, Sendable {
  case characterSelect
  /// The client opens a vending shop or buying store, which may stay as an `@autotrade` shop.
  case openShop
  /// An `@` command. The argument is the rest of the typed line.
  case command(TypedCommand, argument: [UInt8])
  /// The door cannot split this client's stream into packets, and will report nothing more.
  case unreadable
  /// Any chat line that may be a command, with at most 255 bytes.
  case typed([UInt8])

  /// Enough for a duration and a character name.
  package static let argumentLimit: Int = 64
  package static let sizeLimit: Int = 2 + Int(UInt8.max)

  /// Client packets. The ids hold for all clients since 20180620.
  private static let restart: UInt16 = 0x00b2
  private static let chat: UInt16 = 0x00f3
  private static let partyChat: UInt16 = 0x0108
  private static let guildChat: UInt16 = 0x017e
  private static let askAccountName: UInt16 = 0x01df
  private static let openVending: UInt16 = 0x01b2
  private static let openBuyingStore: UInt16 = 0x0811

  /// Nil for any other packet.
  package init?(packet: UnsafeRawBufferPointer) {
    var reader = Reader(packet)
    switch try? reader.u16() {
    case ClientIntent.restart:
      guard (try? reader.u8()) == 1 else { return nil }
      self = .characterSelect
    case ClientIntent.askAccountName:
      guard let account = try? reader.u32() else { return nil }
      self = .command(.accountInfo, argument: Array(String(account).utf8))
    case ClientIntent.openVending, ClientIntent.openBuyingStore: self = .openShop
    case ClientIntent.chat:
      guard let intent = ClientIntent.command(inChat: packet) else { return nil }
      self = intent
    default: return nil
    }
  }

  /// Nil for any packet but a chat line that may be a command.
  package static func typed(in packet: UnsafeRawBufferPointer) -> ClientIntent? {
    switch Command.of(packet) {
    case chat, partyChat, guildChat: commandText(inChat: packet).map { .typed(Array($0.prefix(Int(UInt8.max)))) }
    default: nil
    }
  }

  /// A chat line is "NAME : TEXT". Operators can change the command symbol, so any punctuation mark counts.
  private static func commandText(inChat packet: UnsafeRawBufferPointer) -> Slice<UnsafeRawBufferPointer>? {
    var rest = packet.dropFirst(4).prefix { $0 != 0 }
    while !rest.isEmpty, !rest.starts(with: " : ".utf8) { rest = rest.dropFirst() }
    rest = rest.dropFirst(3)
    return rest.first.map(isPunctuation) == true ? rest : nil
  }

  private static func command(inChat packet: UnsafeRawBufferPointer) -> ClientIntent? {
    let space = UInt8(ascii: " ")
    guard let rest = commandText(inChat: packet)?.dropFirst() else { return nil }
    let word = rest.prefix { $0 != space }
    guard let action = TypedCommand(command: String(decoding: word, as: UTF8.self)) else { return nil }
    return .command(action, argument: Array(rest.dropFirst(word.count).drop { $0 == space }.prefix(argumentLimit)))
  }

  private static func isPunctuation(_ byte: UInt8) -> Bool {
    let character = Character(Unicode.Scalar(byte))
    return character.isASCII && (character.isPunctuation || character.isSymbol)
  }

  package init(from reader: inout Reader) throws(WireError) {
    switch try reader.u8() {
    case 1: self = .characterSelect
    case 2:
      guard let action = TypedCommand(rawValue: try reader.u8()) else { throw .invalid }
      let count = Int(try reader.u8())
      guard count <= ClientIntent.argumentLimit else { throw .invalid }
      self = .command(action, argument: Array(try reader.take(count)))
    case 3: self = .unreadable
    case 4: self = .openShop
    case 5: self = .typed(try reader.shortBytes())
    default: throw .invalid
    }
  }

  package func write(into writer: inout Writer) {
    switch self {
    case .characterSelect: writer.u8(1)
    case .command(let action, let argument):
      let argument = Array(argument.prefix(ClientIntent.argumentLimit))
      writer.append([2, action.rawValue, UInt8(argument.count)] + argument)
    case .unreadable: writer.u8(3)
    case .openShop: writer.u8(4)
    case .typed(let text):
      writer.u8(5)
      writer.shortBytes(text)
    }
  }
}

/// The `@` commands that act on accounts or on the whole server through the char-server.
package enum TypedCommand: UInt8, CaseIterable, Hashable, Sendable {
  case block = 1
  case unblock, ban, unban, banCharacter, unbanCharacter, accountInfo, partyShareLevel, changeEmail

  /// By rAthena's stock command names and aliases.
  package init?(command: String) {
    switch command.lowercased() {
    case "block", "charblock", "char_block": self = .block
    case "unblock", "charunblock", "char_unblock": self = .unblock
    case "ban", "banish": self = .ban
    case "unban", "unbanish": self = .unban
    case "charban", "charbanish", "char_ban": self = .banCharacter
    case "charunban", "charunbanish", "char_unban": self = .unbanCharacter
    case "partysharelvl": self = .partyShareLevel
    case "email": self = .changeEmail
    case "accinfo", "accountinfo": self = .accountInfo
    default: return nil
    }
  }

  /// The part of a typed argument that a map-server sends as the target's name.
  package func target(in argument: [UInt8]) -> [UInt8] {
    let space = UInt8(ascii: " ")
    let name: ArraySlice<UInt8> =
      switch self {
      case .ban, .banCharacter: argument.drop { $0 != space }.drop { $0 == space }
      case .accountInfo: argument.prefix { $0 != space }
      default: argument[...]
      }
    return Array(name.prefix(23))
  }
}
