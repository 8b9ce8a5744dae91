import Configuration
package import Control
import Glibc

/// The first line of a password or passphrase file, in any encoding that `SavedText` reads.
package enum SecretLine {
  /// Lends the line as UTF-8 without its line end, and wipes it after the call.
  package static func with<Value>(
    _ content: UnsafeRawBufferPointer, of file: String, _ body: (UnsafeRawBufferPointer) throws(Fault) -> Value
  ) throws(Fault) -> Value {
    var text = try SavedText.decoded(content, of: file)
    let end = text.firstIndex(of: 0x0a) ?? text.count
    let result: Result<Value, Fault> = text.withUnsafeMutableBytes { bytes in
      defer { if let base = bytes.baseAddress { explicit_bzero(base, bytes.count) } }
      return Result { () throws(Fault) in try body(UnsafeRawBufferPointer(rebasing: bytes[..<end])) }
    }
    return try result.get()
  }
}
