/// The values of `mesh-ctl config set`. Each is read by itself, so that a bad one costs no other.
struct SharedLayer {
  private(set) var source: SourceText = SourceText(name: SettingsReader.sharedFile, bytes: [])
  /// By path, with their places in `source`.
  private(set) var values: [String: (value: Value, span: Range<Int>)] = [:]
  private(set) var waiting: [(value: WaitingValue, place: Place)] = []

  /// - Parameter texts: by full path, in the configuration's syntax.
  init(_ texts: [String: String] = [:]) {
    for (path, text) in texts { read(text, of: path, at: 0..<0) }
  }

  /// Reads lines of the form `PATH: VALUE`. Nil if there is no such file.
  init?(file: String, from files: some FileSource) {
    source = SourceText(name: file, bytes: [])
    do {
      var reader = FileReader(source: files)
      let index: Int = try reader.read(file, importedBy: nil)
      source = reader.texts[index]
    } catch {
      guard error.code != .missingFile else { return nil }
      note(WaitingValue(path: file, cause: .unreadable, detail: error.text), at: 0..<0)
    }
    if source.isDamaged { note(WaitingValue(path: file, cause: .unreadable, detail: SavedText.damage), at: 0..<0) }
    for line in source.bytes.split(separator: UInt8(ascii: "\n")) {
      let text: String = source.text(line.indices)
      guard !TypedLine.isBlank(text[...]) else { continue }
      let path: Substring = text.prefix { $0 != ":" }
      read(String(text[path.endIndex...].dropFirst()), of: String(path), at: line.indices)
    }
  }

  var texts: [String: String] {
    Schema.settings.reduce(into: [:]) { texts, setting in
      texts[setting.path] = values[setting.path].map { setting.shape.text($0.value) }
    }
  }

  /// Takes a value out of the layer.
  mutating func hold(_ path: String, because cause: WaitingValue.Cause, detail: String? = nil) {
    guard let held = values.removeValue(forKey: path) else { return }
    note(WaitingValue(path: path, cause: cause, detail: detail), at: held.span)
  }

  func without(_ path: String) -> SharedLayer {
    var rest: SharedLayer = self
    rest.values[path] = nil
    return rest
  }

  private mutating func read(_ text: String, of path: String, at span: Range<Int>) {
    guard !Schema.removed.contains(path) else { return }
    guard let setting = Schema.setting(path), setting.path == path, setting.isShared else {
      return note(WaitingValue(path: path, cause: .unknown), at: span)
    }
    do {
      values[path] = (try setting.value(of: text), span)
    } catch {
      note(WaitingValue(path: path, cause: .invalid, detail: error.text), at: span)
    }
  }

  private mutating func note(_ value: WaitingValue, at span: Range<Int>) {
    waiting.append((value, source.place(of: span.lowerBound)))
  }
}

extension Message: Error {}

extension Setting {
  /// A value as a file would have it, whatever the other settings are.
  package func canonicalText(of text: String) throws(Message) -> String { shape.text(try value(of: text)) }

  fileprivate func value(of text: String) throws(Message) -> Value {
    var layers = Layers()
    layers.readOption("\(path)=\(text)")
    if let problem = layers.firstProblem { throw problem }
    guard let value = layers.option(for: path) else {
      throw Message(severity: .error, code: .missingValue, text: "there is no value")
    }
    return value
  }
}
