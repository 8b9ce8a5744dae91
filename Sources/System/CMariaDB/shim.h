#if __has_include(<mariadb/mysql.h>)
#include <mariadb/mysql.h>
#elif __has_include(<mysql/mysql.h>)
#include <mysql/mysql.h>
#else
#error "MariaDB's client headers not found. Run bootstrap/test, or: sudo apt-get install libmariadb-dev"
#endif
// Oracle's client has other structures under the same names.
#ifndef MARIADB_PACKAGE_VERSION_ID
#error "These headers are MySQL's, not MariaDB's: install MariaDB Connector/C"
#endif
