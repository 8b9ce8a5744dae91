/// The fields of all catalogue rows, placed for one build.
package final class FrameLayouts: Sendable {
  package struct Row: Sendable {
    /// Starts with the command and the length.
    package let head: RecordLayout
    package let tail: FrameTail<RecordLayout>

    package var record: RecordLayout? {
      switch tail {
      case .record(let record), .list(let record, _): record
      case .nothing, .opaque, .line, .variables: nil
      }
    }
  }

  /// The world has a profile, but one that does not describe the members of structs.
  package let isOutdated: Bool
  /// Of `hom_id` in `mmo_charstatus`.
  package let homunculusOffset: Int?
  let variables: VariableRules
  private let rows: [Row?]

  package init(_ measured: [String: Int]) {
    let rows = (Command.login...Command.clanJoined).map { FrameLayouts.row($0, measured) }
    self.rows = rows
    isOutdated = !measured.isEmpty && measured[FieldProfile.marker] == nil
    variables = VariableRules(measured)
    homunculusOffset = rows[Int(Command.saveCharacter - Command.login)]?.record.flatMap {
      $0.isCertain && $0.isMeasured ? $0["hom_id"]?.offset : nil
    }
  }

  package subscript(command: UInt16) -> Row? {
    let index = Int(command) - Int(Command.login)
    return rows.indices.contains(index) ? rows[index] : nil
  }

  private static func row(_ command: UInt16, _ measured: [String: Int]) -> Row? {
    guard let rule = FrameCatalogue.request(command), let fields = FrameFields.of(command) else { return nil }
    let header = FieldGroup.opaque("header", rule.size.tableEntry < 0 ? Frame.variableHeader : 2)
    let tail: FrameTail<RecordLayout> =
      switch fields.tail {
      case .nothing: .nothing
      case .opaque: .opaque
      case .variables: .variables
      case .line(let limit): .line(upTo: limit)
      case .record(let type): .record(RecordLayout(type, measured))
      case .list(let type, let isCounted): .list(RecordLayout(type, measured), isCounted: isCounted)
      }
    return Row(head: RecordLayout(RecordType("", isPacked: true, [header] + fields.head), measured), tail: tail)
  }
}
