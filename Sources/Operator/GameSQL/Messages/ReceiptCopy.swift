package import Wire

/// From home to the hosts that may succeed it: a receipt of one of its own map-servers, which fail together with it.
package struct ReceiptCopy: Equatable {
  /// An id and a kind that no `FromHome` has.
  static let header: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 0, 6]

  let request: HomeRequest
  let outcome: SQLOutcome

  package init(_ request: HomeRequest, _ outcome: SQLOutcome) { (self.request, self.outcome) = (request, outcome) }

  package init(_ bytes: [UInt8]) throws(WireError) {
    self = try bytes.decoded { reader throws(WireError) in
      guard try reader.take(ReceiptCopy.header.count).elementsEqual(ReceiptCopy.header),
        case .run(let request) = try ToHome(reader.sized()), let outcome = try FromHome(reader.restAsBytes()).outcome
      else { throw .invalid }
      return ReceiptCopy(request, outcome)
    }
  }

  package var bytes: [UInt8] {
    var bytes = ReceiptCopy.header
    bytes.put(sized: ToHome.run(request).bytes)
    return bytes + FromHome(id: 0, outcome).bytes
  }
}
