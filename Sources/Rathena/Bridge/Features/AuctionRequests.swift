import RathenaProtocol
import Wire

/// Offers and bids, from their acceptance until their answer or the end of an inquiry.
struct AuctionRequests {
  struct Request {
    /// Of its answer or refund, at every bridge.
    let number: UInt64
    let player: PlayerKey
    let frame: [UInt8]
    let reign: Reign
    let sequence: UInt64
  }

  private static let limit: Int = 1_024

  /// In the backlog or on the present link, oldest first.
  private var underWay: [Request] = []
  /// No answer can come for these. They are not refundable once the evidence may have changed.
  private var lost: [(request: Request, isRefundable: Bool)] = []
  /// About the first lost request.
  private var inquiry: AuctionInquiry?

  var isEmpty: Bool { underWay.isEmpty && lost.isEmpty }
  var hasRoom: Bool { underWay.count + lost.count < AuctionRequests.limit }

  /// A request that has found no room in the backlog comes again.
  mutating func forget(_ number: UInt64) { underWay.removeAll { $0.number == number } }

  mutating func add(_ request: Request, isLost: Bool) {
    if isLost { lost.append((request, true)) } else { underWay.append(request) }
  }

  /// False for a frame that this type does not follow.
  mutating func noteUnanswered(_ frame: [UInt8]) -> Bool {
    guard let index = underWay.firstIndex(where: { $0.frame == frame }) else { return false }
    add(underWay.remove(at: index), isLost: true)
    return true
  }

  mutating func takeRequest(answeredBy frame: Frame) -> Request? {
    guard !isEmpty, let ids = frame.beneficiary else { return nil }
    // It could be what an auction has brought.
    if frame.command == Command.attachment { ruleOutRefunds { ids.names($0.player) } }
    let index = underWay.firstIndex {
      Command.mirrored($0.frame.withUnsafeBytes(Command.of)) == frame.command && ids.names($0.player)
    }
    return index.map { underWay.remove(at: $0) }
  }

  mutating func ruleOutRefunds(where isMeant: (Request) -> Bool) {
    for index in lost.indices where isMeant(lost[index].request) { lost[index].isRefundable = false }
  }

  /// The host must keep a lost request, for the next bridge.
  func limit(_ acknowledgements: inout [MultiplexerEffects.Taken]) {
    for (request, _) in lost {
      for index in acknowledgements.indices where acknowledgements[index].reign == request.reign {
        acknowledgements[index].sequence = min(acknowledgements[index].sequence, request.sequence - 1)
      }
    }
  }

  mutating func charServerLost() { inquiry = nil }

  /// A host with replicas of an older release has not logged these requests.
  mutating func stopServing(_ step: inout Step) {
    for request in lost.map(\.request) + underWay {
      PaidRequests.record(unanswered: request.frame, of: request.reign, &step)
    }
    self = AuctionRequests()
  }

  /// Begins the next inquiry. The link must be ready.
  mutating func inquire(_ step: inout Step) {
    while inquiry == nil, let request = lost.first?.request {
      request.frame.asFrame(step.dialect.toCharServer) {
        inquiry = try? AuctionInquiry(about: $0, of: request.player.character, &step)
      }
      guard inquiry == nil else { return }
      lost.removeFirst()
      PaidRequests.record(unanswered: request.frame, of: request.reign, &step)
    }
  }

  /// Nil unless the frame answers the inquiry.
  mutating func read(_ frame: Frame, _ step: inout Step) -> (request: Request, reading: AuctionInquiry.Reading)? {
    guard inquiry != nil, let (request, isRefundable) = lost.first else { return nil }
    switch (try? inquiry?.read(frame, &step)) ?? .ended(isMissing: false) {
    case .foreign: return nil
    case .open: return (request, .open)
    case .ended(let isMissing):
      inquiry = nil
      lost.removeFirst()
      return (request, .ended(isMissing: isMissing && isRefundable))
    }
  }
}
