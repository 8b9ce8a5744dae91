import WorldData

/// The lengths by which char-server and map-server split the char-link.
struct LinkProbe: Codable, Sendable {
  /// 0 for a frame that is handled but whose length could not be determined.
  private(set) var toCharServer: BuildProfile.Lengths = [:]
  private(set) var toMapServer: BuildProfile.Lengths = [:]
  /// Case labels whose value could not be determined.
  private(set) var unresolved: [String] = []
  private(set) var shapes: FrameShapes = FrameShapes()

  /// - Parameter headers: the preprocessed common headers, in whose scope lengths are evaluated.
  init(_ tree: SourceTree, headers: SourceTokens, compiler: Compiler) throws(ProbeFailure) {
    func read(_ path: String) throws(ProbeFailure) -> SourceTokens {
      guard let bytes = tree.bytes(path) else { throw ProbeFailure(reason: "\(path) is missing") }
      if let whole = try? compiler.preprocess(file: "\(tree.root)/\(path)") {
        return SourceTokens(whole) { $0.hasSuffix(path) || $0.hasSuffix(".inc") }
      }
      // A partial tree lacks libraries that the lengths do not depend on.
      let lines = bytes.split(separator: 0x0a).filter { !$0.lazy.filter { $0 > 0x20 }.starts(with: "#include".utf8) }
      return SourceTokens(try compiler.preprocess(source: LayoutProbe.includes(tree) + lines.flatMap { $0 + [0x0a] })) {
        $0.hasSuffix(".cpp")
      }
    }
    func required(_ frames: [LinkFrame], _ name: String) throws(ProbeFailure) -> [LinkFrame] {
      guard !frames.isEmpty else { throw ProbeFailure(reason: "\(name) was not found in the sources") }
      return frames
    }
    var queries = ConstantQueries(headers)
    func ask(_ frames: [LinkFrame]) -> [(name: String, id: ConstantQueries.Query, lengths: [ConstantQueries.Query])] {
      frames.map { ($0.id, queries.ask($0.id), $0.lengths.map { queries.ask($0) }) }
    }
    let (chrif, intifSource) = (try read("src/map/chrif.cpp"), try read("src/map/intif.cpp"))
    let (interSource, mapifSource) = (try read("src/char/inter.cpp"), try read("src/char/char_mapif.cpp"))
    var survey = FrameShapes.Survey()
    for source in [chrif, intifSource, interSource, mapifSource] { survey.read(source, &queries) }
    let inter = ask(
      try required(
        LinkFrame.table("inter_recv_packet_length", from: 0x3000, in: interSource),
        "inter_recv_packet_length"))
    let mapif = ask(
      try required(LinkFrame.branches(of: "chmapif_parse", in: mapifSource), "chmapif_parse"))
    let intif = ask(
      try required(
        LinkFrame.table("packet_len_table", from: 0x3800, in: intifSource), "intif's packet_len_table"))
    let chrifTable = ask(
      try required(LinkFrame.table("packet_len_table", from: 0x2af8, in: chrif), "chrif's packet_len_table"))
    let chrifCases = ask(try required(LinkFrame.branches(of: "chrif_parse", in: chrif), "chrif_parse"))
    let answers = try queries.answers(from: compiler)
    shapes = FrameShapes(survey, answers)

    let tables = [inter + mapif, intif + chrifCases, chrifTable].map { frames in
      var table: BuildProfile.Lengths = [:]
      for frame in frames {
        guard let id = answers[frame.id].flatMap(UInt16.init(exactly:)) else { continue }
        let lengths = Set(frame.lengths.map { answers[$0].flatMap(Int16.init(frameLength:)) ?? 0 })
        table[id] = lengths.contains(-1) ? -1 : lengths.count == 1 ? lengths.first : 0
      }
      return table
    }
    toCharServer = tables[0]
    // chrif's table also has entries for what the map-server sends, some of them wrong.
    toMapServer = tables[1].merging(tables[2].filter { tables[1][$0.key] != nil }) { $1 }
    unresolved = (mapif + chrifCases).filter { answers[$0.id] == nil }.map(\.name)
  }
}

/// A char-link frame as C++ expressions.
package struct LinkFrame {
  let id: String
  let lengths: [String]

  package static func table(_ name: String, from first: Int, in source: SourceTokens) -> [LinkFrame] {
    (source.array(name) ?? []).enumerated().map { LinkFrame(id: "\(first + $0)", lengths: [source.text($1)]) }
      .filter { $0.lengths != ["0"] }
  }

  /// The `case` labels and `cmd ==` branches of a dispatcher, with the bytes that each consumes.
  package static func branches(of dispatcher: String, in source: SourceTokens) -> [LinkFrame] {
    guard let body = source.function(dispatcher)?.body else { return [] }
    var frames: [LinkFrame] = []
    var caseBody = 0..<0
    for index in body where !caseBody.contains(index) {
      if source[index] == "case" {
        let label = source.expression(from: index + 1, until: [":"])
        var start = label.upperBound + 1
        while source[start] == "case" { start = source.expression(from: start, until: [":"]).upperBound + 1 }
        caseBody = source.expression(from: start, until: ["case", "default"])
        frames.append(LinkFrame(id: source.text(label), lengths: skips(in: caseBody, source)))
      } else if source[index] == "cmd", source[index + 1] == "==", source[index + 3] == ")" {
        let start = index + 4
        let branch =
          source[start] == "{" ? source.expression(from: start + 1, until: []) : source.expression(from: start)
        frames.append(LinkFrame(id: source[index + 2], lengths: skips(in: branch, source)))
      }
    }
    return frames
  }

  private static func skips(in range: Range<Int>, _ source: SourceTokens, followsCalls: Bool = true) -> [String] {
    range.filter { source[$0 + 1] == "(" }.flatMap { index -> [String] in
      guard source[index] == "RFIFOSKIP", let length = source.items(at: index + 1).last else {
        guard followsCalls, let callee = source.function(source[index]) else { return [] }
        return skips(in: callee.body, source, followsCalls: false)
      }
      func values(_ length: Range<Int>) -> [Range<Int>]? {
        guard length.count == 1 else { return [length] }
        return source.assignments(to: source[length.lowerBound], in: range).map { $0.isEmpty ? [length] : $0 }
      }
      // A handler that adds up its offset has waited for the whole frame: `RFIFOREST(fd) < length`.
      let awaited = range.filter { source[$0] == "<" && source[$0 - 2] == "rdata_pos" }
        .map { source.expression(from: $0 + 1, until: ["||", "&&", ";"]) }
      return (values(length) ?? awaited.flatMap { values($0) ?? [$0] }).map {
        source.wordOffset($0) == 2 ? "- 1" : source.text($0)
      }
    }
  }
}
