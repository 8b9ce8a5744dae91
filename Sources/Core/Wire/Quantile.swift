extension Sequence where Element: Comparable & AdditiveArithmetic {
  /// The smallest value that at least `share` of the values do not exceed (nearest rank). Zero if there are no values.
  package func quantile(_ share: Double) -> Element {
    let values = sorted()
    let place = share * Double(values.count)
    let rank = Int(place) + (Double(Int(place)) < place ? 1 : 0)
    return values.isEmpty ? .zero : values[Swift.max(0, Swift.min(values.count, rank) - 1)]
  }
}
