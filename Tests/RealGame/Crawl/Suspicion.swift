/// Decides whether the mesh is to blame for a difference between two visits to an NPC.
///
/// Scripts use random numbers and the clock. An aspect therefore stays suspect only while it differs in every repeat and the
/// single map-server gives the same value each time.
struct Suspicion {
  let target: CrawlTarget
  private(set) var repeats: Int = 0
  /// The single map-server has disagreed with itself.
  private(set) var isRandom: Bool = false
  private var differences: [String: (single: String?, mesh: String?)] = [:]

  init(_ target: CrawlTarget) { self.target = target }

  var isCleared: Bool { repeats > 0 && differences.isEmpty }

  mutating func add(single: [String: String], mesh: [String: String]) {
    let aspects = repeats == 0 ? Set(single.keys).union(mesh.keys) : Set(differences.keys)
    for aspect in aspects {
      let varies = differences[aspect].map { $0.single != single[aspect] } ?? false
      if varies { isRandom = true }
      differences[aspect] = varies || single[aspect] == mesh[aspect] ? nil : (single[aspect], mesh[aspect])
    }
    repeats += 1
  }

  /// Names the first line that differs in each aspect.
  var finding: String {
    let parts = differences.sorted { $0.key < $1.key }.prefix(5).map { aspect, values in
      let (single, mesh) = (values.single?.split(separator: "\n") ?? [], values.mesh?.split(separator: "\n") ?? [])
      let common = zip(single, mesh).prefix { $0 == $1 }.count
      func shown(_ lines: [Substring]) -> String {
        lines.dropFirst(common).first.map { "\"\($0.prefix(160))\"" } ?? "nothing"
      }
      let context = common == 0 ? "" : " after \"\(single[common - 1].prefix(80))\""
      return "\(aspect)\(context) is \(shown(mesh)) instead of \(shown(single))"
    }
    return "\(target): \(parts.joined(separator: ", "))"
  }
}
