import SecureChannel
import Testing

@Suite struct SealedBytesTests {
  /// `open` is libsodium's `crypto_box_seal_open`, which earlier releases use too.
  @Test(arguments: [0, 1, 200]) func onlyTheRecipientOpensABox(size: Int) throws {
    let test = TestNetwork(seed: 1)
    let (recipient, other) = (test.identity(), test.identity())
    let bytes = (0..<size).map { UInt8($0) }
    let sealed = try #require(recipient.key.seal(bytes, entropy: test.entropy))
    #expect(sealed.count == size + 48)
    #expect(recipient.open(sealed) == bytes)
    #expect(other.open(sealed) == nil)
  }

  @Test func eachBoxDrawsANewKeyFromTheGivenEntropy() throws {
    let key = TestNetwork(seed: 1).identity().key
    let entropy = SeededEntropy(2)
    let first = try #require(key.seal([1, 2, 3], entropy: entropy))
    let second = try #require(key.seal([1, 2, 3], entropy: entropy))
    #expect(first.prefix(32) != second.prefix(32))
    #expect(key.seal([1, 2, 3], entropy: SeededEntropy(2)) == first)
  }
}
