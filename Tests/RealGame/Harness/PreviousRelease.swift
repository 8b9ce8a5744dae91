/// The only release from which a running mesh can be upgraded: 0.5.0.
enum PreviousRelease {
  static let commit: String = "23c3139a"
}
