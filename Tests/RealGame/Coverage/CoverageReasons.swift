enum CoverageReasons {
  static let frames: [String: String] = [:]
  static let actions: [String: String] = [:]
}
