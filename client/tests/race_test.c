#include <string.h>
#include <sys/socket.h>

#include "connect/race.h"
#include "core/tunnel.h"
#include "tests/check.h"

typedef enum { ANSWERS, REFUSES, SILENT } Manner;

typedef struct {
  MeshAddress address;
  Socket listener, filler;
} Server;

/* Linux ignores connection requests while a listener's queue is full. */
static Server server_new(Manner manner) {
  Server server = {{{127, 0, 0, 1}, 0}, NO_SOCKET, NO_SOCKET};
  server.listener = mc_net_listen(&server.address);
  CHECK(server.listener != NO_SOCKET);
  if (manner == REFUSES) CHECK(shutdown((int)server.listener, SHUT_RDWR) == 0);
  if (manner != SILENT) return server;
  CHECK(listen((int)server.listener, 0) == 0);
  server.filler = mc_net_connect(server.address);
  MeshSocket queue = {server.listener, true, false};
  mc_net_poll(&queue, 1, 10000);
  CHECK(queue.read);
  return server;
}

typedef struct {
  bool has_winner;
  uint64_t milliseconds;
  Race race;
} Result;

/* The race's clock moves only while no socket is ready, so the result does not depend on the machine's speed. */
static Result run(const Manner *manners, size_t count) {
  Server servers[RACE_SOCKETS];
  Addresses addresses = {.count = count};
  for (size_t i = 0; i < count; i++) {
    servers[i] = server_new(manners[i]);
    addresses.list[i] = servers[i].address;
  }
  Result result = {0};
  Socket winner = NO_SOCKET;
  race_start(&result.race, addresses, 0);
  for (bool is_over = false; !is_over;) {
    MeshSocket sockets[RACE_SOCKETS];
    int wait = race_interests(&result.race, sockets, result.milliseconds * MILLISECOND);
    bool will_be_ready = false;
    for (size_t i = 0; i < count; i++) will_be_ready |= sockets[i].write && manners[i] != SILENT;
    mc_net_poll(sockets, RACE_SOCKETS, will_be_ready ? 10000 : 0);
    if (!will_be_ready) result.milliseconds += (uint64_t)wait;
    is_over = race_serve(&result.race, sockets, result.milliseconds * MILLISECOND, &winner);
  }
  for (size_t i = 0; i < result.race.started; i++) CHECK(result.race.sockets[i] == NO_SOCKET);
  result.has_winner = winner != NO_SOCKET;
  mc_net_close(&winner);
  for (size_t i = 0; i < count; i++) {
    mc_net_close(&servers[i].filler);
    mc_net_close(&servers[i].listener);
  }
  return result;
}

TEST(a_good_first_address_is_the_only_one_tried) {
  Result result = run((Manner[]){ANSWERS, ANSWERS}, 2);
  CHECK(result.has_winner);
  CHECK(result.race.started == 1);
}

TEST(a_silent_address_costs_its_head_start_and_a_refusing_one_nothing) {
  Result result = run((Manner[]){SILENT, REFUSES, SILENT, ANSWERS}, 4);
  CHECK(result.has_winner);
  CHECK(result.milliseconds >= 500 && result.milliseconds < 510);
}

TEST(a_race_without_a_winner_names_the_last_failure) {
  Result result = run((Manner[]){REFUSES, REFUSES}, 2);
  CHECK(!result.has_winner && result.milliseconds == 0);
  CHECK(mc_same_address(result.race.failed, result.race.addresses.list[1]));
  CHECK(!strcmp(result.race.cause, "the connection was refused"));

  result = run((Manner[]){SILENT, SILENT}, 2);
  CHECK(!result.has_winner);
  CHECK(result.milliseconds >= 8250 && result.milliseconds < 8260);
  CHECK(!strcmp(result.race.cause, "it does not answer"));
}
