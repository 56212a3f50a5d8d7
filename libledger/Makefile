# Builds libledger in OUT, which then has the layout of an installation. It needs Go and GCC 16 for glibc.
# For another processor, set GOARCH and CC.

GO ?= go
OUT ?= $(abspath ../bin/libledger)
PREFIX ?= /usr/local
CFLAGS ?= -O2

# Go would stop a goroutine with a signal, which is fatal on a thread that has given up its signal stack, as Rust's do
# before their destructors run. The setting has no //go:debug line.
ENGINE_FLAGS = -s -w -X runtime.godebugDefault=asyncpreemptoff=1 \
	-extldflags=-Wl,-soname,libledger-engine.so.1,--version-script=$(CURDIR)/engine/exports.map
COPIES = $(OUT)/include/ledger.h $(OUT)/include/ledger.hpp $(OUT)/lib/pkgconfig/ledger.pc \
	$(OUT)/lib/cmake/Ledger/LedgerConfig.cmake $(OUT)/lib/cmake/Ledger/LedgerConfigVersion.cmake \
	$(OUT)/include/ledger_options.hpp $(OUT)/share/ledger/valgrind.supp

.PHONY: all engine install
all: engine $(OUT)/lib/libledger.so $(COPIES)

# Go decides whether there is work. It sees only the files in engine/, so that directory has links to the headers.
# The loader comes first, because it refuses another C library at once.
engine: $(OUT)/lib/libledger.so
	CGO_ENABLED=1 CC='$(CC)' $(GO) build -trimpath -tags libledger -buildmode=c-shared -ldflags='$(ENGINE_FLAGS)' \
		-o $(OUT)/lib/libledger-engine.so.1 ./engine
	@rm -f $(OUT)/lib/libledger-engine.so.h

# Neither library can be unloaded, so dlclose must leave this one too.
$(OUT)/lib/libledger.so: loader/loader.c $(wildcard loader/*.h) include/ledger.h
	@mkdir -p $(@D)
	$(CC) -std=c23 -Wall -Wextra $(CFLAGS) -fPIC -shared -pthread -Wl,-soname,libledger.so.1,-z,nodelete $(LDFLAGS) \
		-o $@.1 $< -ldl
	ln -sf libledger.so.1 $@

$(OUT)/include/%: include/%
	install -D -m 644 $< $@

$(OUT)/share/ledger/%: package/%
	install -D -m 644 $< $@

FILL_IN = mkdir -p $(@D) && sed "s/@VERSION@/$$(cat ../VERSION)/" $< >$@
$(OUT)/lib/pkgconfig/%: package/% ../VERSION
	$(FILL_IN)
$(OUT)/lib/cmake/Ledger/%: package/% ../VERSION
	$(FILL_IN)

# install replaces a file and does not overwrite it, so a program that is running keeps its library.
install: all
	for file in $(COPIES:$(OUT)/%=%); do install -D -m 644 $(OUT)/$$file '$(DESTDIR)$(PREFIX)'/$$file || exit 1; done
	install -m 755 $(OUT)/lib/libledger.so.1 $(OUT)/lib/libledger-engine.so.1 '$(DESTDIR)$(PREFIX)/lib'
	ln -sf libledger.so.1 '$(DESTDIR)$(PREFIX)/lib/libledger.so'
