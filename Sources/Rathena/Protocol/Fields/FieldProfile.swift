/// The entries of a build profile that the field checks read.
package enum FieldProfile {
  /// Present if the profile has every deviation from upstream's structs. Deviations are relative to `RecordTypes`, so a
  /// change to its members needs another marker.
  package static let marker: String = "fields"
  /// Followed by the name of a script parameter that upstream does not have.
  package static let parameterPrefix: String = "parameter."
  package static let lastHomunculus: String = "HM_CLASS_MAX"

  /// Each named struct of the catalogue, outer ones first.
  package static let records: [RecordType] = {
    var found: [RecordType] = []
    func visit(_ type: FieldType) {
      if case .array(let element, _) = type { visit(element) }
      guard case .record(let record) = type, !record.name.isEmpty, !found.contains(where: { $0.name == record.name })
      else { return }
      found.append(record)
      for group in record.fields { visit(group.type) }
    }
    for rule in FrameCatalogue.requests {
      switch FrameFields.of(rule.command)?.tail {
      case .record(let record), .list(let record, _): visit(.record(record))
      default: break
      }
    }
    return found
  }()

  /// What the compiler is asked: `struct`, `struct.member` and `struct.member.size`.
  package static var questions: [String] {
    records.flatMap { [$0.name] + members(of: $0).flatMap { [$0, $0 + ".size"] } }
  }

  /// A profile has room for 256 entries, so it gets only the answers that cannot be predicted.
  package static func entries(from answers: [String: Int]) -> [String: Int] {
    var answers = answers
    let known = records.filter { answers[$0.name] != nil }
    for run in known.flatMap({ members(of: $0).split { answers[$0] != nil } }) {
      answers[run[run.startIndex] + ".absent"] = run.count
    }
    return known.reduce(into: [marker: 1]) { $0.merge(RecordLayout($1, answers).deviations) { $1 } }
  }

  private static func members(of record: RecordType) -> [String] {
    record.fields.flatMap { group -> [String] in
      if case .opaque = group.type { [] } else { group.names.map { "\(record.name).\($0)" } }
    }
  }
}
