import RathenaProtocol

/// Frames that only the ends of a char-link must understand; for the others `Command` has the names.
extension Command {
  static let characterSelectAnswer: UInt16 = 0x2b03
  static let mail: UInt16 = 0x3848
  static let castles: UInt16 = 0x3840
}
