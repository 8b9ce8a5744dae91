import FoundationEssentials

/// What `mesh-ctl` and the client library ask of a node. One JSON object on one line:
/// `{"control":1,"request":"events","follow":true}`. Each kind is a `ServiceRequest`. Answers are in `Replies`; a
/// refusal is a `Fault`.
///
/// A connection may carry any number of requests one after the other. A request is answered by one line, unless its
/// type says otherwise.
package enum ControlRequest {
  /// Raised when an old node would misunderstand a request. Additions do not raise it.
  package static let version = 1
  /// Longest request line in bytes, without its line feed: a value of 128 KiB in base64url, and its key.
  package static let lineLimit = 256 << 10
  /// Longest reason in characters.
  package static let reasonLimit = 200
  /// Most entries of a list in a request.
  package static let listLimit = 128

  /// Reads one line without its line feed. Unknown fields are ignored, so a newer client may say more.
  package static func decode(_ line: some Collection<UInt8>) throws(Fault) -> any ServiceRequest {
    guard line.count <= ControlRequest.lineLimit else {
      throw Fault(.badRequest, ["reason": "longer than \(ControlRequest.lineLimit) bytes"])
    }
    // Fields are named as they stand in the line, so that no name has to be converted: writers of state ask often.
    guard let read = try? JSONDecoder().decode(Line.self, from: Data(line)) else {
      throw Fault(.badRequest, ["reason": "not a JSON object with `control` and `request`"])
    }
    return try read.request.get()
  }

  fileprivate struct Head: Codable {
    var control: Int
    var request: String
  }

  /// One line, parsed once: which fields are looked for depends on its verb.
  private struct Line: Decodable {
    let request: Result<any ServiceRequest, Fault>

    init(from decoder: any Decoder) throws {
      let head = try Head(from: decoder)
      do {
        request = .success(try Line.request(head, decoder))
      } catch let fault as Fault {
        request = .failure(fault)
      } catch DecodingError.keyNotFound(let key, _) {
        request = .failure(Fault(field: key.stringValue, "is missing"))
      } catch {
        let verb = head.request.printable(limit: 32)
        request = .failure(Fault(.badRequest, ["reason": "a field of `\(verb)` is not of its type"]))
      }
    }

    private static func request(_ head: Head, _ decoder: any Decoder) throws -> any ServiceRequest {
      guard head.control == ControlRequest.version else {
        throw Fault(.controlVersion, ["theirs": "\(head.control)", "ours": "\(ControlRequest.version)"])
      }
      guard let type = ServiceContract.requestsByVerb[head.request] else {
        throw Fault(.badRequest, ["reason": "no request is called `\(head.request.printable(limit: 32))`"])
      }
      let request = try type.init(from: decoder)
      try request.validate()
      return request
    }
  }
}

extension ServiceRequest {
  /// The request as one line, line feed included.
  package func line() -> [UInt8] { JSONLine.encode(FlatForm(request: self)) }
}

/// The fields of a request stand beside `control` and `request`, not inside an object of their own.
private struct FlatForm<Request: ServiceRequest>: Encodable {
  var request: Request

  func encode(to encoder: any Encoder) throws {
    try request.encode(to: encoder)
    try ControlRequest.Head(control: ControlRequest.version, request: Request.verb).encode(to: encoder)
  }
}
