/// Compares what the map-servers of shards would write with the writes of one map-server that has all maps.
package struct WriteComparison {
  /// The worst comes first.
  package enum Difference: Comparable, Sendable {
    /// Only a shard would delete or overwrite these rows.
    case destructive
    /// The table has no rows, so nothing shows what a shard does with those of other shards' maps.
    case untested
    /// Several shards would make this write.
    case repeated
    /// A shard would add rows, or write other values.
    case otherValues
  }

  package struct Finding: Equatable, Sendable {
    package let difference: Difference
    package let shard: String
    package let statement: String
    /// The statement's words without any values.
    package let form: [String]
  }

  private struct Write {
    /// Of the text without its times.
    let digest: UInt64
    /// The words without any values.
    let form: [String]

    init(_ statement: TrialStatement) {
      digest = StatementDigest(SQLStatement(statement.text), sentAt: 0).hash
      form = SQLLexer(statement.text).compactMap { token in
        switch token {
        case .word(let word): word.first?.isNumber == true ? nil : word
        case .name(let name): name
        case .text, .mark: nil
        }
      }
    }

    var deletes: Bool { ["delete", "truncate", "drop"].contains(form.first) }
    var onlyAdds: Bool {
      ["insert", "create"].contains(form.first) && !form.contains { $0 == "update" || $0 == "replace" }
    }
  }

  private let digests: Set<UInt64>
  private let forms: Set<[String]>
  private var firstWriters: [UInt64: String] = [:]
  private var reported: [[String]: Difference] = [:]
  /// At most one for each form of statement and kind of difference, the worst first.
  package private(set) var findings: [Finding] = []

  package init(reference: [TrialStatement]) {
    let writes = reference.map(Write.init)
    (digests, forms) = (Set(writes.map(\.digest)), Set(writes.map(\.form)))
  }

  package mutating func add(_ statements: [TrialStatement], of shard: String) {
    for statement in statements {
      let write = Write(statement)
      let difference: Difference
      if statement.kind == .emptyMapQuery {
        difference = .untested
      } else if !digests.contains(write.digest) {
        difference = write.deletes || !write.onlyAdds && !forms.contains(write.form) ? .destructive : .otherValues
      } else {
        let first = firstWriters[write.digest] ?? shard
        firstWriters[write.digest] = first
        // The extension lets only one shard make the writes of a script that all shards run.
        guard first != shard, statement.kind == .codeWrite else { continue }
        difference = .repeated
      }
      guard reported[write.form].map({ difference < $0 }) ?? true else { continue }
      reported[write.form] = difference
      findings.append(Finding(difference: difference, shard: shard, statement: statement.shown, form: write.form))
    }
    findings.sort { $0.difference < $1.difference }
  }
}
