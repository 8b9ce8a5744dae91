/// A statement of a map-server on trial that concerns the operator's tables.
package struct TrialStatement: Hashable, Sendable {
  package enum Kind: UInt8, Sendable {
    /// It was held back. `codeWrite` is one of C++ code.
    case scriptWrite, codeWrite
    /// C++ code has asked for rows with a map, and there are none yet.
    case emptyMapQuery
  }

  private static let sizeLimit: Int = 4_096

  package let kind: Kind
  /// The start of the statement.
  let text: [UInt8]

  package init(_ kind: Kind, _ text: some Sequence<UInt8>) {
    (self.kind, self.text) = (kind, Array(text.prefix(TrialStatement.sizeLimit)))
  }

  package var shown: String { String(decoding: text, as: UTF8.self) }
}
