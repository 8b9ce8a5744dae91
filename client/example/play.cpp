// Sends a text through a door, and prints the reply and the connection's status. It stands for a game's loop.
//   c++ play.cpp $(pkg-config --cflags --libs meshclient) -o play
//   ./play ADDRESS:PORT TEXT
#include <iostream>
#include <meshclient.hpp>

int main(int count, char **arguments) {
  MeshOptions options = MeshOptions();
  options.log = [](void *, MeshLevel, const char *message) { std::cerr << message << '\n'; };
  P2PConnection connection(options);
  if (count != 3 || !connection.connectToHost(arguments[1])) {
    std::cerr << "usage: play ADDRESS:PORT TEXT\n";
    return 64;
  }
  // A game sends its map login here.
  const std::string login = arguments[2];
  connection.send(login.data(), login.size());

  for (;;) {
    const MeshStatus status = connection.monitorConnection(16);
    const bool transferred = connection.handleMapTransfer();
    char bytes[4096];
    while (size_t size = connection.receive(bytes, sizeof bytes)) {
      std::cout.write(bytes, static_cast<std::streamsize>(size)).flush();
    }
    if (transferred) connection.send(login.data(), login.size());
    if (status.state == MESH_CLOSED || status.state == MESH_FAILED) break;
  }
  const MeshStatus status = connection.reportStatus();
  std::cerr << "Last door: " << std::hex << status.door_host << std::dec << ", resumes: " << status.resumes << '\n';
  return status.state == MESH_CLOSED ? 0 : 1;
}
