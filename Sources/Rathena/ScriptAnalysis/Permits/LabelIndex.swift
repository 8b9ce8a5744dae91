/// Finds the labels of one body.
struct LabelIndex {
  private let spans: [String: Range<Int>]
  private let places: [Range<Int>: [String]]
  private var names: NameIndex

  init(_ flow: ScriptFlow) {
    (spans, names) = (flow.spans, NameIndex(flow.spans.keys))
    places = Dictionary(grouping: flow.spans.keys.filter { !$0.isEmpty }.sorted()) { flow.spans[$0] ?? 0..<0 }
  }

  /// - Parameter pattern: in lower case.
  mutating func labels(like pattern: String) -> [String] { names.allNames(like: pattern) }

  /// The labels at the same place as this one, sorted.
  func aliases(of label: String) -> [String] { spans[label].flatMap { places[$0] } ?? [] }
}
