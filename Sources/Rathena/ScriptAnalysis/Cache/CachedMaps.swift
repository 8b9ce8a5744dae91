import Hashing
package import WorldData

extension AnalysisCache {
  /// Inflates only a stream that the earlier run has not seen. `nil` if the stream is damaged or too long.
  package func mapObject(size: MapSize, stream: [UInt8]) -> MapObject? {
    let key: Digest = AnalysisCache.key("map", [[UInt8](size.description.utf8), stream])
    if let text = stored(String.self, at: key), let address = Digest(hex: text) {
      return MapObject(size: size, stream: stream, knownAddress: address)
    }
    guard let object = try? MapObject(size: size, stream: stream) else { return nil }
    store(object.address.hex, at: key)
    return object
  }
}
