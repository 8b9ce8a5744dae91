/// The file that tells the extension which fields and timers to carry.
struct CarriedSource {
  /// In the extension's folder.
  static let name: String = "carried_fields.inc"

  private typealias Entry = (steps: ArraySlice<AddedField.Step>, meaning: String)

  private var text: String = "// Written from the sources and \(CarriedFields.path). Do not edit.\n"
  private var elementCount: Int = 0

  /// Nil if nothing is carried.
  static func content(for fields: [AddedField], _ treatments: FieldTreatments) -> [UInt8]? {
    let carried: [Int] = fields.indices.filter { treatments.all[$0].isCarried }
    guard !carried.isEmpty || !treatments.timerFunctions.isEmpty else { return nil }
    func entries(_ indices: [Int]) -> [Entry] {
      indices.map { index in
        let treatment: FieldTreatment = treatments.all[index]
        let meaning =
          treatment == .tick ? "Tick" : treatment == .unit ? "Unit" : treatment == .timer ? "Timer" : "Value"
        return (fields[index].steps[...], meaning)
      }
    }
    let values: [Int] = carried.filter { fields[$0].owner == .player && treatments.all[$0] != .timer }
    var source = CarriedSource()
    source.addList("Player", entries(values))
    source.addList("PlayerTimers", entries(carried.filter { treatments.all[$0] == .timer }))
    source.addList("Monster", entries(carried.filter { fields[$0].owner == .monster }))
    let late: Set<String> = Set(
      values.filter(treatments.isWrittenLate).map { fields[$0].collection ?? fields[$0].path })
    source.addArray("login_fields", of: "std::string_view", late.map { "\"\($0)\"" })
    source.addArray(
      "timer_functions", of: "TimerFunction", treatments.timerFunctions.map { "TimerFunction{\"\($0)\", \($1)}" })
    return Array(source.text.utf8)
  }

  /// The members of the structs in an array or a container get a list of their own.
  private mutating func addList(_ name: String, _ entries: [Entry]) {
    func head(of entry: Entry) -> ArraySlice<AddedField.Step> {
      entry.steps.dropLast().firstIndex(where: \.isMany).map { entry.steps[...$0] } ?? entry.steps
    }
    guard !entries.isEmpty else { return text += "using \(name) = None;\n" }
    var lines: String = ""
    let groups: [String: [Entry]] = Dictionary(grouping: entries) { head(of: $0).map(\.name).joined(separator: ".") }
    for (path, group) in groups.sorted(by: { $0.key < $1.key }) {
      var meaning: String = group[0].meaning
      if case let length = head(of: group[0]).count, length < group[0].steps.count {
        elementCount += 1
        meaning = "Element\(elementCount)"
        addList(meaning, group.map { ($0.steps.dropFirst(length), $0.meaning) })
      }
      lines += "    MESH_FIELD(\(path), \(meaning));\n"
    }
    text += "struct \(name) {\n  template <typename Visit>\n  static void each(Visit visit) {\n"
    text += lines + "  }\n};\n"
  }

  private mutating func addArray(_ name: String, of type: String, _ items: [String]) {
    text += "inline constexpr std::array<\(type), \(items.count)> \(name){\(items.sorted().joined(separator: ", "))};\n"
  }
}
