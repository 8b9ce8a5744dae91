/// A host's own values with which a shared value can clash. With them, another host can tell what would wait there.
package struct RelatedValues: Codable, Hashable, Sendable {
  /// By path, in the configuration's syntax.
  private var files: [String: String] = [:]
  private var options: [String: String] = [:]

  package init(of settings: Settings) {
    let all: Layers = settings.own.stack(SharedLayer())
    for (index, setting) in Schema.settings.enumerated() where setting.isRelated {
      files[setting.path] = settings.own.files.assigned[index].map { setting.shape.text($0.value) }
      options[setting.path] = all.option(for: setting.path).map(setting.shape.text)
    }
  }

  /// Of a host that has set only these. Nil if no node could run with them.
  package var settings: Settings? {
    func assignments(_ values: [String: String]) -> [String] {
      Schema.settings.filter(\.isRelated).compactMap { setting in values[setting.path].map { "\(setting.path)=\($0)" } }
    }
    var own = OwnLayers(options: assignments(options))
    for line in assignments(files) { own.files.readOption(line, from: "the host's file") }
    return own.load(SharedLayer()).settings
  }
}

extension Setting {
  /// Whether a shared value of it can clash with another setting.
  package var isRelated: Bool { Checks.sharedCauses.values.contains { $0.count > 1 && $0.contains(path) } }
}
