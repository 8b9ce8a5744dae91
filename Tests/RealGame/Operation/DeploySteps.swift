import MeshLab

/// Times the steps of a deploy by the lines that announce them.
final class DeploySteps {
  private var steps: [(name: String, start: Double)] = [("starting", LabClock.now)]

  /// - Parameter errors: all that the command has written to its standard error so far.
  func watch(_ errors: String) {
    let lines: [Substring] = errors.split(separator: "\n").filter { $0.hasSuffix(" ...") }
    let seen: Int = steps.count - 1
    for line in lines.dropFirst(seen) { steps.append((String(line.dropLast(4)), LabClock.now)) }
  }

  /// The last step ends now.
  func figures() -> [Figure] {
    var ends: [Double] = steps.dropFirst().map { $0.start }
    ends.append(LabClock.now)
    return zip(steps, ends).map { step, end in Figure(what: "  " + step.name, measured: end - step.start, unit: "s") }
  }
}
