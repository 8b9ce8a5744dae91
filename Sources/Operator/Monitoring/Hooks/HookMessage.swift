import Control

/// The notices that one call of a hook carries.
package struct HookMessage: Encodable, Sendable {
  /// Discord refuses longer messages.
  package static let discordLimit: Int = 2_000

  let schema: String = "mesh.notification/1"
  let network: String?
  let notices: [Notice]

  package init(network: String?, notices: [Notice]) {
    self.network = network
    self.notices = notices
  }

  package func body(for kind: Hook.Kind) -> [UInt8] {
    kind == .discord ? JSONLine.encode(DiscordMessage(content: discordText)) : JSONLine.encode(self)
  }

  private struct DiscordMessage: Encodable {
    let content: String
    /// Nothing in a name may ping anyone.
    let allowedMentions: [String: [String]] = ["parse": []]
    /// SUPPRESS_EMBEDS: no previews of links.
    let flags: Int = 4
  }

  private var discordText: String {
    var text = "**\(Self.escaped(network ?? "athena-mesh", limit: 64))**"
    for (index, notice) in notices.enumerated() {
      let line = "\n" + Self.discordLine(notice)
      // The rest of the limit is kept for the last line.
      guard text.utf16.count + line.utf16.count <= Self.discordLimit - 32 else {
        return text + "\n… and \(notices.count - index) more"
      }
      text += line
    }
    return text
  }

  private static func discordLine(_ notice: Notice) -> String {
    let label =
      switch notice.event {
      case .raised: notice.health == .unhealthy ? "Unhealthy" : "Warning"
      case .resolved: "Resolved"
      case .failover: "Failover"
      case .test: "Test"
      }
    let command = notice.command.map { " Next: `\($0.printable(limit: 100).replacing("`", with: "'"))`" } ?? ""
    return "**\(label):** \(escaped(notice.text, limit: 350)).\(command)"
  }

  /// Markdown in names stays text.
  private static func escaped(_ text: String, limit: Int) -> String {
    var result = ""
    for scalar in text.printable(limit: limit).unicodeScalars {
      if "\\*_~`|<>[]@#".unicodeScalars.contains(scalar) { result += "\\" }
      result.unicodeScalars.append(scalar)
    }
    return result
  }
}
