import MeshLab

/// One measured value, for the suite's log.
struct Figure {
  var what: String
  var measured: Double
  var unit: String
  var reference: String?
  var referenceMeasured: Double?

  static func note(_ figures: [Figure]) {
    for figure in figures {
      let beside = figure.referenceMeasured.map { "; \(figure.reference ?? "") \($0.shown) \(figure.unit)" } ?? ""
      Report.write("figure: \(figure.what): \(figure.measured.shown) \(figure.unit)\(beside)")
    }
  }
}
