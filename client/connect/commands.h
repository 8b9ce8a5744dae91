/* The two things that mesh-connect does. Both return the exit status. */
#ifndef CONNECT_COMMANDS_H
#define CONNECT_COMMANDS_H

#include "connect/settings.h"

enum { EXIT_FILES_DIFFER = 1, EXIT_USAGE = 64, EXIT_UNAVAILABLE = 69, EXIT_SETTINGS = 78 };

int run_proxy(const Settings *settings, MeshClient *client);
/* Asks the remembered doors if `door` is NULL. */
int run_check(const Settings *settings, MeshClient *client, const MeshAddress *door);

#endif
