import RathenaProtocol

/// Frames that only the ends of a char-link must understand; for the others `Command` has the names.
extension Command {
  static let characterSelectAnswer: UInt16 = 0x2b03
  static let mailDeleted: UInt16 = 0x384b
  static let mailSent: UInt16 = 0x384d
  static let castles: UInt16 = 0x3840
}
