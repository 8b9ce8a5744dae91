import Testing
import Wire

@Test func aQuantileIsTheNearestRank() {
  let values = [40, 15, 50, 35, 20]
  #expect([0, 0.05, 0.3, 0.4, 0.5, 0.99, 1].map(values.quantile) == [15, 15, 20, 20, 35, 50, 50])
  #expect([Double]().quantile(0.5) == 0)
}
