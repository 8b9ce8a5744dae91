#include "check.hpp"

namespace {

unsigned map_port = 0;

unsigned clif_getport() { return map_port; }

template <typename... Values>
void ShowWarning(const char*, Values...) {}

}  // namespace

#include "../mesh/rathena/access/own_ports.hpp"

namespace {

struct Listener {
  int descriptor = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  bool is_open = false;

  Listener(in_addr_t host, unsigned port) {
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(host);
    address.sin_port = htons(port);
    auto* place = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    is_open = bind(descriptor, place, size) == 0 && listen(descriptor, 1) == 0;
    getsockname(descriptor, place, &size);
  }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;
  ~Listener() { close(descriptor); }

  unsigned port() const { return ntohs(address.sin_port); }
};

TEST(a_taken_port_of_a_fork_is_replaced_only_under_the_mesh) {
  const Listener first(INADDR_LOOPBACK, 0);
  CHECK(first.is_open && !Listener(INADDR_LOOPBACK, first.port()).is_open);

  setenv("ATHENA_MESH_EXTENSION", "1", 1);
  const Listener second(INADDR_ANY, first.port());
  map_port = first.port();
  const Listener players(INADDR_LOOPBACK, first.port());
  unsetenv("ATHENA_MESH_EXTENSION");
  CHECK(second.is_open && second.port() != first.port() && second.address.sin_addr.s_addr == htonl(INADDR_LOOPBACK));
  CHECK(!players.is_open);
}

}  // namespace
