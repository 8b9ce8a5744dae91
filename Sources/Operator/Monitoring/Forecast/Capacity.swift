import Control

/// What the live hosts that can run maps have and use, together.
struct Capacity {
  /// An hourly mean hides peaks, so a resource counts as exhausted before it is full.
  static let usable: Double = 0.85

  private(set) var coresUsed: Double = 0
  private(set) var memoryUsed: Double = 0
  private var cores: [Double] = []
  private var memory: Double = 0

  /// Nil unless the size of every such host is known, as it is on a voter.
  init?(_ members: [MemberReport]) {
    for member in members where member.isLive && member.roles.contains("host") && !member.roles.contains("observer") {
      guard let count = member.cores, let bytes = member.memoryBytes else { return nil }
      cores.append(Double(count))
      memory += Double(bytes)
      coresUsed += Double(count) * (member.cpuRatio ?? 0)
      memoryUsed += Double(bytes) * (member.memoryRatio ?? 0)
    }
    guard !cores.isEmpty else { return nil }
  }

  /// The other hosts must be able to take over from the largest one.
  var coreLimit: (value: Double, basis: String) {
    let total = cores.reduce(0, +)
    guard cores.count > 1, let largest = cores.max() else { return Self.limit(total, Resource.cores.shown(total)) }
    return Self.limit(total - largest, "the \(Resource.cores.shown(total - largest)) left if the largest host fails")
  }

  var memoryLimit: (value: Double, basis: String) { Self.limit(memory, Resource.memoryBytes.shown(memory)) }

  private static func limit(_ amount: Double, _ words: String) -> (value: Double, basis: String) {
    (amount * usable, "\(Figures.percent(usable)) of \(words)")
  }
}
