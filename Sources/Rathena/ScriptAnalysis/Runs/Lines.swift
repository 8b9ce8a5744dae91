import WorldData

/// The lines of a body that have the same statement. They are compared by identity, whatever their number.
final class Lines: Hashable, Sendable {
  private let file: String
  /// Ascending, and at least one.
  private let numbers: [Int]

  init(file: String, numbers: [Int]) { (self.file, self.numbers) = (file, numbers) }

  convenience init(_ place: Place) { self.init(file: place.file, numbers: [place.line]) }

  var first: Place { Place(file: file, line: numbers[0]) }
  var places: [Place] { numbers.map { Place(file: file, line: $0) } }

  static func == (left: Lines, right: Lines) -> Bool { left === right }

  func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
