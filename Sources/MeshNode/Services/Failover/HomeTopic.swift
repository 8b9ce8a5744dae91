/// The first byte of a message between the nodes of home hosts.
enum HomeTopic: UInt8 {
  /// A `HomePacket`.
  case packet = 0
  /// Followed by a charter, if the host is to adopt one.
  case survey = 1
  /// A `HomeSurveyReply` as JSON.
  case surveyReply = 2
  /// Followed by a charter's stamp in decimal: a host that has stored this charter is to replicate.
  case replicate = 3
}
