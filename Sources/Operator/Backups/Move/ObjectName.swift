import RathenaTree

/// The name of a table, view, routine, trigger or event.
struct ObjectName: Hashable, CustomStringConvertible {
  /// Of all that a move creates in the operator's server.
  static let ownPrefix: String = "mesh_move_"

  let schema: String
  let name: String

  init(_ schema: String, _ name: String) { (self.schema, self.name) = (schema, name) }

  var sql: String { Quoting.sqlName(schema) + "." + Quoting.sqlName(name) }
  var description: String { "\(schema).\(name)" }

  /// A name as a string, for queries of `information_schema`.
  static func literal(_ name: String) -> String { "_utf8 " + Quoting.sqlBytes(name.utf8) }
}
