/// The properties of one rAthena build that decide how its protocols are read.
package struct BuildProfile: Hashable, Sendable {
  /// Bytes of a packet or frame by its id; -1 when a 16-bit length follows the id.
  package typealias Lengths = [UInt16: Int16]

  /// PACKETVER, such as 20211103.
  package var clientDate: Int
  package var isRenewal: Bool
  /// Packet ids are obfuscated or the stream is encrypted, so doors can only relay bytes.
  package var isOpaque: Bool = false
  /// Complete tables of the client connection. Empty when unknown: doors then use the shipped table of the date.
  package var fromClient: Lengths = [:]
  package var toClient: Lengths = [:]
  /// Char-link frames that are added to the built-in tables or differ from them.
  package var toCharServer: Lengths = [:]
  package var toMapServer: Lengths = [:]
  /// Struct sizes by C++ name (`mmo_charstatus`) and field offsets (`mmo_charstatus.save_point`). Empty when unknown.
  package var layout: [String: Int] = [:]

  package init(clientDate: Int, isRenewal: Bool) {
    self.clientDate = clientDate
    self.isRenewal = isRenewal
  }
}
