import MeshLab

/// Drains as an operator orders them at home, which is the steward.
extension Lab {
  /// With `waits`, returns once the host may be stopped.
  func drain(_ host: Member, waits: Bool) throws {
    let wait = waits ? ["--for", "\(Int(ParityMesh.loadingLimit))s"] : ["--detach"]
    try control(["drain", host.name, "--yes", "--no-input", "--socket", members[0].socket] + wait)
  }

  func undrain(_ host: Member) throws { try control(["undrain", host.name, "--socket", members[0].socket]) }
}
