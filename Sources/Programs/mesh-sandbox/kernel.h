#ifndef MESH_KERNEL_H
#define MESH_KERNEL_H

// The C library has no function for it.
enum { CALL_RESTRICT_SELF = 446 };

// The first Landlock versions that restrict signals and connections to Unix sockets.
enum { ABI_SIGNALS = 6, ABI_UNIX_SOCKETS = 9 };

#endif
