import RathenaProtocol
import Wire

enum FrameFieldsFuzz {
  static var seeds: [[UInt8]] {
    FrameCatalogue.requests.indices.map { [UInt8($0), 0, 2] + repeatElement(1, count: 60) }
  }
}

/// The input is a row, a change to the profile, and bytes that are repeated to fill the row's struct.
func fuzzFrameFields(_ input: UnsafeRawBufferPointer) {
  guard input.count > 3 else { return }
  let rule = FrameCatalogue.requests[Int(input[0]) % FrameCatalogue.requests.count]
  var layouts = LinkDialect.stock.fields
  let isStock = input[1] < 0xfe
  if !isStock {
    let keys = FieldProfile.questions
    layouts = FrameLayouts([
      FieldProfile.marker: 1, keys[(Int(input[1] & 1) << 8 | Int(input[2])) % keys.count]: Int(input[3]),
    ])
  }
  guard let row = layouts[rule.command] else { preconditionFailure("a row has no fields") }
  var size = max(4, input.count - 3)
  if case .record(let record) = row.tail { size = row.head.size + record.size }
  if case .list(let record, _) = row.tail { size = row.head.size + record.size * Int(input[2] % 8) }
  if case .fixed(let length) = rule.size { size = length }
  var bytes = Array(input.dropFirst(3))
  while bytes.count < min(size, 2_048) { bytes += bytes }
  bytes = Array((bytes + [UInt8](repeating: 0, count: size)).prefix(min(size, FrameTable.largest)))
  bytes.overwrite(at: 0) { [count = bytes.count] in
    $0.u16(rule.command)
    if rule.size != .fixed(count) { $0.u16(UInt16(count)) }
  }
  func check(_ bytes: [UInt8]) -> FieldCheck {
    bytes.withUnsafeBytes {
      guard let frame = try? Frame($0, table: .toCharServer) else { preconditionFailure("a correction is no frame") }
      return FieldCheck(frame, layouts)
    }
  }
  // The fields of a changed profile can overlap.
  guard let again = check(bytes).corrected.map(check), isStock else { return }
  precondition(again.fault == nil && again.corrected == nil, "a corrected frame is not valid")
}
