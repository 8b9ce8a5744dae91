import FoundationEssentials

/// This process's variables, as they are now.
package enum Environment {
  package static var variables: [String: String] { ProcessInfo.processInfo.environment }

  package static var temporaryFolder: String { variables["TMPDIR"] ?? "/tmp" }
}
