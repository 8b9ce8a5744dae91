// Some forks listen on a fixed port of their own, such as an administration console, and exit if it is taken. The mesh
// runs several map-servers on a machine, and its hosts do not get the password of such a console. So under the mesh
// these listeners are bound to loopback, and to any free port if theirs is taken.
//
// A program's own bind() and socket() take precedence over the C library's. Compiled as part of script.cpp only.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "spare_sockets.hpp"

extern "C" int socket(int family, int type, int protocol) noexcept {
  const int spare = mesh::SpareSockets::take();
  return spare >= 0 ? spare : static_cast<int>(syscall(SYS_socket, family, type, protocol));
}

extern "C" int bind(int descriptor, const sockaddr* address, socklen_t size) noexcept {
  const auto bind_to = [descriptor](const void* place, socklen_t length) {
    return static_cast<int>(syscall(SYS_bind, descriptor, place, length));
  };
  if (getenv("ATHENA_MESH_EXTENSION") == nullptr || address == nullptr || size < sizeof(sockaddr_in) ||
      address->sa_family != AF_INET) {
    return bind_to(address, size);
  }
  sockaddr_in local{};
  memcpy(&local, address, sizeof local);
  const unsigned port = ntohs(local.sin_port);
  if (port == 0 || port == clif_getport()) return bind_to(address, size);
  local.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (bind_to(&local, sizeof local) != 0) {
    local.sin_port = 0;
    if (errno != EADDRINUSE || bind_to(&local, sizeof local) != 0) return -1;
    socklen_t length = sizeof local;
    getsockname(descriptor, reinterpret_cast<sockaddr*>(&local), &length);
  }
  ShowWarning("athena-mesh: the map-server's port %u is at 127.0.0.1:%u.\n", port, unsigned{ntohs(local.sin_port)});
  return 0;
}
