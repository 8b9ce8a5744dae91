// For installed.py: reads maps that are no neighbours, moves to a host and
// reports. Arguments: DOOR HOST CACHE
#include <cstdio>
#include <meshclient.hpp>

int main(int, char **arguments) {
  uint8_t key[MESH_KEY_SIZE];
  MeshOptions options = MeshOptions();
  options.operator_keys = key;
  options.operator_key_count = std::fread(key, sizeof key, 1, stdin);
  options.cache_dir = arguments[3];
  const uint64_t host = std::stoull(arguments[2]);
  P2PConnection connection(options);
  if (connection.connectToHost(host) ||
      !connection.connectToHost(arguments[1]) ||
      connection.send("login", 5) != 5)
    return 1;

  std::vector<uint8_t> cells(MESH_MAP_CELL_LIMIT);
  uint16_t width, height;
  std::vector<uint8_t> large(MESH_LARGE_MAP_CELL_LIMIT);
  while (!mesh_client_read_map_into(connection.client(), "large", large.data(),
                                    large.size(), &width, &height)) {
    mesh_connection_request_map(connection.connection(), "large");
    connection.monitorConnection(50);
  }
  if (width != 1024 || mesh_client_read_map(connection.client(), "large",
                                            cells.data(), &width, &height))
    return 3;
  while (!mesh_client_read_map(connection.client(), "izlude", cells.data(),
                               &width, &height)) {
    mesh_connection_request_map(connection.connection(), "izlude");
    connection.monitorConnection(50);
  }
  if (connection.doors().size() != 2 || !connection.connectToHost(host))
    return 2;
  while (connection.monitorConnection(50).door_host != host)
    continue;
  connection.reportStatus();
  connection.monitorConnection();
  connection.close();
  MeshSocket sockets[MESH_SOCKET_LIMIT];
  while (mesh_connection_sockets(connection.connection(), sockets) > 0)
    connection.monitorConnection(50);
  std::printf("%u %u", width, height);
}
