import Foundation
import MeshLab
import Testing

@Suite("mesh-sockets.so in a small server") struct SocketLibraryTests {
  /// It is its own client, so each connection is complete before it is accepted.
  private static let server: String = #"""
    #define _GNU_SOURCE
    #include <arpa/inet.h>
    #include <assert.h>
    #include <errno.h>
    #include <fcntl.h>
    #include <stdio.h>
    #include <stdlib.h>
    #include <time.h>
    #include <unistd.h>

    static struct sockaddr_in own = {.sin_family = AF_INET, .sin_port = 1}, peer;
    static socklen_t size = sizeof peer;

    static int visit(const char *source, const char *text) {
      const int client = socket(AF_INET, SOCK_STREAM, 0);
      const struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr = {inet_addr(source)}};
      assert(bind(client, &from, size) == 0 && connect(client, &own, size) == 0);
      dprintf(client, "%s", text);
      return client;
    }

    static void show(int connection) {
      char text[16] = "";
      assert(read(connection, text, 15) > 0 && getpeername(connection, &peer, &size) == 0);
      printf("%s %s\n", inet_ntoa(peer.sin_addr), text);
    }

    int main(void) {
      const int listener = socket(AF_INET, SOCK_STREAM, 0);
      setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
      assert(bind(listener, &own, size) == 0 && listen(listener, 1) == 0 && getsockname(listener, &own, &size) == 0);
      if (geteuid() == 0 && seteuid(65534) == 0) {
        visit("127.0.0.2", "\1\1\1\1stranger");
        close(visit("127.0.0.1", "gone"));
        assert(seteuid(0) == 0);
      }
      visit("127.0.0.2", "");
      visit("127.0.0.2", "\1\2\3\4GET");
      visit("127.0.0.2", "\4\3\2\1POST");
      visit("127.0.0.1", "char");
      visit("127.0.0.2", "\5\5\5\5login");
      const int first = accept(listener, NULL, NULL);
      show(accept4(listener, NULL, NULL, SOCK_CLOEXEC));
      show(first);
      show(accept(listener, NULL, NULL));
      assert(accept(listener, &peer, &size) >= 0);
      puts(inet_ntoa(peer.sin_addr));

      int pair[2];
      assert(socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0 && dup2(pair[0], 99) == 99);
      visit("127.0.0.2", "");
      fd_set waiting = {0};
      FD_SET(listener, &waiting);
      assert(select(listener + 1, &waiting, NULL, NULL, NULL) == 1 && recv(pair[1], &peer, 2, MSG_DONTWAIT) == 1);
      assert(fcntl(listener, F_SETFL, O_NONBLOCK) == 0 && accept(listener, NULL, NULL) < 0 && errno == ECONNABORTED);

      struct timespec before, after;
      assert(setenv("MESH_SKIP_SECOND", "1", 1) == 0 && clock_gettime(CLOCK_MONOTONIC, &before) == 0);
      assert(select(0, NULL, NULL, NULL, NULL) == 0 && clock_gettime(CLOCK_MONOTONIC, &after) == 0);
      assert(after.tv_sec > before.tv_sec);
    }
    """#

  @Test func theServerSeesPlayersAddressesAndNoOtherUser() throws {
    let folder = try Lab.scratchFolder()
    defer { Lab.removeScratch(folder) }
    try LabFiles.write(SocketLibraryTests.server, to: folder + "/server.c")
    let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path
    let script = """
      cd "$0" && cc -Wall -Wextra -O2 -shared -fPIC -o sockets.so "$1/../../Sources/Programs/mesh-sockets/sockets.c" &&
      cc server.c && MESH_HEARTBEAT=99 MESH_LISTEN_PORT=\(Int.random(in: 9_900..<10_000)) LD_PRELOAD=./sockets.so exec ./a.out
      """
    let process = try LabProcess(
      name: "server", executable: "/bin/sh", arguments: ["-c", script, folder, tests], logPath: folder + "/log")
    defer { process.kill() }
    #expect(process.waitForEnding(within: 120) == .exited(0))
    #expect(
      try String(contentsOfFile: folder + "/log", encoding: .utf8)
        == "4.3.2.1 POST\n1.2.3.4 GET\n127.0.0.1 char\n5.5.5.5\n")
  }
}
