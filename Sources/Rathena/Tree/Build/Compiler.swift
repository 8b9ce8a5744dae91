import Configuration
import Control
import Glibc
import KeyStore
import ProcessLaunch

/// Why a part of a build could not be measured.
struct ProbeFailure: Error {
  let reason: String
}

/// Runs a tree's compiler without a shell, in a temporary folder. Nothing is linked or executed.
final class Compiler {
  /// Stock clif.cpp has 4.4 MB after preprocessing.
  private static let outputLimit: Int = 64 << 20

  private let command: CompileCommand
  private let folder: String
  private let timeLimit: Duration
  private let start: ContinuousClock.Instant = .now
  private let isCancelled: () -> Bool
  private var diagnosticOptions: [String] = []
  /// Of `startCheck`.
  private var checking: pid_t?

  /// - Parameter timeLimit: for all runs together.
  init(_ command: CompileCommand, timeLimit: Duration, isCancelled: @escaping () -> Bool) throws(ProbeFailure) {
    let parent = Environment.temporaryFolder
    do { folder = try Paths.makeUniqueFolder(parent + "/mesh-probe-") } catch {
      throw ProbeFailure(reason: "cannot create a folder in \(parent): \(error)")
    }
    self.command = command
    self.timeLimit = timeLimit
    self.isCancelled = isCancelled
    // GCC collects garbage late by default, which raises its peak memory.
    diagnosticOptions =
      try preprocess(source: Array("__clang__\n".utf8)).contains(text: "__clang__")
      ? ["-fno-diagnostics-show-caret", "--param=ggc-min-expand=40", "--param=ggc-min-heapsize=131072"]
      : ["-fno-caret-diagnostics", "-ferror-limit=0"]
  }

  deinit {
    if let checking { Compiler.end(checking) }
    for name in ["input.cpp", "input.ii", "output", "errors"] { unlink("\(folder)/\(name)") }
    rmdir(folder)
  }

  func preprocess(file: String) throws(ProbeFailure) -> [UInt8] {
    guard try run(["-E", file]) == 0 else {
      let lines = try diagnostics()
      throw ProbeFailure(reason: lines.first { $0.contains("error") } ?? lines.first ?? "\(command.compiler) failed")
    }
    return try read("output")
  }

  func preprocess(source: [UInt8]) throws(ProbeFailure) -> [UInt8] {
    try preprocess(file: write(source, to: "input.cpp"))
  }

  /// The diagnostics for preprocessed source.
  func check(_ source: [UInt8]) throws(ProbeFailure) -> [String] {
    _ = try run(diagnosticOptions + ["-fsyntax-only", write(source, to: "input.ii")])
    return try diagnostics()
  }

  /// Starts a syntax check of a source file, which `finishCheck` waits for.
  func startCheck(of file: String, searchingFirst includes: String) throws(ProbeFailure) {
    let options: [String] = command.options + diagnosticOptions.filter { $0.hasPrefix("-f") }
    checking = try spawn([command.compiler, "-w", "-I", includes] + options + ["-fsyntax-only", file])
  }

  /// The errors with their notes; empty only if the compiler has succeeded.
  func finishCheck() throws(ProbeFailure) -> [String] {
    guard let child = checking else { preconditionFailure("a check was started") }
    checking = nil
    guard try wait(for: child) != 0 else { return [] }
    let errors = try diagnostics().filter { line in
      ["error: ", "note: ", " required from "].contains { (mark: String) in line.contains(mark) }
    }
    return errors.isEmpty ? ["\(command.compiler) has failed without an error message"] : errors
  }

  private func diagnostics() throws(ProbeFailure) -> [String] {
    try read("errors").split(separator: 0x0a).map { String(decoding: $0, as: UTF8.self) }
  }

  private func write(_ bytes: [UInt8], to name: String) throws(ProbeFailure) -> String {
    let path = "\(folder)/\(name)"
    return try bytes.withUnsafeBytes { bytes in
      Result { () throws(Fault) in try PrivateFile.write(path, bytes, replacing: .always, isDurable: false) }
    }.map { path }.mapError { ProbeFailure(reason: $0.sentence) }.get()
  }

  private func read(_ name: String) throws(ProbeFailure) -> [UInt8] {
    guard case .found(_, let bytes) = SystemFiles().read("\(folder)/\(name)", limit: Compiler.outputLimit) else {
      throw ProbeFailure(reason: "cannot read the compiler's \(name)")
    }
    return bytes
  }

  private var exceededLimit: ProbeFailure? {
    if isCancelled() { return ProbeFailure(reason: "cancelled") }
    if start.duration(to: .now) > timeLimit {
      return ProbeFailure(reason: "\(command.compiler) took longer than \(timeLimit)")
    }
    var status = stat()
    for name in ["output", "errors"]
    where stat("\(folder)/\(name)", &status) == 0 && status.st_size > Compiler.outputLimit {
      return ProbeFailure(reason: "\(command.compiler) wrote more than \(Compiler.outputLimit >> 20) MiB")
    }
    return nil
  }

  /// Returns the wait status.
  private func run(_ arguments: [String]) throws(ProbeFailure) -> Int32 {
    try wait(for: spawn([command.compiler, "-w"] + command.options + arguments))
  }

  private static func end(_ child: pid_t) {
    kill(-child, SIGKILL)
    while waitpid(child, nil, 0) < 0, errno == EINTR {}
  }

  private func wait(for child: pid_t) throws(ProbeFailure) -> Int32 {
    var status: Int32 = 0
    while waitpid(child, &status, WNOHANG) == 0 {
      if let failure = exceededLimit {
        Compiler.end(child)
        throw failure
      }
      usleep(5_000)
    }
    if let failure = exceededLimit { throw failure }
    return status
  }

  private func spawn(_ words: [String]) throws(ProbeFailure) -> pid_t {
    var launch = Launch(words)
    launch.output = .file(folder + "/output", appends: false)
    launch.errors = .file(folder + "/errors", appends: false)
    // So that a limit also ends the driver's children.
    launch.group = .own
    let inherited = ["PATH=", "HOME=", "LD_LIBRARY_PATH=", "CPATH=", "CPLUS_INCLUDE_PATH="]
    launch.environment = launch.environment.filter { inherited.contains(where: $0.hasPrefix) } + ["LC_ALL=C"]
    do throws(Launch.Failure) {
      return try launch.start()
    } catch {
      throw ProbeFailure(reason: "cannot run \(words[0]): \(error.reason)")
    }
  }
}
