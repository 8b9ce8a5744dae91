#include "connect/race.h"

#include <assert.h>

#include "core/tunnel.h"

static const uint64_t HEAD_START = 250 * MILLISECOND;
/* Counted from the start of the last attempt. */
static const uint64_t CONNECT_TIMEOUT = 8 * SECOND;

static bool has_more(const Race *race) { return race->started < race->addresses.count; }
static bool is_running(const Race *race, size_t i) { return i < race->started && race->sockets[i] != NO_SOCKET; }

static size_t running_count(const Race *race) {
  size_t count = 0;
  for (size_t i = 0; i < RACE_SOCKETS; i++) count += is_running(race, i);
  return count;
}

static void fail(Race *race, size_t i, const char *cause, uint64_t now) {
  mc_net_close(&race->sockets[i]);
  race->failed = race->addresses.list[i];
  race->cause = cause;
  race->next_at = now;
}

static void start_due(Race *race, uint64_t now) {
  while (has_more(race) && now >= race->next_at) {
    size_t i = race->started++;
    race->next_at = now + HEAD_START;
    race->give_up_at = now + CONNECT_TIMEOUT;
    race->sockets[i] = mc_net_connect(race->addresses.list[i]);
    if (race->sockets[i] == NO_SOCKET) fail(race, i, mc_net_error(), now);
  }
}

void race_start(Race *race, Addresses addresses, uint64_t now) {
  assert(addresses.count > 0);
  *race = (Race){.addresses = addresses};
  start_due(race, now);
}

int race_interests(const Race *race, MeshSocket sockets[RACE_SOCKETS], uint64_t now) {
  for (size_t i = 0; i < RACE_SOCKETS; i++) {
    bool runs = is_running(race, i);
    sockets[i] = (MeshSocket){runs ? race->sockets[i] : NO_SOCKET, false, runs};
  }
  uint64_t due = has_more(race) ? race->next_at : race->give_up_at;
  return running_count(race) == 0 || due <= now ? 0 : (int)((due - now) / MILLISECOND) + 1;
}

bool race_serve(Race *race, const MeshSocket ready[RACE_SOCKETS], uint64_t now, Socket *winner) {
  *winner = NO_SOCKET;
  for (size_t i = 0; i < RACE_SOCKETS; i++) {
    if (!is_running(race, i)) continue;
    if (!ready[i].write) {
      if (!has_more(race) && now >= race->give_up_at) fail(race, i, "it does not answer", now);
    } else if (mc_net_is_connected(race->sockets[i])) {
      *winner = race->sockets[i];
      race->sockets[i] = NO_SOCKET;
      race_free(race);
      return true;
    } else {
      fail(race, i, mc_net_error(), now);
    }
  }
  start_due(race, now);
  return running_count(race) == 0;
}

void race_free(Race *race) {
  for (size_t i = 0; i < race->started; i++) mc_net_close(&race->sockets[i]);
}
