import Configuration
package import Control

/// A receiver of notifications. Its description leaves out the target, because a webhook's URL is a secret.
package struct Hook: Hashable, Sendable, CustomStringConvertible {
  package enum Kind: String, CaseIterable, Sendable { case discord, webhook, program }

  package static let limit: Int = 8
  package static let fileSizeLimit: Int = 64 << 10

  package let kind: Kind
  /// A URL, or the absolute path of a program.
  package let target: String
  package let line: Int

  package var description: String { "the \(kind.rawValue) hook on line \(line)" }

  /// Reads a hooks file: one `kind: target` on each line.
  package static func parse(_ bytes: [UInt8], file: String) throws(Fault) -> [Hook] {
    guard let text = SavedText.normalized(bytes) else {
      throw Fault(.hooksInvalid, ["reason": SavedText.damage], at: file)
    }
    let lines = TypedLine.all(in: text)
    guard lines.allSatisfy({ !$0.bytes.contains(0) && ($0.isBlank || !$0.text.contains("\u{fffd}")) }) else {
      throw Fault(.hooksInvalid, ["reason": "it is not UTF-8 text; save it as UTF-8"], at: file)
    }
    var hooks: [Hook] = []
    for line in lines where !line.isBlank {
      do throws(Mistake) {
        guard hooks.count < limit else { throw Mistake(reason: "there are more than \(limit) hooks") }
        hooks.append(try Hook(line))
      } catch {
        throw Fault(.hooksInvalid, ["reason": error.reason], at: "\(file):\(line.number)")
      }
    }
    guard !hooks.isEmpty else { throw Fault(.hooksInvalid, ["reason": "it names no hook"], at: file) }
    return hooks
  }

  private struct Mistake: Error {
    let reason: String
  }

  private init(_ line: TypedLine) throws(Mistake) {
    guard let entry = line.entry, let kind = Kind(rawValue: entry.key) else {
      throw Mistake(reason: "the line does not start with `discord:`, `webhook:` or `program:`")
    }
    let target = entry.value
    if kind == .program {
      guard target.hasPrefix("/") else { throw Mistake(reason: "a program needs an absolute path") }
    } else {
      let scheme = ["https://", "http://"].first { target.lowercased().hasPrefix($0) }
      guard let scheme, target.count > scheme.count else {
        throw Mistake(reason: "a URL starts with https:// or http://")
      }
      guard target.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
        throw Mistake(reason: "the URL contains a space or a non-ASCII character")
      }
    }
    self.kind = kind
    self.target = target
    self.line = line.number
  }
}

/// `mesh-ctl dashboard test-hooks`.
package struct HookTestReply: Reply, Hashable {
  package static let schemaName: String = "mesh.hook-test/1"
  package var schema: String = HookTestReply.schemaName
  package var hooks: [Outcome]

  package struct Outcome: Codable, Hashable, Sendable {
    package var line: Int
    package var kind: String
    /// Nil if the notification was delivered.
    package var problem: String?
  }

  package init(_ outcomes: [(hook: Hook, problem: String?)]) {
    hooks = outcomes.map { Outcome(line: $0.hook.line, kind: $0.hook.kind.rawValue, problem: $0.problem) }
  }

  package var delivered: Int { hooks.count { $0.problem == nil } }
  package var text: String { hooks.map { "line \($0.line), \($0.kind): \($0.problem ?? "delivered")\n" }.joined() }
  package var plain: String { hooks.map { "\($0.line)\t\($0.kind)\t\($0.problem ?? "delivered")\n" }.joined() }
}
