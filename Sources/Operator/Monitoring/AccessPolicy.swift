import Hashing

/// Who may read the dashboard. Loopback is no exception, because a website on the same machine is a local client too.
package struct AccessPolicy: Sendable {
  private let token: Digest

  package init(token: String) { self.token = Self.digest(token[...]) }

  package func allows(authorization: String?) -> Bool {
    let words = (authorization ?? "").split(separator: " ")
    // Comparing digests reveals nothing about the token through timing.
    return words.count == 2 && words[0].lowercased() == "bearer" && Self.digest(words[1]) == token
  }

  private static func digest(_ text: Substring) -> Digest { Array(text.utf8).withUnsafeBytes { Digest(of: $0) } }
}
