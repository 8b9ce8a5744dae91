import Glibc
import MeshLab

/// Runs programs to their end. Any thread may use it.
enum Command {
  struct Output {
    let status: Int32
    let output: String
    let errors: String
  }

  /// - Parameters:
  ///   - folder: holds the output while the program runs.
  ///   - pause: called while the program runs.
  ///   - watch: gets the standard error so far, after each pause.
  static func run(
    _ words: [String], folder: String, within seconds: Double = 300,
    pause: () throws -> Void = { LabClock.pause(0.003) }, watch: ((String) -> Void)? = nil
  ) throws -> Output {
    // Suites share a folder, and have the same process ids.
    let path = "\(folder)/command-\(UInt64.random(in: 0 ... .max))"
    defer { for suffix in [".out", ".err"] { unlink(path + suffix) } }
    let process = try LabProcess(
      name: words[0], executable: "/usr/bin/env", arguments: words, logPath: path + ".out", errorPath: path + ".err")
    let end = LabClock.now + seconds
    while process.isRunning, LabClock.now < end {
      try pause()
      watch?(Files.text(path + ".err"))
    }
    let (output, errors) = (Files.text(path + ".out"), Files.text(path + ".err"))
    switch process.ending {
    case .exited(let code): return Output(status: code, output: output, errors: errors)
    case .signalled(let signal): return Output(status: 128 + signal, output: output, errors: errors)
    case nil: throw LabError("`\(title(words))` did not end within \(Int(seconds)) s: \(errors.suffix(600))")
    }
  }

  /// Returns the standard output, or throws if the program fails.
  @discardableResult
  static func demand(_ words: [String], folder: String) throws -> String {
    try run(words, folder: folder).demand(title(words))
  }

  private static func title(_ words: [String]) -> String { String(words.joined(separator: " ").prefix(200)) }
}

extension Command.Output {
  func demand(_ title: String) throws -> String {
    guard status == 0 else { throw LabError("`\(title)` ended with \(status): \((output + errors).suffix(1_500))") }
    return output
  }
}
