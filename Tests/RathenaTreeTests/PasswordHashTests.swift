import RathenaTree
import Testing

/// The vectors are from RFC 1321.
@Test(arguments: [("", "d41d8cd98f00b204e9800998ecf8427e"), ("message digest", "f96b697d7cb7938d525a2f31aaf161d0")])
func theServersPasswordIsHashedWithoutTheDatabase(password: String, digest: String) throws {
  #expect(try ServerAccount.md5(of: Array(password.utf8)) == digest)
}
