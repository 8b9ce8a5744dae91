#include "core/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void mc_log(const Log *log, MeshLevel level, const char *format, ...) {
  if (!log->write) return;
  char message[1024];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(message, sizeof message, format, arguments);
  va_end(arguments);
  log->write(log->context, level, message);
}

AddressText mc_address_text(MeshAddress address) {
  AddressText result;
  snprintf(result.text, sizeof result.text, "%u.%u.%u.%u:%u", address.ip[0], address.ip[1], address.ip[2],
           address.ip[3], address.port);
  return result;
}

/* Returns the text after the number and its terminator, or NULL. */
static const char *parse_number(const char *text, char terminator, uint32_t limit, uint32_t *value) {
  size_t digits = strspn(text, "0123456789");
  if (digits == 0 || digits > 5 || text[digits] != terminator) return NULL;
  *value = 0;
  for (size_t i = 0; i < digits; i++) *value = *value * 10 + (uint32_t)(text[i] - '0');
  return *value <= limit ? text + digits + 1 : NULL;
}

bool mc_parse_port(const char *text, uint16_t *port) {
  uint32_t value;
  if (!parse_number(text, '\0', UINT16_MAX, &value)) return false;
  *port = (uint16_t)value;
  return true;
}

bool mesh_address_parse(const char *text, MeshAddress *address) {
  for (size_t i = 0; i < 4; i++) {
    uint32_t value;
    text = parse_number(text, i < 3 ? '.' : ':', UINT8_MAX, &value);
    if (!text) return false;
    address->ip[i] = (uint8_t)value;
  }
  return mc_parse_port(text, &address->port);
}

size_t mc_utf8_length(const uint8_t *bytes, size_t size) {
  uint8_t first = bytes[0];
  if (first < 0x80) return 1;
  size_t length = first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0;
  if (length == 0 || length > size) return 0;
  uint8_t low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
  uint8_t high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
  if (bytes[1] < low || bytes[1] > high) return 0;
  for (size_t i = 2; i < length; i++) {
    if ((bytes[i] & 0xc0) != 0x80) return 0;
  }
  return length;
}

void mc_copy_printable(char *to, const uint8_t *bytes, size_t size) {
  size_t at = 0;
  while (at < size && bytes[at] != 0) {
    size_t length = mc_utf8_length(bytes + at, size - at);
    if (length == 0 || bytes[at] < 0x20 || bytes[at] == 0x7f || (bytes[at] == 0xc2 && bytes[at + 1] < 0xa0)) {
      to[at++] = '?';
      continue;
    }
    memcpy(to + at, bytes + at, length);
    at += length;
  }
  to[at] = '\0';
}
