import Testing
import Wire

@Suite("Text forms of bytes and addresses")
struct TextFormTests {
  @Test func hexadecimalKeepsLeadingZeros() {
    #expect([UInt8]([0, 0x0a, 0xff]).hex == "000aff" && [UInt8]().hex == "")
    #expect(UInt16(0x2b).paddedHex == "002b" && UInt64(1).paddedHex == "0000000000000001")
    #expect([UInt8](hexadecimal: "000aFf") == [0, 0x0a, 0xff] && [UInt8](hexadecimal: "") == [])
  }

  @Test(arguments: ["a", "abc", "0g", "+1", "0x10", "00 11 ", "00\0\0", "é"])
  func malformedHexadecimalIsRefused(text: String) { #expect([UInt8](hexadecimal: text) == nil) }

  @Test func base64AcceptsOnlyItsAlphabet() {
    let alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8
    for byte in UInt8.min...UInt8.max {
      #expect(Base64URL.isDigit(byte) == alphabet.contains(byte))
      #expect((Base64URL.bytes(of: Array("AAA".utf8) + [byte]) != nil) == alphabet.contains(byte))
    }
  }

  @Test(arguments: ["::102:304", "::1:0", "::ffff", "::1:0:0", "64:ff9b::102:304", "1:0:2:3:4:5:6:7"])
  func ipv6IsWrittenWithoutDots(text: String) { #expect(Endpoint(address: text, port: 1)?.addressText == text) }

  @Test(arguments: ["1.2.3.4\0x", "::1\0x", " 1.2.3.4", "1.2.3.4 ", "0x1.2.3.4", "16909060", "1.2.3.4::"])
  func malformedAddressesAreRefused(text: String) { #expect(Endpoint(address: text, port: 1) == nil) }
}
