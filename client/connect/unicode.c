#include "connect/unicode.h"

#include <string.h>

#include "core/text.h"

static void append_character(Buffer *text, uint32_t code) {
  static const uint8_t markers[] = {0x00, 0xc0, 0xe0, 0xf0};
  int extra = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  mc_buffer_number(text, markers[extra] | code >> 6 * extra, 1);
  while (extra-- > 0) mc_buffer_number(text, 0x80 | (code >> 6 * extra & 0x3f), 1);
}

static uint32_t read_unit(Reader *file, bool big_endian) {
  uint32_t unit = (uint32_t)mc_read_number(file, 2);
  return big_endian ? (unit >> 8 | unit << 8) & 0xffff : unit;
}

static bool decode_utf16(Reader file, bool big_endian, Buffer *text) {
  while (file.left > 0 && !file.failed) {
    uint32_t code = read_unit(&file, big_endian);
    if (code >= 0xd800 && code < 0xe000) {
      uint32_t low = read_unit(&file, big_endian);
      if (code >= 0xdc00 || low < 0xdc00 || low >= 0xe000) return false;
      code = 0x10000 + ((code & 0x3ff) << 10 | (low & 0x3ff));
    }
    append_character(text, code);
  }
  return !file.failed;
}

bool unicode_decode(Reader file, Buffer *text) {
  Reader start = file;
  uint32_t mark = read_unit(&start, false);
  if (mark != 0xfeff && mark != 0xfffe) mc_buffer_append(text, file.next, file.left);
  else if (!decode_utf16(file, mark == 0xfffe, text)) return false;
  bool has_zero = memchr(mc_buffer_bytes(text), 0, text->size) != NULL;
  mc_buffer_number(text, 0, 1);
  return !has_zero && !text->failed;
}

bool unicode_is_utf8(const char *text) {
  for (size_t left = strlen(text), length; left > 0; left -= length, text += length) {
    length = mc_utf8_length((const uint8_t *)text, left);
    if (length == 0) return false;
  }
  return true;
}

static size_t prefix_length(const char *text, const char *const *prefixes) {
  for (; *prefixes; prefixes++) {
    if (strncmp(text, *prefixes, strlen(*prefixes)) == 0) return strlen(*prefixes);
  }
  return 0;
}

size_t unicode_space_length(const char *text) {
  /* Also the end-of-file mark of DOS, no-break, zero-width and ideographic spaces, and the direction marks that come
   * with a path copied from Explorer's properties. */
  static const char *const spaces[] = {" ", "\t", "\x1a", "\xc2\xa0", "\xe2\x80\x8b", "\xe2\x80\xaf", "\xe3\x80\x80",
                                       "\xe2\x80\xaa", "\xe2\x80\xac", "\xe2\x80\x8e", "\xef\xbb\xbf", NULL};
  return prefix_length(text, spaces);
}

size_t unicode_quote_length(const char *text) {
  static const char *const quotes[] = {"\"", "'", "\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x98", "\xe2\x80\x99", NULL};
  return prefix_length(text, quotes);
}

char *unicode_trim(char *text) {
  while (unicode_space_length(text)) text += unicode_space_length(text);
  char *end = text;
  for (char *at = text; *at;) {
    size_t space = unicode_space_length(at);
    at += space ? space : 1;
    if (!space) end = at;
  }
  *end = '\0';
  return text;
}
