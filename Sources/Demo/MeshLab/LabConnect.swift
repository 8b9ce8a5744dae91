import Glibc

/// A running `mesh-connect`, at which players log in.
package final class LabConnect {
  /// `HOST:PORT`.
  package let address: String
  package let process: LabProcess
  package let cacheFolder: String

  /// Expects the program beside the lab's other programs.
  ///
  /// - Parameter server: `HOST:PORT` of the login-server.
  package init(_ name: String, server: String, port: UInt16, in namespace: LabNamespace? = nil, _ lab: Lab)
    throws(LabError)
  {
    let (program, folder) = (lab.options.binaries + "/mesh-connect", "\(lab.folder)/\(name)")
    guard access(program, X_OK) == 0 else { throw LabError("\(program) is missing: build it with make -C client") }
    mkdir(folder, 0o700)
    address = "127.0.0.1:\(port)"
    cacheFolder = folder + "/cache"
    let settings = try lab.control(["connect-config", "--server", server, "--dir", lab.operatorFolder]).output
    try LabFiles.write(settings, to: folder + "/mesh-connect.conf")
    let command = [program, "--config", folder + "/mesh-connect.conf", "--listen", address, "--cache-dir", cacheFolder]
    process = try LabProcess(
      name: name, executable: "/usr/bin/env", arguments: (namespace?.prefix ?? []) + command, logPath: folder + ".log")
    guard LabClock.wait(upTo: 10, for: { [process, address] in process.logTail(lines: 20).contains(address) }) else {
      throw LabError("mesh-connect does not listen: \(process.logTail(lines: 5))")
    }
  }
}
