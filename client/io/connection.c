/* Runs a Session on real sockets. */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "io/downloads.h"
#include "io/net.h"

static const uint64_t TICK_INTERVAL = 50 * MILLISECOND;

typedef struct {
  Socket socket;
  uint32_t serial;
  bool is_write_closed;
  bool awaits_answer; /* Its `resume` must not arrive after it is abandoned, and use up the ticket. */
} Link;

struct MeshConnection {
  MeshClient *client;
  Session session;
  Downloads downloads;
  Link links[MESH_SOCKET_LIMIT]; /* One for each tunnel of the pool */
  uint64_t ticked_at;
};

static Tunnel *tunnel_at(const MeshConnection *connection, size_t index) {
  return (Tunnel *)&connection->session.pool.tunnels[index];
}

/* After a write error the socket is still read, because an `end` frame may be waiting. */
static void flush(Link *link, Tunnel *tunnel) {
  if (!tunnel->connected) return;
  while (tunnel->out.size > 0 && !tunnel->out.failed) {
    long count = mc_net_write(link->socket, mc_buffer_bytes(&tunnel->out), tunnel->out.size);
    if (count == NET_AGAIN) return;
    mc_buffer_consume(&tunnel->out, count == NET_ERROR ? tunnel->out.size : (size_t)count);
  }
  if (tunnel->role == ROLE_CLOSING && !link->is_write_closed) mc_net_end_writing(link->socket);
  link->is_write_closed = tunnel->role == ROLE_CLOSING;
}

/* Makes the sockets match the tunnels, and writes what is queued. */
static void synchronise(MeshConnection *connection, uint64_t now) {
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    Link *link = &connection->links[i];
    Tunnel *tunnel = tunnel_at(connection, i);
    while (link->serial != tunnel->serial) {
      if (link->awaits_answer) mc_net_discard_on_close(link->socket);
      mc_net_close(&link->socket);
      *link = (Link){.socket = tunnel->serial ? mc_net_connect(tunnel->address) : NO_SOCKET, .serial = tunnel->serial};
      if (link->serial && link->socket == NO_SOCKET) {
        mc_session_disconnected(&connection->session, tunnel, mc_net_error(), now);
      }
    }
    link->awaits_answer = mc_tunnel_awaits_answer(tunnel);
    flush(link, tunnel);
  }
}

MeshConnection *mesh_connection_open(MeshClient *client, MeshAddress door) {
  MeshConnection *connection = calloc(1, sizeof *connection);
  if (!connection) return NULL;
  uint8_t seed[SEED_SIZE];
  uint64_t now = mc_now();
  randombytes_buf(seed, sizeof seed);
  mc_session_init(&connection->session, door, seed, client->log, now);
  sodium_memzero(seed, sizeof seed);
  connection->client = connection->downloads.client = client;
  connection->session.on_object = mc_downloads_receive;
  connection->session.object_context = &connection->downloads;
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) connection->links[i].socket = NO_SOCKET;
  synchronise(connection, now);
  return connection;
}

void mesh_connection_close(MeshConnection *connection) {
  uint64_t now = mc_now();
  mc_session_close(&connection->session, now);
  synchronise(connection, now);
}

void mesh_connection_free(MeshConnection *connection) {
  if (!connection) return;
  mesh_connection_close(connection);
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) mc_net_close(&connection->links[i].socket);
  mc_session_free(&connection->session);
  free(connection);
}

static MeshSocket interest(const MeshConnection *connection, size_t index) {
  const Tunnel *tunnel = tunnel_at(connection, index);
  if (connection->links[index].socket == NO_SOCKET) return (MeshSocket){.handle = NO_SOCKET};
  return (MeshSocket){.handle = connection->links[index].socket,
                      .read = tunnel->connected && mc_session_wants_input(&connection->session, tunnel),
                      .write = !tunnel->connected || tunnel->out.size > 0};
}

size_t mesh_connection_sockets(const MeshConnection *connection, MeshSocket sockets[MESH_SOCKET_LIMIT]) {
  size_t count = 0;
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) {
    if (connection->links[i].socket != NO_SOCKET) sockets[count++] = interest(connection, i);
  }
  return count;
}

int mesh_connection_timeout(const MeshConnection *connection) {
  uint64_t elapsed = mc_now() - connection->ticked_at;
  return elapsed >= TICK_INTERVAL ? 0 : (int)((TICK_INTERVAL - elapsed + MILLISECOND - 1) / MILLISECOND);
}

