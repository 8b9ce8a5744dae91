import Hashing
import Wire

/// Takes a host's buckets to a bridge that has no replica of its shards. Parcels and receipts may be lost.
package struct VariableCourier: Sendable {
  private static let receiptLimit: UInt64 = Nanoseconds.seconds(15)

  private var undelivered: [Int: [UInt8]] = [:]
  private var sent: (parcel: VariableAnswer, at: UInt64)?
  /// Buckets take turns.
  private var next: Int = 0

  package init() {}

  /// The bridge's answer once it has merged the parcel.
  package static func receipt(for parcel: [UInt8]) -> [UInt8] {
    parcel.withUnsafeBytes { Digest(of: $0) }.withBytes { Array($0) }
  }

  package mutating func note(_ answer: VariableAnswer) {
    for (index, bucket) in answer.buckets { undelivered[index] = bucket.isEmpty ? nil : bucket }
  }

  /// An encoded `VariableAnswer`, if one is due.
  package mutating func parcel(now: UInt64) -> [UInt8]? {
    guard !undelivered.isEmpty, sent.map({ now &- $0.at >= VariableCourier.receiptLimit }) ?? true else { return nil }
    var (parcel, size) = (VariableAnswer(.current), 0)
    for _ in 0..<VariableBucket.count where size <= VariableBucket.sizeLimit {
      parcel.buckets[next] = undelivered[next]
      size += undelivered[next]?.count ?? 0
      next = (next + 1) % VariableBucket.count
    }
    sent = (parcel, now)
    return parcel.bytes
  }

  package mutating func received(_ receipt: [UInt8]) {
    guard let parcel = sent?.parcel, receipt == VariableCourier.receipt(for: parcel.bytes) else { return }
    undelivered = undelivered.filter { parcel.buckets[$0] != $1 }
    sent = nil
  }
}
