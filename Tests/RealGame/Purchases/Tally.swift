import MeshLab

/// What the game knows of one buyer's purchases.
struct Tally: CustomStringConvertible {
  let rewards: Int
  private let coupons: Int
  private let zeny: Int
  private let failedQueries: Int
  /// The buyer's rows, entries or counters.
  private let records: [Int]
  private let wrongAnswer: String

  /// Reads the reply to a ware's verb.
  init(_ reply: String) throws {
    let numbers: [Int] = reply.prefix { $0 != "/" }.split(separator: " ").compactMap { Int($0) }
    guard numbers.count > 4 else { throw LabError("the tally is \"\(reply)\"") }
    (coupons, zeny, failedQueries, rewards) = (numbers[0], numbers[1], numbers[2], numbers[3])
    records = Array(numbers[4...])
    wrongAnswer = String(reply.drop { $0 != "/" }.dropFirst())
  }

  /// - Parameter mayFail: whether a single map-server's queries would have failed too.
  func agrees(mayFail: Bool) -> Bool {
    zeny == coupons && coupons == rewards + (mayFail ? failedQueries : 0) && records.allSatisfy { $0 == rewards }
  }

  var description: String {
    "\(coupons) coupons, \(zeny) zeny, \(records) records, \(rewards) rewards"
      + (failedQueries > 0 ? ", \(failedQueries) failed queries" : "")
      + (wrongAnswer.isEmpty ? "" : ", the answer \(wrongAnswer)")
  }
}
