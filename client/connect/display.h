/* Shows messages and the status: a line that is redrawn on a terminal, and log lines elsewhere.
 * A thread does the writing, because a click in a Windows console or a full pipe blocks the writer. */
#ifndef CONNECT_DISPLAY_H
#define CONNECT_DISPLAY_H

#include "core/text.h"

enum { STATUS_LIMIT = 256 };

bool display_start(void);
/* Waits until everything is written. */
void display_stop(void);
bool display_is_terminal(void);

void display_say(MeshLevel level, const char *format, ...) MC_PRINTF(2);
/* A MeshLog. */
void display_log(void *context, MeshLevel level, const char *message);
/* Has no effect without a terminal. */
void display_status(const char *text);
/* Shown once, and then after each error. */
void display_contact(const char *contact);

void display_describe(const MeshStatus *status, char text[STATUS_LIMIT]);

#endif
