/* Text as Windows editors save it, and as it arrives when pasted from a web page. */
#ifndef CONNECT_UNICODE_H
#define CONNECT_UNICODE_H

#include "core/bytes.h"

/* Converts UTF-16 with a byte order mark to UTF-8, passes other text through, and appends a zero. Returns false if
 * the file is not text. */
bool unicode_decode(Reader file, Buffer *text);
bool unicode_is_utf8(const char *text);
/* Both return the length of such a character at the start of `text`, or 0. A byte order mark counts as a space. */
size_t unicode_space_length(const char *text);
size_t unicode_quote_length(const char *text);
char *unicode_trim(char *text);

#endif
