import Wire

/// The properties of one rAthena build that decide how its protocols are read.
package struct BuildProfile: Hashable, Sendable {
  /// Bytes of a packet or frame by its id; -1 when a 16-bit length follows the id.
  package typealias Lengths = [UInt16: Int16]

  /// The macro that limits the cells of a map, and its key in `layout`.
  package static let mapSizeKey: String = "MAX_MAP_SIZE"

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
  /// The char-link was measured: empty tables then mean a stock link, not an unknown one.
  package var hasLinkLengths: Bool = false
  /// Revision of the measuring code. Tables of different revisions may differ for one build and are not compared.
  package var probeRevision: UInt8 = 0

  package init(clientDate: Int, isRenewal: Bool) {
    self.clientDate = clientDate
    self.isRenewal = isRenewal
  }

  var mode: String { isRenewal ? "renewal" : "pre-renewal" }

  /// One line for screens.
  package var summary: String {
    var parts = ["clients of \(clientDate)", mode]
    if isOpaque { parts.append("encrypted") }
    parts.append(toClient.isEmpty ? "packets not measured" : "\(fromClient.count + toClient.count) packet lengths")
    parts.append(layout["mmo_charstatus"].map { "mmo_charstatus \($0)" } ?? "layouts not measured")
    let frames = toCharServer.count + toMapServer.count
    if frames > 0 { parts.append("\(frames) non-stock char-link \(frames == 1 ? "frame" : "frames")") }
    return parts.joined(separator: ", ")
  }

  /// A packet or frame id as `0x0436`.
  package static func shown(id: UInt16) -> String { "0x" + id.paddedHex }
}