/* Reads until the socket is empty, up to a limit, so that a game which calls once a frame keeps up. */
static void serve(MeshConnection *connection, size_t index, MeshSocket ready, uint64_t now) {
  Session *session = &connection->session;
  Tunnel *tunnel = tunnel_at(connection, index);
  const Link *link = &connection->links[index];
  if (link->serial != tunnel->serial) return;
  if (ready.write && !tunnel->connected) {
    if (mc_net_is_connected(link->socket)) mc_session_connected(session, tunnel, now);
    else mc_session_disconnected(session, tunnel, mc_net_error(), now);
  }
  uint8_t bytes[32768];
  for (int reads = 0; ready.read && reads < 8 && link->serial == tunnel->serial; reads++) {
    if (!mc_session_wants_input(session, tunnel)) return;
    long count = mc_net_read(link->socket, bytes, sizeof bytes);
    if (count > 0) mc_session_input(session, tunnel, bytes, (size_t)count, now);
    else if (count == 0) mc_session_disconnected(session, tunnel, "it closed the connection", now);
    else if (count == NET_ERROR) mc_session_disconnected(session, tunnel, mc_net_error(), now);
    if (count < (long)sizeof bytes) return;
  }
}

MeshState mesh_connection_process(MeshConnection *connection, int wait_ms) {
  Session *session = &connection->session;
  MeshSocket sockets[MESH_SOCKET_LIMIT];
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) sockets[i] = interest(connection, i);
  int timeout = wait_ms == 0 ? 0 : mesh_connection_timeout(connection);
  mc_net_poll(sockets, MESH_SOCKET_LIMIT, wait_ms > 0 && wait_ms < timeout ? wait_ms : timeout);

  uint64_t now = connection->ticked_at = mc_now();
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) serve(connection, i, sockets[i], now);
  const FileReport *files =
      mc_downloads_have_world(&connection->downloads) ? &connection->client->files : &session->files;
  if (files->verdict != FILES_UNCHECKED &&
      (files->verdict != session->files.verdict || files->differing != session->files.differing)) {
    mesh_connection_report(connection);
  }
  session->files = *files;
  mc_session_tick(session, now);
  mc_downloads_tick(&connection->downloads, session, now);
  synchronise(connection, now);
  return session->status.state;
}

size_t mesh_connection_send(MeshConnection *connection, const void *bytes, size_t size) {
  size = mc_session_send(&connection->session, bytes, size);
  for (size_t i = 0; i < MESH_SOCKET_LIMIT; i++) flush(&connection->links[i], tunnel_at(connection, i));
  return size;
}

size_t mesh_connection_send_space(const MeshConnection *connection) {
  return mc_session_send_space(&connection->session);
}

size_t mesh_connection_receive(MeshConnection *connection, void *bytes, size_t capacity) {
  Buffer *inbox = &connection->session.inbox;
  size_t size = (size_t)mc_min(capacity, inbox->size);
  if (size > 0) memcpy(bytes, mc_buffer_bytes(inbox), size);
  mc_buffer_consume(inbox, size);
  return size;
}

size_t mesh_connection_transfer_packet(const MeshConnection *connection, MeshAddress address,
                                       uint8_t packet[MESH_TRANSFER_PACKET_LIMIT]) {
  const Buffer *original = &connection->session.transfer_packet;
  if (original->size == 0) return 0;
  /* The rest is a host name, which would take precedence over the address. */
  memset(packet, 0, original->size);
  memcpy(packet, mc_buffer_bytes(original), TRANSFER_ADDRESS_OFFSET);
  mc_put_address(packet + TRANSFER_ADDRESS_OFFSET, address);
  return original->size;
}

void mesh_connection_status(const MeshConnection *connection, MeshStatus *status) {
  mc_session_status(&connection->session, status);
  status->downloading = !mc_session_has_ended(&connection->session) && mc_downloads_are_pending(&connection->downloads);
}

size_t mesh_connection_doors(const MeshConnection *connection, MeshDoor doors[MESH_DOOR_LIMIT]) {
  const Pool *pool = &connection->session.pool;
  for (size_t i = 0; i < pool->door_count; i++) doors[i] = pool->doors[i].door;
  return pool->door_count;
}

bool mesh_connection_move(MeshConnection *connection, uint64_t host) {
  return mc_session_move(&connection->session, host);
}

void mesh_connection_report(MeshConnection *connection) { connection->session.quality.report_requested = true; }

bool mesh_connection_request_map(MeshConnection *connection, const char *name) {
  return mc_downloads_request(&connection->downloads, mc_world_find_map(&connection->client->world, name));
}
