/// Where one build has the fields of a struct.
///
/// A member follows its predecessor at its natural alignment and has upstream's size, unless the profile has
/// `struct.member` (an offset) or `struct.member.size`. `struct.member.absent` counts the members from this one on
/// that the build lacks.
package final class RecordLayout: Sendable {
  package enum Content: Sendable {
    case number(NumberType)
    case text, mapName, opaque
    case record(RecordLayout)
  }

  package struct Field: Sendable {
    package let name: String
    package let content: Content
    package var offset: Int = 0
    /// Of one element.
    package var size: Int
    /// Nil unless the field is an array.
    package var count: Int?

    package var end: Int { offset + size * (count ?? 1) }
    package var offsets: StrideTo<Int> { stride(from: offset, to: end, by: max(1, size)) }
  }

  /// A number with a range, in a form without references, because each item of each save has several.
  struct Bound {
    let offset: Int
    let size: Int
    let range: ClosedRange<Int64>
    let role: NumberType.Role
  }

  package let name: String
  package let fields: [Field]
  package let size: Int
  /// The profile has the struct's size.
  let isMeasured: Bool
  /// False if the profile lacks the members, and shows that the struct is not upstream's.
  let isCertain: Bool
  package let key: (offset: Int, size: Int)?
  package let isUnique: Bool
  let bounds: [Bound]
  /// The texts, map names and structs that have something to check.
  let parts: [Field]
  /// The entries of the profile without which this layout would be another one.
  let deviations: [String: Int]
  private let alignment: Int

  init(_ type: RecordType, _ measured: [String: Int]) {
    var (fields, deviations) = ([Field](), [String: Int]())
    var (end, alignment, absent) = (0, 1, 0)
    func value(_ key: String, expected: Int) -> Int {
      guard let found = measured[key], found != expected else { return expected }
      deviations[key] = found
      return found
    }
    for group in type.fields {
      for name in group.names {
        let key = "\(type.name).\(name)"
        var field = Field(name, group.type, size: nil, measured)
        if case .opaque = group.type {
          field.offset = end
        } else {
          absent = absent > 1 ? absent - 1 : value(key + ".absent", expected: 0)
          guard absent == 0, case let size = value(key + ".size", expected: field.end), size > 0 else { continue }
          if size != field.end { field = Field(name, group.type, size: size, measured) }
          let step = type.isPacked ? 1 : RecordLayout.alignment(of: field)
          field.offset = value(key, expected: (end + step - 1) / step * step)
          alignment = max(alignment, step)
        }
        if case .record(let inner) = field.content { deviations.merge(inner.deviations) { $1 } }
        fields.append(field)
        end = field.end
      }
    }
    let size = max(1, value(type.name, expected: (end + alignment - 1) / alignment * alignment))
    fields.removeAll { $0.end > size }
    (name, self.fields, self.size, self.alignment, self.deviations) = (type.name, fields, size, alignment, deviations)
    isMeasured = measured[type.name] != nil
    isCertain = deviations.isEmpty || measured[FieldProfile.marker] != nil
    key = fields.first { $0.name == type.key && $0.isNumber }.map { ($0.offset, $0.size) }
    isUnique = type.isUnique
    bounds = fields.flatMap(\.bounds)
    parts = fields.filter {
      switch $0.content {
      case .text, .mapName: true
      case .record(let inner): inner.isUnique || !inner.bounds.isEmpty || !inner.parts.isEmpty
      case .number, .opaque: false
      }
    }
  }

  package subscript(name: String) -> Field? { fields.first { $0.name == name } }

  private static func alignment(of field: Field) -> Int {
    if case .record(let inner) = field.content { inner.alignment } else { field.isNumber ? field.size : 1 }
  }
}

extension RecordLayout.Field {
  /// - Parameter size: of the whole member, if it is not upstream's.
  fileprivate init(_ name: String, _ type: FieldType, size: Int?, _ measured: [String: Int]) {
    switch type {
    case .text(let usual): self.init(name: name, content: .text, size: size ?? usual)
    case .opaque(let usual): self.init(name: name, content: .opaque, size: usual)
    case .mapName: self.init(name: name, content: .mapName, size: size ?? LinkMapName.size)
    case .record(let type):
      let layout = RecordLayout(type, measured)
      self.init(name: name, content: .record(layout), size: layout.size)
    case .array(let element, let usual):
      self.init(name, element, size: nil, measured)
      count = (size ?? usual * self.size) / self.size
    case .number(let usual):
      let size = size ?? usual.size
      let isInteger = [1, 2, 4, 8].contains(size)
      self.init(name: name, content: isInteger ? .number(usual.resolved(size: size, measured)) : .opaque, size: size)
    }
  }

  fileprivate var isNumber: Bool { if case .number = content { true } else { false } }

  fileprivate var bounds: [RecordLayout.Bound] {
    guard case .number(let number) = content, let range = number.range else { return [] }
    return offsets.map { RecordLayout.Bound(offset: $0, size: size, range: range, role: number.role) }
  }
}

extension NumberType {
  fileprivate func resolved(size: Int, _ measured: [String: Int]) -> NumberType {
    var result = NumberType(size: size, range: range, role: role)
    guard let range else { return result }
    if let limit {
      result.range = measured[limit].map { range.lowerBound...max(range.lowerBound, Int64($0)) } ?? 0...range.upperBound
    } else if size > self.size, role != .bounded {
      // A fork that widens a member widens its column too.
      result.range = range.lowerBound...NumberType.largest(ofSize: size)
    }
    return result
  }
}
