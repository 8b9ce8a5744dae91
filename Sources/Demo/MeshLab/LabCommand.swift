import Glibc

/// A command that is run to its end with its output kept.
package enum LabCommand {
  /// Longer than any command of the lab may take (an admission derives a key from a passphrase, about 1 s).
  static let timeLimit = 180.0

  /// Runs a program of the machine, by its name, and demands success.
  package static func demand(_ words: [String], folder: String) throws(LabError) {
    let result = try run("/usr/bin/env", words, folder: folder)
    guard result.status == 0 else {
      throw LabError("\(words.joined(separator: " ")) ended with \(result.status): \(result.errors)")
    }
  }

  package static func run(_ executable: String, _ arguments: [String], folder: String) throws(LabError) -> Lab.Output {
    let output = folder + "/command.out"
    let errors = folder + "/command.err"
    unlink(output)
    unlink(errors)
    let process = try LabProcess(
      name: executable, executable: executable, arguments: arguments, logPath: output, errorPath: errors)
    guard let ending = process.waitForEnding(within: timeLimit) else {
      process.kill()
      throw LabError("\(executable) \(arguments.first ?? "") did not end within \(Int(timeLimit)) s")
    }
    let status: Int32 =
      switch ending {
      case .exited(let code): code
      case .signalled(let signal): 128 + signal
      }
    return Lab.Output(status: status, output: LabFiles.text(output), errors: LabFiles.text(errors))
  }
}
