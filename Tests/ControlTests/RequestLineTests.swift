import Control
import Testing

/// Scripts and hosts of the previous release write and read these lines, and the audit log stores their hashes.
/// The parser of 0.5.0 recorded the expected file, so a new request may add lines to it, but no line may change.
struct RequestLineTests {
  private static let key = #"{"text":"k"}"#
  private static let moment = #""2026-05-04T20:15:15.250Z""#
  private static let write = [
    "shard": #""prt""#, "key": key, "durability": #""normal""#, "expected": "0", "client": "7", "client_sequence": "9",
  ]
  private static let consent = ["plan": #""ab""#, "reason": #""why""#]

  /// Each verb with all of its fields.
  private static let samples: KeyValuePairs<String, [String: String]> = [
    "status": [:], "members": [:], "leave": [:], "reload": [:],
    "events": ["since": moment, "limit": "10", "follow": "true"],
    "doctor": ["checks": #"["udp-in"]"#],
    "revoke": ["revocation": #""AP8H""#, "reason": #""why""#],
    "certificates": ["hosts": #"["n2"]"#],
    "renew": ["certificates": #"["AQID","BA"]"#],
    "ring": [:], "maps": [:],
    "explain": ["map": #""prontera""#],
    "map.state": ["map": #""prontera""#],
    "drain.plan": ["host": #""n2""#],
    "drain": ["host": #""n2""#],
    "undrain": ["host": #""n2""#],
    "pin": ["map": #""prontera""#, "host": #""n2""#],
    "unpin": ["map": #""prontera""#],
    "state.get": ["shard": #""prt""#, "key": key],
    "state.put": write.merging(["value": #"{"base64url":"AQL_"}"#]) { $1 },
    "state.delete": write,
    "state.list": ["shard": #""prt""#, "prefix": key, "after": key, "limit": "5"],
    "state.watch": ["shard": #""prt""#, "prefix": key],
    "state.history": ["shard": #""prt""#],
    "state.restore": consent.merging(["shard": #""prt""#, "snapshot": "412"]) { $1 },
    "world": [:],
    "world-document": ["version": "3"],
    "world-publish": ["file": #""/a b/c.world""#],
    "world-activate": ["version": "3"],
    "voters": [:],
    "voters-adopt": ["signed": #""AQID""#, "reason": #""why""#],
    "takeover": ["map": #""prontera""#],
    "takeover-unclean": ["map": #""prontera""#, "signed": #""AQID""#, "reason": #""why""#],
    "bridge.status": [:], "bridge.frames": [:], "bridge.queue": [:], "bridge.close": [:],
    "players": ["map": #""prontera""#, "after": "7"],
    "player": ["name": #""Ayla""#],
    "firewall.status": [:],
    "firewall.list": ["host": #""n2""#, "all": "true", "after": "4"],
    "firewall.show": ["id": "4"],
    "firewall.release": consent.merging(["id": "4", "overwrite": "true", "disconnect": "true"]) { $1 },
    "firewall.release": consent.merging(["host": #""n2""#]) { $1 },
    "firewall.release": ["id": "4", "host": #""n2""#],
    "firewall.drop": consent.merging(["id": "4"]) { $1 },
    "char.history": ["character": #""Ayla""#],
    "char.diff": ["character": #""Ayla""#, "version": "1", "to": "2"],
    "char.touched": ["host": #""n2""#, "since": moment, "after": "7"],
    "char.restore": consent.merging(["character": #""Ayla""#, "version": "3", "disconnect": "true"]) { $1 },
    "crashes": ["id": "3", "limit": "20"],
    "crashes.lift": ["id": "3"],
    "fly": [:],
  ]

  /// Long values, and what stands for them in the expected file.
  private static let abbreviations = [
    ("<129 entries>", Array(repeating: #""AA""#, count: 129).joined(separator: ",")),
    ("<128 entries>", Array(repeating: #""AA""#, count: 128).joined(separator: ",")),
    ("<4097 x>", String(repeating: "x", count: 4_097)), ("<257 x>", String(repeating: "x", count: 257)),
    ("<256 x>", String(repeating: "x", count: 256)), ("<200 x>", String(repeating: "x", count: 200)),
  ]

  /// Values of another type, at the limits and beyond them.
  private static func substitutes(for value: String) -> [String] {
    switch value.first {
    case "\"": ["5", #""""#, #""<256 x>""#, #""<257 x>""#, #""/\u0000\n""#, #""/<4097 x>""#]
    case "[": ["5", "[]", "[5]", #"["+"]"#, "[<128 entries>]", "[<129 entries>]"]
    case "{":
      ["5", "{}", #"{"text":""}"#, #"{"base64url":"aw"}"#, #"{"base64url":"+"}"#, #"{"text":"","base64url":""}"#]
    case "t": ["5", "false"]
    default: [#""5""#, "0", "-1", "4294967296"]
    }
  }

  private static func variants(of fields: [String: String]) -> [[String: String]] {
    var all = [fields] + (fields.count > 1 ? [[:]] : [])
    for (name, value) in fields.sorted(by: { $0.key < $1.key }) {
      for substitute in [nil, "null"] + substitutes(for: value).map(Optional.some) {
        var variant = fields
        variant[name] = substitute
        all.append(variant)
      }
    }
    return all
  }

  /// The line that the node would forward and hash, or its refusal.
  private static func outcome(of line: String) -> String {
    do throws(Fault) {
      let request = try ControlRequest.decode(line.utf8)
      let access = request.changesSomething ? "changes" : "reads"
      return "\(access) \(String(decoding: request.line().dropLast(), as: UTF8.self))"
    } catch {
      return "\(error.code) \(error.sentence)"
    }
  }

  @Test func linesAreReadAndWrittenAsRecorded() {
    var text = ""
    for (verb, fields) in Self.samples {
      for variant in Self.variants(of: fields) {
        let shown = variant.sorted(by: { $0.key < $1.key }).map { #","\#($0.key)":\#($0.value)"# }.joined()
        let expanded = Self.abbreviations.reduce(shown) { $0.replacing($1.0, with: $1.1) }
        var outcome = Self.outcome(of: #"{"control":1,"request":"\#(verb)"\#(expanded)}"#)
        if expanded != shown { outcome = Self.abbreviations.reduce(outcome) { $0.replacing($1.1, with: $1.0) } }
        text += "\(verb) {\(shown.dropFirst())} -> \(outcome)\n"
      }
    }
    Golden.expect(text, is: "request-lines")
  }
}
