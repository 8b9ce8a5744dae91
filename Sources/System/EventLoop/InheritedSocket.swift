import UVShim

extension Loop {
  /// A stream on a Unix socket that the parent process has left open, such as a piped standard input.
  package func inherit(socket descriptor: Int32, client: any StreamClient) throws(UVError) -> Stream {
    let stream = try Stream(self, .unix)
    let result = uv_pipe_open(stream.pointer(as: uv_pipe_t.self), descriptor)
    guard result == 0 else {
      stream.discard()
      throw UVError(code: result)
    }
    stream.setClient(client)
    stream.established()
    return stream
  }
}
