/// What a host itself has set: its files, which lie below the shared values, and its options, which lie above them.
///
/// Decides which shared values apply. It reads nothing, and the order in which the values came plays no part.
struct OwnLayers {
  var files: Layers = Layers()
  var options: [String] = []
  var surroundings: Surroundings = Surroundings()

  /// Has settings if the host's own layers have no error, because a node that did not start would get no correction.
  func load(_ shared: SharedLayer) -> LoadedSettings {
    let fitting: SharedLayer = fit(shared)
    let waiting = fitting.waiting.sorted { $0.value.path < $1.value.path }
    var layers: Layers = stack(fitting)
    for (value, place) in waiting { layers.warn(ofShared: "a shared value waits: " + value.description, at: place) }
    var loaded: LoadedSettings = layers.finish(surroundings)
    loaded.settings?.own = self
    loaded.settings?.sharedPaths = Set(fitting.values.keys)
    loaded.settings?.sharedValues = shared.texts
    loaded.settings?.waiting = waiting.map(\.value)
    return loaded
  }

  func stack(_ shared: SharedLayer) -> Layers {
    var layers: Layers = files
    layers.add(shared)
    for option in options { layers.readOption(option) }
    return layers
  }

  private func fit(_ all: SharedLayer) -> SharedLayer {
    guard !all.values.isEmpty else { return all }
    var shared: SharedLayer = all
    // Clashes among shared values are judged without the host's own, so that all hosts hold back the same ones.
    let plain = OwnLayers()
    for error in plain.errors(with: all) {
      guard let paths = Checks.sharedCauses[error.code], paths.allSatisfy(all.values.keys.contains) else { continue }
      plain.settle(error, in: &shared, because: paths.count == 1 ? .invalid : .clash)
    }
    let layers: Layers = stack(shared)
    while !shared.values.isEmpty, let error = errors(with: shared).first {
      let isOption: Bool = Checks.sharedCauses[error.code]?.contains { layers.option(for: $0) != nil } ?? false
      settle(error, in: &shared, because: isOption ? .option : .ownClash)
    }
    for (path, held) in shared.values where (layers.option(for: path) ?? held.value) != held.value {
      shared.hold(path, because: .option)
    }
    return shared
  }

  /// Holds back one value if that ends the error, and otherwise all that can have caused it.
  private func settle(_ error: Message, in shared: inout SharedLayer, because cause: WaitingValue.Cause) {
    let named: [String] = Checks.sharedCauses[error.code]?.filter(shared.values.keys.contains) ?? []
    let suspects: [String] = named.isEmpty ? shared.values.keys.sorted() : named
    let culprit: String? = suspects.first { path in
      !errors(with: shared.without(path)).contains { $0.code == error.code }
    }
    for path in culprit.map({ [$0] }) ?? suspects { shared.hold(path, because: cause, detail: error.text) }
  }

  private func errors(with shared: SharedLayer) -> [Message] {
    var layers: Layers = stack(shared)
    return layers.finish(surroundings).messages.errors
  }
}

extension Settings {
  /// These settings with other shared values, over the host's own files and options as they were read.
  ///
  /// - Parameter values: by full path, in the configuration's syntax.
  package func sharing(_ values: [String: String]) -> Settings {
    guard let fresh = own.load(SharedLayer(values)).settings else {
      preconditionFailure("settings exist only for own layers without an error")
    }
    var result: Settings = self
    for setting in Schema.settings where setting.isShared { _ = setting.write(&result, setting.read(fresh)) }
    result.sharedPaths = fresh.sharedPaths
    result.sharedValues = values
    result.waiting = fresh.waiting
    return result
  }

  /// What would wait here because of a change: the new value at `path`, and others that apply so far.
  package func waiting(ifSharing values: [String: String], insteadOf earlier: [String: String], changing path: String)
    -> [WaitingValue]
  {
    let before: [String] = sharing(earlier).waiting.map(\.path)
    return sharing(values).waiting.filter { $0.path == path || !before.contains($0.path) }
  }
}
