import Control

/// Collects what stands in a plan's way, so that the operator can cure everything before the next try.
struct Obstacles {
  private var faults: [Fault] = []

  init(_ found: [Fault] = []) {
    for fault in found { add(fault) }
  }

  mutating func add(_ fault: Fault) {
    if !faults.contains(fault) { faults.append(fault) }
  }

  /// Returns `nil` if `body` has found an obstacle.
  @discardableResult
  mutating func check<Value>(_ body: () throws(Fault) -> Value) -> Value? {
    do throws(Fault) {
      return try body()
    } catch {
      add(error)
      return nil
    }
  }

  /// Several obstacles become one fault with the code of the first.
  func requireNone() throws(Fault) {
    guard let first = faults.first else { return }
    guard faults.count > 1 else { throw first }
    var all = first
    (all.sentence, all.place, all.notes) = ("\(faults.count) things are in the way; nothing was changed", nil, [])
    all.evidence = faults.enumerated().flatMap { index, fault -> [String] in
      var details = [fault.place].compactMap { $0 } + fault.evidence + fault.notes
      if let help = fault.help, help != first.help { details.append("help: " + help) }
      return ["\(index + 1). \(fault.sentence)"] + details.map { "   " + $0 }
    }
    throw all
  }
}
