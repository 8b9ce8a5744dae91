import WorldData

/// What a map-server's sources say about the client connection.
struct ClientProbe: Codable, Sendable {
  struct Handler: Codable, Sendable {
    let name: String
    let offsets: [Int]
  }

  /// The table by which the map-server splits what clients send.
  private(set) var registered: BuildProfile.Lengths = [:]
  private(set) var handlers: [UInt16: Handler] = [:]
  /// Every length with which an id is sent; empty if none could be determined.
  private(set) var sent: [UInt16: Set<Int16>] = [:]
  /// Functions that send a packet whose id could not be determined.
  private(set) var unresolvedSenders: Set<String> = []
  private(set) var isObfuscated: Bool = false
  /// Pandas takes other keys from `packet_keys` in the map-server's configuration.
  private(set) var takesConfiguredKeys: Bool = false

  static let mainUnit: String = "src/map/clif.cpp"

  private typealias Query = ConstantQueries.Query

  init(_ tree: SourceTree, senders: [String], compiler: Compiler) throws(ProbeFailure) {
    for unit in [ClientProbe.mainUnit] + senders.filter({ $0 != ClientProbe.mainUnit }) {
      let source = SourceTokens(try compiler.preprocess(file: "\(tree.root)/\(unit)")) { file in
        let folders = file.split(separator: "/").dropLast()
        return folders.last { ["map", "custom", "common", "src", "include", "3rdparty"].contains($0) }
          .map { $0 == "map" || $0 == "custom" } ?? false
      }
      try measure(source, compiler)
      guard !registered.isEmpty else {
        throw ProbeFailure(reason: "\(unit) registers no packets with packetdb_addpacket")
      }
    }
  }

  private mutating func measure(_ source: SourceTokens, _ compiler: Compiler) throws(ProbeFailure) {
    var queries = ConstantQueries(source)
    var registrations: [(handler: String, numbers: [Query])] = []
    for function in source.functions {
      for index in function.body where source[index] == "packetdb_addpacket" {
        var arguments = source.items(at: index + 1)
        guard arguments.count >= 3 else { continue }
        let handler = source.text(arguments.remove(at: 2))
        registrations.append((handler, arguments.map { queries.ask($0) }))
      }
    }
    // The keys are also declared when they only serve a warning; the per-session key exists only with obfuscation.
    let usesKeys = source.function("clif_parse")?.body.contains { source[$0] == "cryptKey" } ?? false
    let keys = (usesKeys ? source.array("clif_cryptKey") ?? [] : []).map { queries.ask(source.text($0)) }
    if usesKeys, source.tokens.contains(where: { $0.text == "clif_cryptKey_custom" }) { takesConfiguredKeys = true }
    let sites = SendSite.all(in: source).map { AskedSite($0, &queries) }
    let answers = try queries.answers(from: compiler)

    if keys.contains(where: { answers[$0] != 0 }) { isObfuscated = true }
    for (handler, numbers) in registrations {
      guard let id = ClientProbe.id(answers[numbers[0]]) else { continue }
      registered[id] = answers[numbers[1]].flatMap(Int16.init(frameLength:))
      let offsets = numbers.dropFirst(2).compactMap { answers[$0] }
      handlers[id] = ["nullptr", "__null", "0"].contains(handler) ? nil : Handler(name: handler, offsets: offsets)
    }
    for asked in sites {
      let ids = asked.ids.compactMap { answers[$0] }
      if ids.isEmpty { unresolvedSenders.insert(asked.site.function) }
      for id in ids.compactMap(ClientProbe.id) {
        sent[id, default: []].formUnion([length(of: id, asked, answers)].compactMap(\.self))
      }
    }
  }

  private struct AskedSite {
    let site: SendSite
    let ids: [Query]
    let lengths: [Query]
    let lengthOffset: Query?

    init(_ site: SendSite, _ queries: inout ConstantQueries) {
      self.site = site
      ids = site.ids.map { queries.ask($0) }
      lengthOffset = site.lengthOffset.map { queries.ask($0, near: site.scope) }
      switch site.length {
      case .expressions(let texts): lengths = texts.map { queries.ask($0, near: site.scope) }
      case .registered(let id): lengths = [queries.ask(id)]
      case .variable: lengths = []
      }
    }
  }

  private func length(of id: UInt16, _ asked: AskedSite, _ answers: ConstantQueries.Answers) -> Int16? {
    if asked.lengthOffset.flatMap({ answers[$0] }) == 2 { return -1 }
    let value = asked.lengths.compactMap { answers[$0] }.first
    switch asked.site.length {
    case .expressions: return value.flatMap(Int16.init(frameLength:))
    case .registered: return registered[ClientProbe.id(value) ?? id]
    case .variable: return -1
    }
  }

  /// Headers are declared as int16. 0 and 0x7fff are placeholders for packets that a client date lacks.
  private static func id(_ value: Int?) -> UInt16? {
    guard let value, (-0x8000...0xffff).contains(value), ![0, -1, 0x7fff].contains(value) else { return nil }
    return UInt16(truncatingIfNeeded: value)
  }
}

extension Int16 {
  /// -1, or a length that includes the id.
  init?(frameLength: Int) {
    guard frameLength == -1 || frameLength >= 2 else { return nil }
    self.init(exactly: frameLength)
  }
}
