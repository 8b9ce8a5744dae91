import RathenaProtocol
import Wire

/// Asks the char-server whether an offer or a bid has had any effect. See "Lost offers and bids" in
/// `docs/internals/across-shards.md`.
struct AuctionInquiry {
  enum Reading: Equatable {
    /// The frame answers somebody else.
    case foreign
    case open
    case ended(isMissing: Bool)
  }

  private enum Stage {
    /// Of the auctions that cost less than the bid.
    case page(UInt16)
    /// An answer for nobody. The next two are this inquiry's, although they name the player.
    case delimiter
    case ownList
    case inbox(isMissing: Bool)
  }

  private enum Search: UInt16 { case upToPrice = 5, selling, buying }

  private static let (askList, askInbox): (UInt16, UInt16) = (0x3050, 0x3048)
  /// The char-server refuses a character's sixth offer or bid.
  private static let limit: Int = 5

  private let character: UInt32
  /// Nil for an offer.
  private let bid: (auction: UInt32, zeny: UInt32)?
  private var item: UInt32 = 0
  private var stage: Stage = .delimiter

  /// Sends the first questions.
  init(about request: Frame, of character: UInt32, _ step: inout Step) throws(WireError) {
    self.character = character
    bid = request.command == Command.bid ? try (request.u32(at: 8), request.u32(at: 12)) : nil
    if let bid {
      ask(page: 1, below: bid.zeny, &step)
    } else {
      try askAboutPlayer(item: AuctionInquiry.item(ofAuctionAt: 4, in: request, step.dialect), &step)
    }
  }

  mutating func read(_ frame: Frame, _ step: inout Step) throws(WireError) -> Reading {
    let isList = frame.command == Command.mirrored(AuctionInquiry.askList)
    guard isList || frame.command == Command.inbox else { return .foreign }
    switch (stage, isList, try frame.u32(at: 4)) {
    case (.page(let page), true, 0): return try read(frame, page: page, &step)
    case (.delimiter, true, 0): stage = .ownList
    case (.ownList, true, character):
      let starts = try AuctionInquiry.auctions(in: frame)
      var isMissing = starts.count < AuctionInquiry.limit
      for start in bid == nil ? starts : [] {
        if try AuctionInquiry.item(ofAuctionAt: start, in: frame, step.dialect) == item { isMissing = false }
      }
      stage = .inbox(isMissing: isMissing)
    case (.inbox(let isMissing), false, character):
      let mayHaveEnded = try mayHaveProceeds(frame, step.dialect)
      return .ended(isMissing: isMissing && !mayHaveEnded)
    default: return .foreign
    }
    return .open
  }

  private mutating func read(_ list: Frame, page: UInt16, _ step: inout Step) throws(WireError) -> Reading {
    for start in try AuctionInquiry.auctions(in: list) where try list.u32(at: start) == bid?.auction {
      guard try list.u32(at: start + 4) != character else { return .ended(isMissing: false) }
      try askAboutPlayer(item: AuctionInquiry.item(ofAuctionAt: start, in: list, step.dialect), &step)
      return .open
    }
    guard let bid, try page < list.u16(at: 10) else { return .ended(isMissing: false) }
    ask(page: page + 1, below: bid.zeny, &step)
    return .open
  }

  /// An auction ends with a mail without a sender, which has the item or the seller's payment.
  private func mayHaveProceeds(_ inbox: Frame, _ dialect: LinkDialect) throws(WireError) -> Bool {
    let isCutOff = try inbox.u8(at: 12) != 0
    for index in 0..<Int(try inbox.u16(at: 10)) {
      let start = 18 + index * PossessionFrames.mailSize(in: inbox, dialect.mail)
      guard try inbox.u32(at: start + 4) == 0 else { continue }
      let zeny = start + (dialect.measured["mail_message.zeny"] ?? 632)
      if try AuctionInquiry.item(at: zeny + 4, in: inbox, dialect) == item { return true }
      if bid == nil, try inbox.u32(at: zeny) > 0 { return true }
    }
    return isCutOff
  }

  private mutating func ask(page: UInt16, below zeny: UInt32, _ step: inout Step) {
    stage = .page(page)
    AuctionInquiry.search(.upToPrice, for: 0, price: zeny &- 1, page: page, &step)
  }

  private mutating func askAboutPlayer(item: UInt32, _ step: inout Step) {
    (self.item, stage) = (item, .delimiter)
    AuctionInquiry.search(.selling, for: 0, &step)
    AuctionInquiry.search(bid == nil ? .selling : .buying, for: character, &step)
    step.sendUp(upTo: 8) {
      $0.command(AuctionInquiry.askInbox)
      $0.u32(character)
      $0.zeros(2)
    }
  }

  private static func search(
    _ search: Search, for character: UInt32, price: UInt32 = 0, page: UInt16 = 1, _ step: inout Step
  ) {
    step.sendUp(upTo: 40) {
      $0.command(askList)
      $0.u16(40)
      $0.u32(character)
      $0.u16(search.rawValue)
      $0.u32(price)
      $0.u16(page)
      $0.zeros(24)
    }
  }

  /// Their offsets.
  private static func auctions(in list: Frame) throws(WireError) -> [Int] {
    let (count, size) = (Int(try list.u16(at: 8)), list.count - 12)
    return (0..<count).map { 12 + $0 * (size / count) }
  }

  private static func item(ofAuctionAt start: Int, in frame: Frame, _ dialect: LinkDialect) throws(WireError) -> UInt32
  {
    try item(at: start + (dialect.measured["auction_data.item"] ?? 60), in: frame, dialect)
  }

  private static func item(at start: Int, in frame: Frame, _ dialect: LinkDialect) throws(WireError) -> UInt32 {
    try frame.u32(at: start + (dialect.measured["item.nameid"] ?? 4))
  }
}
