import NodeCore
import RathenaProtocol
import Wire

enum FuzzSealedValues {
  static let key: ShardKey = ShardKey(secret: [1], shard: .bridge, epoch: Epoch(300))
  static let name: [UInt8] = Array("@save/1".utf8)
  static var seeds: [[UInt8]] { [[], [1, 2, 3]].map { key.seal($0, named: name) } }
}

func fuzzSealedValue(_ bytes: UnsafeRawBufferPointer) {
  let (key, name): (ShardKey, [UInt8]) = (FuzzSealedValues.key, FuzzSealedValues.name)
  let input: [UInt8] = Array(bytes)
  precondition(key.open(input, named: name) == nil || FuzzSealedValues.seeds.contains(input), "nobody forges a value")
  precondition(key.open(key.seal(input, named: name), named: name) == input, "a sealed value opens")
}
