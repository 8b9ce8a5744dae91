import Wire

package enum BlockSubject: Hashable, Comparable, Sendable, CustomStringConvertible {
  case account(UInt32)
  case address(ClientAddress)

  /// An account id or an IP address, as `description` writes them.
  package init?(_ text: String) {
    let address = text.hasSuffix("/64") && text.contains(":") ? String(text.dropLast(3)) : text
    if let account = UInt32(text) {
      self = .account(account)
    } else if let endpoint = Endpoint(address: address, port: 0) {
      self = .address(ClientAddress(endpoint))
    } else {
      return nil
    }
  }

  package var description: String {
    switch self {
    case .account(let account): String(account)
    case .address(let address): address.description
    }
  }
}

/// A temporary block. It carries the time left, so that hosts need no common clock.
package struct ClientBlock: Hashable, Sendable {
  /// Of one list, and of each table of blocks at the bridge.
  package static let listLimit: Int = 1_024
  package static let secondsLimit: UInt32 = 86_400
  private static let operatorCause: UInt8 = .max

  package var subject: BlockSubject
  package var seconds: UInt32
  /// Nil when the operator has ordered the block.
  package var cause: ClientCheck?

  package init(_ subject: BlockSubject, seconds: UInt32, cause: ClientCheck?) {
    self.subject = subject
    self.seconds = seconds
    self.cause = cause
  }

  /// Rounds the time left up. Nil when the block has expired.
  package init?(_ subject: BlockSubject, until: UInt64, now: UInt64, cause: ClientCheck?) {
    guard until > now else { return nil }
    self.init(subject, seconds: UInt32(clamping: (until - now - 1) / Nanoseconds.seconds(1) + 1), cause: cause)
  }

  package func end(from now: UInt64) -> UInt64 { now &+ UInt64(seconds) * Nanoseconds.seconds(1) }

  static func sizeLimit(ofList count: Int) -> Int { 2 + count * (6 + ClientAddress.sizeLimit) }

  static func list(from reader: inout Reader, atMost limit: Int) throws(WireError) -> [ClientBlock] {
    try (0..<reader.count(atMost: limit)).map { _ throws(WireError) in
      let subject: BlockSubject =
        try reader.u8() == 0 ? .account(reader.u32()) : .address(ClientAddress(from: &reader))
      let (seconds, cause) = try (reader.u32(), reader.u8())
      guard seconds <= secondsLimit, cause == operatorCause || ClientCheck(rawValue: cause) != nil else {
        throw .invalid
      }
      return ClientBlock(subject, seconds: seconds, cause: ClientCheck(rawValue: cause))
    }
  }

  static func write(_ blocks: [ClientBlock], into writer: inout Writer) {
    writer.varint(UInt64(blocks.count))
    for block in blocks {
      switch block.subject {
      case .account(let account):
        writer.u8(0)
        writer.u32(account)
      case .address(let address):
        writer.u8(1)
        address.write(into: &writer)
      }
      writer.u32(block.seconds)
      writer.u8(block.cause?.rawValue ?? operatorCause)
    }
  }
}

/// All blocks that apply at one door, from the serving bridge.
package struct BlockList: Hashable, Sendable {
  /// Those for all doors, and those for this door alone.
  package static let limit: Int = 2 * ClientBlock.listLimit

  /// The list reflects the door's reports up to this number.
  package var acknowledged: UInt32
  package var blocks: [ClientBlock]

  package init(acknowledged: UInt32, blocks: [ClientBlock]) {
    precondition(blocks.count <= BlockList.limit)
    self.acknowledged = acknowledged
    self.blocks = blocks
  }

  init(from reader: inout Reader) throws(WireError) {
    try self.init(acknowledged: reader.u32(), blocks: ClientBlock.list(from: &reader, atMost: BlockList.limit))
  }

  var sizeLimit: Int { 4 + ClientBlock.sizeLimit(ofList: blocks.count) }

  func write(into writer: inout Writer) {
    writer.u32(acknowledged)
    ClientBlock.write(blocks, into: &writer)
  }
}
