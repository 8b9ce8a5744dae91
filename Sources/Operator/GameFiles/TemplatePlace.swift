/// Where a node keeps its template map-server, and what the extension's `ForkServer` says.
package struct TemplatePlace: Sendable {
  /// Makes a map-server a template. Its value is the path of `reloadList`.
  package static let variable: String = "ATHENA_MESH_TEMPLATE"
  package static let readyLine: String = "athena-mesh: the template is ready."

  /// The folder of all map-servers. The template's sandbox includes it.
  package let parent: String

  package init(in parent: String) { self.parent = parent }

  /// Scripts and their lists are not part of a template.
  package static func isLoadedByForks(_ path: String) -> Bool {
    path.hasPrefix("npc/") && (path.hasSuffix(".txt") || path.hasSuffix(".conf"))
  }

  // No shard's name begins with a dot.
  package var folder: String { parent + "/.template" }
  package var trialFolder: String { parent + "/.trial" }
  package var socket: String { folder + "/socket" }
  /// The names of the databases that deploys have changed since the template's start.
  package var reloadList: String { folder + "/reloads" }
}
