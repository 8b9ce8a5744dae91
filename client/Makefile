# Builds libmeshclient and mesh-connect. Needs a C11 compiler, libsodium and zlib.
#   make [BUILD=dir] [STATIC=1]              STATIC=1 links libsodium and zlib into mesh-connect
#   make install [PREFIX=dir] [DESTDIR=dir]
# For Windows, see ./build-windows.

VERSION := $(shell sed -n 's/.*static let text = "\(.*\)"/\1/p' ../Sources/Operator/Control/ProductVersion.swift)
BUILD ?= ../.build-client/native
PREFIX ?= /usr/local
LIBDIR ?= $(PREFIX)/lib
CFLAGS ?= -O2
PKG_CONFIG ?= pkg-config
DEPENDENCY_CFLAGS ?= $(shell $(PKG_CONFIG) --cflags libsodium zlib)
DEPENDENCY_LIBS ?= $(or $(shell $(PKG_CONFIG) --libs libsodium zlib),$(error Install libsodium-dev, zlib1g-dev and pkg-config))

ifneq (,$(findstring mingw,$(shell $(CC) -dumpmachine)))
  OTHER := posix
  EXE := .exe
  SHARED := $(BUILD)/meshclient.dll
  SYSTEM_CFLAGS := -D_WIN32_WINNT=0x0601 -D__USE_MINGW_ANSI_STDIO=1
  SYSTEM_LIBS := -lws2_32
  SHARED_FLAGS := -static -Wl,--out-implib,$(BUILD)/libmeshclient.dll.a
  PROGRAM_FLAGS := -municode -static
  $(BUILD)/shared/%.o: SYSTEM_CFLAGS += -DMESH_BUILDING_DLL
  SHARED_OBJECTS = $(LIBRARY:%.c=$(BUILD)/shared/%.o)
else
  OTHER := windows
  SHARED := $(BUILD)/libmeshclient.so.0
  SYSTEM_CFLAGS := -D_XOPEN_SOURCE=700 -D_FILE_OFFSET_BITS=64 -fPIC -fvisibility=hidden -fstack-protector-strong
  SHARED_FLAGS := -Wl,-soname,libmeshclient.so.0 -Wl,-z,relro,-z,now
  PROGRAM_FLAGS := -pthread -Wl,-z,relro,-z,now
  SHARED_OBJECTS = $(LIBRARY_OBJECTS)
endif

LIBRARY := $(filter-out %_$(OTHER).c,$(wildcard core/*.c io/*.c))
PROGRAM := $(filter-out %_$(OTHER).c,$(wildcard connect/*.c))
LIBRARY_OBJECTS := $(LIBRARY:%.c=$(BUILD)/%.o)
PROGRAM_LIBS = $(if $(STATIC),-Xlinker -Bstatic $(DEPENDENCY_LIBS) -Xlinker -Bdynamic,$(DEPENDENCY_LIBS)) $(SYSTEM_LIBS)
COMPILE := $(CC) -std=c11 -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-missing-field-initializers -I. -Iinclude \
  -DMESH_VERSION='"$(VERSION)"' $(DEPENDENCY_CFLAGS) $(CPPFLAGS) $(CFLAGS)

.PHONY: all install clean
all: $(BUILD)/mesh-connect$(EXE) $(BUILD)/libmeshclient.a $(SHARED)

$(BUILD)/%.o: %.c Makefile
	@mkdir -p $(@D)
	$(COMPILE) $(SYSTEM_CFLAGS) -MMD -MP -c $< -o $@

$(BUILD)/shared/%.o: %.c Makefile
	@mkdir -p $(@D)
	$(COMPILE) $(SYSTEM_CFLAGS) -MMD -MP -c $< -o $@

$(BUILD)/libmeshclient.a: $(LIBRARY_OBJECTS)
	rm -f $@
	$(AR) rcs $@ $^

$(SHARED): $(SHARED_OBJECTS)
	$(CC) $(CFLAGS) $(LDFLAGS) -shared $(SHARED_FLAGS) $^ $(DEPENDENCY_LIBS) $(SYSTEM_LIBS) -o $@

$(BUILD)/mesh-connect$(EXE): $(PROGRAM:%.c=$(BUILD)/%.o) $(BUILD)/libmeshclient.a
	$(CC) $(CFLAGS) $(LDFLAGS) $(PROGRAM_FLAGS) $^ $(PROGRAM_LIBS) -o $@

$(BUILD)/unit-tests: $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/*.c)) \
    $(patsubst %,$(BUILD)/connect/%.o,race rewrite settings unicode) $(BUILD)/libmeshclient.a
	$(CC) $(CFLAGS) $(LDFLAGS) $^ $(DEPENDENCY_LIBS) -o $@

install: all
	install -d "$(DESTDIR)$(PREFIX)/bin" "$(DESTDIR)$(PREFIX)/include" "$(DESTDIR)$(PREFIX)/share/man/man1" \
	  "$(DESTDIR)$(LIBDIR)/pkgconfig"
	install -m 755 $(BUILD)/mesh-connect$(EXE) "$(DESTDIR)$(PREFIX)/bin"
	install -m 644 include/meshclient.h include/meshclient.hpp "$(DESTDIR)$(PREFIX)/include"
	install -m 644 $(BUILD)/libmeshclient.a "$(DESTDIR)$(LIBDIR)"
ifdef EXE
	install -m 755 $(SHARED) "$(DESTDIR)$(PREFIX)/bin"
	install -m 644 $(BUILD)/libmeshclient.dll.a "$(DESTDIR)$(LIBDIR)"
else
	install -m 644 $(SHARED) "$(DESTDIR)$(LIBDIR)"
	ln -sf libmeshclient.so.0 "$(DESTDIR)$(LIBDIR)/libmeshclient.so"
endif
	gzip -n9 <mesh-connect.1 >"$(DESTDIR)$(PREFIX)/share/man/man1/mesh-connect.1.gz"
	sed -e 's|@PREFIX@|$(PREFIX)|; s|@LIBDIR@|$(LIBDIR)|; s|@VERSION@|$(VERSION)|' \
	  -e 's|@PRIVATE@|$(strip -lsodium -lz $(SYSTEM_LIBS))|; /^\(prefix\|libdir\)=/s/ /\\ /g' \
	  meshclient.pc.in >"$(DESTDIR)$(LIBDIR)/pkgconfig/meshclient.pc"

clean:
	rm -rf $(addprefix $(BUILD)/,core io connect shared tests unit-tests mesh-connect$(EXE) libmeshclient.* meshclient.dll)

-include $(wildcard $(BUILD)/*/*.d $(BUILD)/shared/*/*.d)
