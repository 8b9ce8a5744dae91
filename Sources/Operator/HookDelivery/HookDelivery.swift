package import Control
import Glibc
import KeyStore
package import Monitoring
import SystemPackage

extension Hook {
  private static let seconds: Int = 10

  /// The file must be private, like a key file.
  package static func read(file: String) throws(Fault) -> [Hook] {
    guard let bytes = try PrivateFile.read(file, limit: fileSizeLimit, { [UInt8]($0) }) else {
      throw Fault(.cannotRead, ["file": file, "reason": "\(Errno.noSuchFileOrDirectory)"])
    }
    return try parse(bytes, file: file)
  }

  /// Makes one attempt. Returns nil on success, or else the cause, which never contains the URL.
  package func deliver(_ message: HookMessage) -> String? {
    let body = message.body(for: kind)
    guard kind == .program else { return post(body) }
    switch ChildProcess.run([target], input: body, keepsOutput: false, within: .seconds(Self.seconds)) {
    case .exited(0, _): return nil
    case .exited(let status, _): return "the program exited with \(status)"
    case .failed(let reason): return "the program \(reason)"
    }
  }

  /// curl brings TLS and proxy support. It reads the URL from its input, since any user can list arguments.
  private func post(_ body: [UInt8]) -> String? {
    let settings = [
      "url": target, "data-raw": String(decoding: body.dropLast(), as: UTF8.self),
      "header": "Content-Type: application/json", "user-agent": "athena-mesh/\(ProductVersion.text)",
      "proto": "=http,https", "max-time": "\(Self.seconds)", "output": "/dev/null", "write-out": "%{http_code}",
    ].map { "\($0.key) = \"\($0.value.replacing("\\", with: "\\\\").replacing("\"", with: "\\\""))\"\n" }
    let outcome = ChildProcess.run(
      ["curl", "--disable", "--silent", "--globoff", "--config", "-"], input: Array(settings.joined().utf8),
      keepsOutput: true, within: .seconds(Self.seconds + 2))
    switch outcome {
    case .exited(0, let status): return status.hasPrefix("2") ? nil : "the server answered with HTTP \(status)"
    case .exited(let status, _): return Self.curlErrors[status] ?? "curl exited with \(status)"
    case .failed(let reason): return "curl \(reason)"
    }
  }

  private static let curlErrors: [Int32: String] = [
    3: "the URL is malformed", 6: "the host name cannot be resolved", 7: "the server cannot be reached",
    28: "the server did not answer within \(seconds) s", 35: "the TLS handshake failed",
    60: "the server's certificate is not trusted",
  ]
}
