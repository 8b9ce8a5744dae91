import Hashing
import Wire

/// Who may read the dashboard.
package enum AccessPolicy: Sendable {
  /// For a listener on loopback. A web page can point its own domain at 127.0.0.1 (DNS rebinding), but the browser
  /// then sends that domain as the Host header.
  case loopback
  case token(String)

  package func allows(host: String?, authorization: String?) -> Bool {
    switch self {
    case .loopback: return host.map(Self.isLoopback) ?? false
    case .token(let token):
      let words = (authorization ?? "").split(separator: " ")
      // Comparing digests reveals nothing about the token through timing.
      return words.count == 2 && words[0].lowercased() == "bearer" && Self.digest(words[1]) == Self.digest(token[...])
    }
  }

  /// Any port is accepted, since an SSH tunnel may use another one.
  private static func isLoopback(_ header: String) -> Bool {
    var name = header.lowercased()
    if let colon = name.lastIndex(of: ":"), UInt16(name[colon...].dropFirst()) != nil { name = String(name[..<colon]) }
    return name == "localhost" || Endpoint(name + ":1")?.reach == .loopback
  }

  private static func digest(_ text: Substring) -> Digest { Array(text.utf8).withUnsafeBytes { Digest(of: $0) } }
}
