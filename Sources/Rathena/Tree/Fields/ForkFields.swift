package import Control

/// The fields that a fork has added to players and monsters, and which of them are carried.
package struct ForkFields {
  private typealias Owner = CarriedFields.Owner

  private struct Field {
    let owner: Owner
    let member: MemberList.Member

    /// A line names a plain field, or a part of a struct.
    func isNamed(by line: CarriedFields.Line) -> Bool {
      line.owner == owner && (line.name == member.name || line.name.hasPrefix(member.name + "."))
    }
  }

  let carried: CarriedFields
  private let root: String
  private var added: [Field] = []

  /// Throws if a line of `conf/mesh_fields.txt` cannot be followed.
  package init(root: String) throws(Fault) {
    (self.root, carried) = (root, try CarriedFields(root: root))
    let tree = SourceTree(root: root)
    // A host may have received only the program.
    guard tree.has(ClientProbe.mainUnit) else { return }
    func unknown(in type: String, of header: String) -> [MemberList.Member] {
      let members = MemberList(header: tree.bytes("src/map/\(header).hpp") ?? []).members(of: type) ?? []
      var seen: Set<String> = []
      return members.filter { !KnownFields.has($0.name, in: type) && seen.insert($0.name).inserted }
    }
    let common = unknown(in: "unit_data", of: "unit").map {
      MemberList.Member(name: "ud." + $0.name, mayBePlain: $0.mayBePlain)
    }
    added += (unknown(in: "map_session_data", of: "pc") + common).map { Field(owner: .player, member: $0) }
    added += (unknown(in: "mob_data", of: "mob") + common).map { Field(owner: .monster, member: $0) }
    for line in carried.lines {
      guard let field = added.first(where: { $0.isNamed(by: line) }) else {
        throw line.fault("this is not among the fields that the fork has added to a \(line.owner)")
      }
      guard field.member.mayBePlain || line.name != field.member.name else {
        throw line.fault("a pointer, a container or a whole struct cannot be carried; name a struct's members")
      }
    }
  }

  /// What happens to each field. Empty if the fork has added none.
  ///
  /// - Parameter isAboutToBuild: whether the calling command builds the extension itself.
  package func report(isAboutToBuild: Bool) throws(Fault) -> [String] {
    guard !added.isEmpty else { return [] }
    let rows = added.map { field in
      let parts = carried.lines.filter(field.isNamed).map(\.name)
      let outcome =
        if parts == [field.member.name] {
          "carried"
        } else if !parts.isEmpty {
          "reset, except \(parts.joined(separator: ", "))"
        } else {
          field.member.mayBePlain ? "reset" : "reset (not a plain value)"
        }
      return "  \(field.owner): \(field.member.name.printable(limit: 80))  // \(outcome)"
    }
    var lines = ["This rAthena has its own fields. A crossing, a move or a failover resets those that are not carried:"]
    lines += rows
    if added.contains(where: { $0.member.mayBePlain && !carried.lines.contains(where: $0.isNamed) }) {
      lines.append("To carry a field, copy its line to \(CarriedFields.path). Do not carry a timer, a tick or an id.")
    }
    if !isAboutToBuild, !carried.lines.isEmpty, let fix = try ExtensionCheck.fix(in: root) {
      lines.append("warning: the map-server may not follow \(CarriedFields.path) yet. To fix it:  \(fix)")
    }
    return lines
  }
}
