import Configuration
import Glibc

/// The first line of a password or passphrase file, in any encoding that `SavedText` reads.
package enum SecretLine {
  /// Lends the line as UTF-8 without its line end, and wipes it after the call.
  package static func with<Value, Failure: Error>(
    _ content: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer) throws(Failure) -> Value
  ) throws(Failure) -> Value {
    var text = SavedText.normalized(content)
    let end = text.firstIndex(of: 0x0a) ?? text.count
    let result: Result<Value, Failure> = text.withUnsafeMutableBytes { bytes in
      defer { if let base = bytes.baseAddress { explicit_bzero(base, bytes.count) } }
      return Result { () throws(Failure) in try body(UnsafeRawBufferPointer(rebasing: bytes[..<end])) }
    }
    return try result.get()
  }
}
