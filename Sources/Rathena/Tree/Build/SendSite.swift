/// A place where the map-server writes a packet id, paired with the length with which that buffer is sent.
package struct SendSite {
  static let functions: Set<String> = ["clif_send", "WFIFOSET", "socket_send"]

  enum Length {
    /// Fixed if one of these expressions is constant.
    case expressions([String])
    /// The length that is registered for this id or, if that is not constant, for the packet's own.
    case registered(id: Range<Int>)
    case variable
  }

  let function: String
  /// The expressions that the id may have.
  let ids: [Range<Int>]
  let length: Length
  /// A token in the scope of the length.
  let scope: Int
  /// A struct's length member, as an expression for its offset.
  let lengthOffset: String?

  package static func all(in source: SourceTokens) -> [SendSite] {
    // `@send` is a debug command that writes any packet.
    source.functions.filter { $0.name != "atcommand_send" }.flatMap { SendScanner(source, $0).sites }
  }
}

/// The writes and sends of one function.
private struct SendScanner {
  private struct Write {
    /// A variable, or `fifo`.
    let buffer: String
    /// `nil` for a raw buffer.
    let member: (object: String, name: String)?
    let value: Range<Int>
  }

  private struct Send {
    let buffer: String
    let length: Range<Int>?
    let place: Int
  }

  private static let fifo: String = "wdata"
  private static let idMembers: Set<String> = ["packettype", "packet_type", "packetid", "packet_id"]
  private static let lengthMembers: Set<String> = [
    "packetlength", "packetlen", "packetsize", "packet_len", "packet_length", "length",
  ]

  private let source: SourceTokens
  private let function: SourceTokens.Function
  private var idWrites: [Write] = []
  private var lengthWrites: [Write] = []
  private var sends: [Send] = []

  init(_ source: SourceTokens, _ function: SourceTokens.Function) {
    self.source = source
    self.function = function
    for index in function.body {
      let text = source[index]
      if text == "=" || text == "+=" {
        noteWrite(at: index)
      } else if text.utf8.count > 7, SendSite.functions.contains(text) {
        noteSend(at: index)
      }
    }
  }

  private func buffer(in range: Range<Int>) -> String? {
    if range.contains(where: { ["char_fd", "inter_fd", "rdata"].contains(source[$0]) }) { return nil }
    if range.contains(where: { source[$0] == SendScanner.fifo }) { return SendScanner.fifo }
    return range.last { source[$0].first?.isLetter == true }.map { source[$0] }
  }

  private mutating func noteWrite(at index: Int) {
    if source[index - 1] == ")", let open = source.tokens[index - 1].partner {
      guard let offset = source.wordOffset(open..<index), offset <= 2, let buffer = buffer(in: open..<index) else {
        return
      }
      let write = Write(buffer: buffer, member: nil, value: source.expression(from: index + 1))
      if offset == 0 { idWrites.append(write) } else if offset == 2 { lengthWrites.append(write) }
    } else if source[index - 2] == "." || source[index - 2] == "->" {
      let (variable, name) = (source[index - 3], source[index - 1])
      guard variable.first?.isLetter == true else { return }
      let write = Write(
        buffer: variable, member: (source[index - 2] == "." ? variable : "*" + variable, name),
        value: source.expression(from: index + 1))
      if SendScanner.idMembers.contains(name.lowercased()) || source[index + 1].hasPrefix("HEADER_") {
        idWrites.append(write)
      } else if SendScanner.lengthMembers.contains(name.lowercased()) {
        lengthWrites.append(write)
      }
    }
  }

  private mutating func noteSend(at index: Int) {
    let arguments = source.items(at: source.expression(from: index, until: ["(", ";"]).upperBound)
    guard arguments.count >= 2, let first = buffer(in: arguments[0]) else { return }
    switch source[index] {
    case "clif_send": sends.append(Send(buffer: first, length: arguments[1], place: index))
    case "WFIFOSET": sends.append(Send(buffer: SendScanner.fifo, length: arguments[1], place: index))
    default: sends.append(Send(buffer: buffer(in: arguments[1]) ?? "", length: nil, place: index))
    }
  }

  var sites: [SendSite] {
    guard !idWrites.isEmpty else {
      // A function that sends its own struct without a recognised id is reported; one that forwards a buffer is not.
      return sends.filter { $0.length.map { source[$0.lowerBound] == "sizeof" } ?? true }.map {
        SendSite(function: function.name, ids: [], length: .expressions([]), scope: $0.place, lengthOffset: nil)
      }
    }
    return idWrites.compactMap(site)
  }

  private func site(_ write: Write) -> SendSite? {
    // Some functions of chrif and intif call the char-link's socket `fd`.
    let isLinkFunction = function.name.hasPrefix("chrif_") || function.name.hasPrefix("intif_")
    if isLinkFunction, Int(cLiteral: source.text(write.value)) ?? .max >= 0x2af8, write.buffer == SendScanner.fifo {
      return nil
    }
    let later = sends.filter { $0.place > write.value.lowerBound }
    // A buffer may point into the socket's, or be copied there.
    let send = later.first { $0.buffer == write.buffer } ?? later.first { $0.buffer == SendScanner.fifo }
    guard send != nil || write.member != nil else { return nil }
    let written = lengthWrites.filter { $0.buffer == write.buffer }
    let size = write.member.map { ["sizeof(\($0.object))"] } ?? []
    return SendSite(
      function: function.name, ids: alternatives(write.value),
      length: send?.length.map { length($0, written: written) } ?? .expressions(size),
      scope: send?.length?.lowerBound ?? write.value.lowerBound,
      lengthOffset: written.first?.member.map { "__builtin_offsetof(__typeof__(\($0.object)), \($0.name))" })
  }

  private func length(_ sent: Range<Int>, written: [Write]) -> SendSite.Length {
    let sent = source.uncast(sent)
    if source.wordOffset(sent) == 2
      || written.contains(where: { $0.member == nil && source.text(source.uncast($0.value)) == source.text(sent) })
    {
      return .variable
    }
    let values = alternatives(sent)
    guard values.count == 1, let value = values.first else { return .expressions([source.text(sent)]) }
    if source[value.lowerBound] == "packet_db", source[value.upperBound - 1] == "len",
      let id = source.items(at: value.lowerBound + 1).first
    {
      return .registered(id: id)
    }
    return .expressions([source.text(sent), source.text(value)])
  }

  /// Follows local variables and the branches of `?:`.
  private func alternatives(_ range: Range<Int>, depth: Int = 0) -> [Range<Int>] {
    let range = source.unwrapped(range)
    guard depth < 3 else { return [range] }
    let question = source.expression(from: range.lowerBound, until: ["?", ",", ";"]).upperBound
    var values: [Range<Int>] = []
    if question < range.upperBound {
      let first = source.expression(from: question + 1, until: [":", ";"])
      if first.upperBound < range.upperBound { values = [first, (first.upperBound + 1)..<range.upperBound] }
    } else if range.count == 1 {
      values =
        source.assignments(to: source[range.lowerBound], in: function.body.prefix { $0 < range.lowerBound }) ?? []
    }
    return values.isEmpty ? [range] : values.prefix(16).flatMap { alternatives($0, depth: depth + 1) }
  }
}
