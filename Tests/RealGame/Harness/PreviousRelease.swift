/// The only release from which a running mesh can be upgraded: 0.4.0.
enum PreviousRelease {
  static let commit: String = "8f9959b1"
}
