/// `mesh-ctl sql`: the places that query the operator's database.
package struct CallSitesReply: Reply, Hashable {
  package struct Site: Codable, Hashable, Sendable {
    package var file: String
    package var line: Int
    package var approved: Bool
    /// Empty: all.
    package var shards: [String]
    /// A site has either these three or an obstacle.
    package var id: String?
    package var command: String?
    package var statement: String?
    /// Why it cannot be approved.
    package var obstacle: String?

    package init(file: String, line: Int, approved: Bool, shards: [String]) {
      (self.file, self.line, self.approved, self.shards) = (file, line, approved, shards)
    }

    private var state: String { id == nil ? "unapprovable" : approved ? "approved" : "unapproved" }
    private var location: String { "\(file.printable()):\(line)" }
    /// Never shortened, because the operator approves what is shown.
    private var detail: String { (obstacle ?? "\(command ?? "") \(statement ?? "")").printable() }

    package var text: String {
      let place = shards.isEmpty ? "all shards" : Plural.named(shards) { $0 }
      return "\(id ?? "-           ")  \(state)  \(location) (\(place))\n    \(detail)\n"
    }

    fileprivate var plain: String {
      [id ?? "-", state, location, shards.isEmpty ? "*" : shards.joined(separator: ","), detail].joined(separator: "\t")
        + "\n"
    }
  }

  package static let schemaName: String = "mesh.call-sites/1"
  package var schema: String = CallSitesReply.schemaName
  /// Of the world.
  package var version: UInt64
  package var sites: [Site]
  /// The shards that only class 0 may run.
  package var restricted: [String]

  package init(version: UInt64, sites: [Site], restricted: [String]) {
    (self.version, self.sites, self.restricted) = (version, sites, restricted)
  }

  package var verdict: String {
    "version \(version): \(sites.count(where: \.approved)) of \(Plural.of(sites.count, "call site")) approved; "
      + (restricted.isEmpty ? "no shard is restricted\n" : "only class 0 may run \(Plural.named(restricted) { $0 })\n")
  }

  package var text: String { sites.map(\.text).joined() + verdict }

  package func plain(header: Bool) -> String {
    (header ? "ID\tSTATE\tPLACE\tSHARDS\tSTATEMENT\n" : "") + sites.map(\.plain).joined()
  }
}
