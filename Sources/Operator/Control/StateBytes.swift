import Wire

/// Keys and values in JSON: as text where they are UTF-8, otherwise as base64url under a name of its own.
package struct StateBytes: Codable, Hashable, Sendable {
  package var text: String?
  package var base64url: String?

  package init(_ bytes: [UInt8]) {
    if let text = String(validating: bytes, as: UTF8.self) {
      self.text = text
    } else {
      base64url = Base64URL.text(of: bytes)
    }
  }

  /// `nil` when neither form is there, both are, or it does not decode.
  package var bytes: [UInt8]? {
    switch (text, base64url) {
    case (let text?, nil): Array(text.utf8)
    case (nil, let encoded?): Base64URL.bytes(of: encoded.utf8)
    default: nil
    }
  }

  /// For people: printable text, or base64url.
  package var shown: String { text?.printable() ?? base64url ?? "" }
}
