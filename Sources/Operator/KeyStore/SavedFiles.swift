package import Configuration
package import Control

extension SavedText {
  /// As `normalized`, with a fault that names the file.
  package static func decoded(_ content: UnsafeRawBufferPointer, of file: String) throws(Fault) -> [UInt8] {
    guard let text = normalized(content) else { throw Fault(.cannotRead, ["file": file, "reason": damage], at: file) }
    return text
  }

  package static func decoded(_ content: [UInt8], of file: String) throws(Fault) -> [UInt8] {
    try content.withUnsafeBytes { bytes in Result { () throws(Fault) in try decoded(bytes, of: file) } }.get()
  }
}
