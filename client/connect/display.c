#include "connect/display.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>
#include <time.h>

#include "connect/system.h"
#include "io/net.h"

enum { QUEUE_SIZE = 1 << 16, LINE_LIMIT = 1200, WRITE_INTERVAL_MS = 40 };

/* The main thread adds to the ring, and the writer takes from it. */
static struct {
  char ring[QUEUE_SIZE];
  atomic_size_t added, taken;
  atomic_bool is_stopping;
  Thread *writer;
  size_t dropped;
  bool is_terminal;
  char status[STATUS_LIMIT], contact[256];
} display;

static void write_queue(void *unused) {
  (void)unused;
  for (;;) {
    bool is_last = display.is_stopping;
    size_t taken = display.taken, added = display.added;
    if (taken == added && is_last) return;
    if (taken == added) mc_net_poll(NULL, 0, WRITE_INTERVAL_MS);
    while (taken != added) {
      char text[LINE_LIMIT + 2 * STATUS_LIMIT];
      size_t length = 0;
      while ((text[length++] = display.ring[taken++ % QUEUE_SIZE]) != '\0') continue;
      system_write(stdout, text);
      display.taken = taken;
    }
  }
}

static bool enqueue(const char *text) {
  size_t size = strlen(text) + 1, added = display.added;
  if (added - display.taken + size > QUEUE_SIZE) return false;
  for (size_t i = 0; i < size; i++) display.ring[(added + i) % QUEUE_SIZE] = text[i];
  display.added = added + size;
  return true;
}

bool display_start(void) {
  display.is_terminal = system_terminal_width() > 0;
  display.writer = system_thread_start(write_queue, NULL);
  return display.writer != NULL;
}

void display_stop(void) {
  display_status("");
  display.is_stopping = true;
  system_thread_join(display.writer);
}

bool display_is_terminal(void) { return display.is_terminal; }

/* Erases with spaces, which also works in consoles without escape sequences. */
static bool draw(const char *line, const char *status) {
  char text[LINE_LIMIT + 2 * STATUS_LIMIT];
  if (!display.is_terminal) return enqueue(line);
  snprintf(text, sizeof text, "\r%*s\r%s%s", (int)strlen(display.status), "", line, status);
  return enqueue(text);
}

void display_status(const char *text) {
  char status[STATUS_LIMIT];
  if (!display.is_terminal) return;
  /* A line that wraps cannot be redrawn. */
  snprintf(status, sizeof status, "%.*s", (int)system_terminal_width() - 1, text);
  if (strcmp(status, display.status) != 0 && draw("", status)) memcpy(display.status, status, sizeof status);
}

static bool show(const char *label, const char *message) {
  char clock[16], line[LINE_LIMIT - 4];
  time_t now = time(NULL);
  strftime(clock, sizeof clock, "%H:%M:%S", localtime(&now));
  snprintf(line, sizeof line, "%s %s%.1024s\n", clock, label, message);
  return draw(line, display.status);
}

void display_log(void *context, MeshLevel level, const char *message) {
  (void)context;
  if (display.dropped > 0) {
    char notice[96];
    snprintf(notice, sizeof notice, "%zu messages were dropped while the output was blocked.", display.dropped);
    if (show("Warning: ", notice)) display.dropped = 0;
  }
  if (!show(level == MESH_ERROR ? "Error: " : level == MESH_WARNING ? "Warning: " : "", message)) display.dropped++;
  if (level == MESH_ERROR && display.contact[0]) show("For help: ", display.contact);
}

void display_say(MeshLevel level, const char *format, ...) {
  char message[1024];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(message, sizeof message, format, arguments);
  va_end(arguments);
  display_log(NULL, level, message);
}

void display_contact(const char *contact) {
  if (strcmp(contact, display.contact) == 0) return;
  snprintf(display.contact, sizeof display.contact, "%s", contact);
  if (contact[0]) show("Support: ", contact);
}

/* The important parts come first, for narrow terminals. Eight digits identify a host. */
void display_describe(const MeshStatus *status, char text[STATUS_LIMIT]) {
  static const char *const qualities[] = {"measuring", "good", "fair", "poor"};
  AddressText door = mc_address_text(status->door);
  if (status->state == MESH_CONNECTING) {
    snprintf(text, STATUS_LIMIT, "connecting to %s", door.text);
  } else if (status->state == MESH_RESUMING) {
    snprintf(text, STATUS_LIMIT, "connection interrupted, resuming");
  } else if (status->direct) {
    snprintf(text, STATUS_LIMIT, "direct connection to %s, no failover", door.text);
  } else {
    char place[48] = "entering", ping[32] = "";
    if (status->map[0]) snprintf(place, sizeof place, "%s on host %08" PRIx64, status->map, status->map_host >> 32);
    if (status->round_trip_us) snprintf(ping, sizeof ping, "ping %u ms, ", (unsigned)(status->round_trip_us + 500) / 1000);
    snprintf(text, STATUS_LIMIT, "%s, %s%s, door %08" PRIx64 ", %s", place, ping, qualities[status->quality],
             status->door_host >> 32,
             !status->resumable ? "no failover" : status->spare_host ? "spare ready" : "no spare");
  }
}
