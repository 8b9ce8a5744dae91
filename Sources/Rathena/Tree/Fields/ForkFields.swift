package import Control
import KeyStore
import Wire

/// The fields that a fork has added to players and monsters, and what happens to each in another map-server.
package struct ForkFields {
  /// About a player's field that the sources do not explain.
  package struct Question: Equatable, Sendable {
    package let field: String
    package let reason: String
    /// Those that fit the field.
    package let answers: [String]
  }

  package static let unbuiltReason: String = "the map-server was not built for the present fields of its mods"

  private let fields: [AddedField]
  private let treatments: FieldTreatments

  /// Throws if a line of `conf/mesh_fields.txt` cannot be followed.
  package init(root: String) throws(Fault) {
    let tree = SourceTree(root: root)
    let answers = try CarriedFields(root: root)
    // A host may have received only the program.
    guard tree.has(ClientProbe.mainUnit) else {
      try self.init(files: [:], answers: CarriedFields([]))
      return
    }
    var files: [String: [UInt8]] = [:]
    let isWanted: (String) -> Bool = { path in
      SourceTree.isSource(path) && !path.hasPrefix(InstalledExtension.folder + "/")
    }
    try FolderWalk.read(["src/common", "src/custom", "src/map"], of: root, wants: isWanted, skipped: { _, _ in }) {
      path, content throws(Fault) in files[path] = Array(content.withoutByteOrderMark)
    }
    try self.init(files: files, answers: answers)
  }

  /// - Parameter files: the sources, by their path in the tree.
  package init(files: [String: [UInt8]], answers: CarriedFields) throws(Fault) {
    let paths: [String] = files.keys.sorted()
    var headers: [String: MemberList] = [:]
    func header(_ path: String) -> MemberList {
      let list: MemberList = headers[path] ?? MemberList(header: files[path] ?? [])
      headers[path] = list
      return list
    }
    var fields: [AddedField] = FieldFinder(header: { header("src/map/\($0).hpp") }) { name in
      paths.filter { !$0.hasSuffix(".cpp") && files[$0]?.contains(text: name) == true }.map(header)
    }.fields
    for line in answers.lines { fields += try ForkFields.field(addedBy: line, to: fields) }
    var uses = FieldUses(of: fields)
    for path in paths where !fields.isEmpty && !path.hasPrefix("src/common/") { uses.read(files[path] ?? []) }
    // The line with the longest name counts.
    let given: [FieldTreatment?] = fields.map { field in
      answers.lines.filter { $0.covers(field) }.max { $0.name.count < $1.name.count }?.treatment
    }
    (self.fields, treatments) = (fields, FieldTreatments(of: fields, uses: uses, answers: given))
  }

  /// Checks the line. It may name a member of a type that the headers do not explain.
  private static func field(addedBy line: CarriedFields.Line, to fields: [AddedField]) throws(Fault) -> [AddedField] {
    let covered: [AddedField] = fields.filter(line.covers)
    if !covered.isEmpty {
      guard line.treatment == .reset || covered.allSatisfy({ $0.path == line.name && $0.form == .plain }) else {
        throw line.fault("a pointer or a whole struct can only be reset; name a struct's members")
      }
      return []
    }
    let isOuter: (AddedField) -> Bool = { field in
      field.owner == line.owner && line.name.hasPrefix(field.path + ".") && field.form != .plain
        && field.member.types.isDisjoint(with: ["*", "<"]) && !field.steps.contains(where: \.isMany)
    }
    guard fields.contains(where: isOuter) else {
      throw line.fault("this is not among the fields that the fork has added to a \(line.owner)")
    }
    let steps = line.name.split(separator: ".").map { AddedField.Step(name: String($0), types: [], isMany: false) }
    return [AddedField(owner: line.owner, steps: steps, form: .plain)]
  }

  /// For the extension. Nil if nothing is carried.
  package var source: [UInt8]? { CarriedSource.content(for: fields, treatments) }

  /// Whether the tree's map-server was built with `source`.
  package func isBuilt(in root: String) -> Bool {
    let tree = SourceTree(root: root)
    let installed: [UInt8]? = tree.bytes("\(InstalledExtension.folder)/\(CarriedSource.name)")
    guard tree.has(ClientProbe.mainUnit), source != nil || installed != nil else { return true }
    // The time of a wrapper script says nothing about its program.
    let linked: Double = ExtensionSources.hasWrapper(in: root) ? .infinity : tree.modified("map-server") ?? 0
    return installed.map(InstalledExtension.checksum) == source.map(InstalledExtension.checksum)
      && tree.modified(ExtensionPlan.manifestPath) ?? 0 <= linked
  }

  /// By `player: NAME` or `monster: NAME`.
  package var outcomes: [String: FieldTreatment] {
    Dictionary(zip(fields.map { "\($0.owner): \($0.path)" }, treatments.all)) { first, _ in first }
  }

  package var questions: [Question] {
    zip(fields, treatments.all).compactMap { field, treatment in
      guard case .undecided(let reason) = treatment else { return nil }
      let answers: [String] = (field.form == .plain ? ["keep", "tick", "unit"] : []) + ["reset"]
      return Question(field: field.path.printable(limit: 200), reason: reason.printable(limit: 300), answers: answers)
    }
  }

  /// Why the game cannot have several shards.
  package var oneShardCause: String? {
    let open: [String] = questions.map(\.field)
    guard let first = open.first else { return nil }
    let others: String = open.count > 1 ? " and \(open.count - 1) more" : ""
    return "\(CarriedFields.path) lacks an answer for the player field \(first)\(others)"
  }

  /// What happens to each field. Empty if the fork has added none.
  package var report: [String] {
    guard !fields.isEmpty else { return [] }
    let kinds: [(treatment: FieldTreatment, text: String)] = [
      (.keep, "carried"), (.tick, "carried as ticks"), (.unit, "carried as units' ids"), (.timer, "carried as timers"),
      (.rebuilt, "left to each entry"), (.reset, "reset"),
    ]
    var lines: [String] = ["This rAthena has its own fields. When a player changes shards, or a shard its host:"]
    for (treatment, text) in kinds {
      let names: [String] = zip(fields, treatments.all).filter { $1 == treatment }.map { field, _ in
        (field.owner == .player ? "sd->" : "md->") + field.path.printable(limit: 200)
      }
      if !names.isEmpty { lines.append("  \(text): \(names.joined(separator: ", "))") }
    }
    guard case let open = questions, !open.isEmpty else { return lines }
    lines.append("These keep the game in one shard until \(CarriedFields.path) has one answer for each:")
    return lines + open.map { "  player: \($0.field) \($0.answers.joined(separator: "|"))  // \($0.reason)" }
      + ["After answering, split the game with:  mesh-ctl setup --shards 'auto 12'"]
  }
}

extension CarriedFields.Line {
  /// A line names a field, or a struct with all its members.
  fileprivate func covers(_ field: AddedField) -> Bool {
    field.owner == owner && (field.path + ".").hasPrefix(name + ".")
  }
}
