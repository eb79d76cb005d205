# Holdfast. `make help` lists the main targets; docs/reference/packages.md has the variables.
#
# CC, CFLAGS, CPPFLAGS, LDFLAGS and LDLIBS are the caller's, from the environment or the command
# line. They come after the flags that the build needs (OWN_...), so they can override those.
# MODE=release is what is installed; MODE=debug has ASan and UBSan. WERROR=-Werror makes warnings
# errors, as in CI. V=1 shows the commands. OUT=DIR links the programs into another directory.
#
# Only `make deps`, `make run` and `make test` install packages.
#
# This file builds the product, and sealed/sealed.mk the rules of earlier releases. packaging/install.mk
# installs both, and tests/tests.mk tests them.

# Searching the built-in rules for every header would take seconds.
MAKEFLAGS += --no-builtin-rules

V        =
Q       := $(if $(V),,@)
MODE    ?= release
WERROR  ?=
BUILD   := build/$(MODE)
OUT     := $(BUILD)
PREFIX  ?= /usr/local
PKG_CONFIG ?= pkg-config
export CC PKG_CONFIG

# In a fresh tree, `make run` and `make test` compile without the optimizer, in half the time. Every
# other goal compiles again with it, and these two then keep using those objects.
BUILT_WITH := $(file <$(BUILD)/flags)
ifeq ($(filter-out run test,$(or $(MAKECMDGOALS),all))$(filter-out unoptimized,$(firstword $(BUILT_WITH))),)
ifeq ($(MODE) $(origin CFLAGS),release undefined)
export UNOPTIMIZED ?= unoptimized
endif
endif
# The other modes have flags of their own, also when `make test` builds them. They share the sealed rules.
SEALED_UNOPTIMIZED := $(if $(UNOPTIMIZED),unoptimized)
ifneq ($(MODE),release)
override UNOPTIMIZED :=
endif

# The code relies on an initializer to clear all of a union, as in `struct command`. GCC clears only
# the member that is named, unless it gets this option. clang builds the fuzzers: it clears all, and
# does not know the option.
LANGUAGE_FLAGS := -std=gnu23 $(if $(filter fuzz,$(MODE)),,-fzero-init-padding-bits=all)

WARNINGS := -Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes \
    -Wvla -Wformat=2 -Wundef $(WERROR)

OWN_CPPFLAGS := -I. -D_GNU_SOURCE
OWN_CFLAGS   := $(LANGUAGE_FLAGS) -pthread -fno-omit-frame-pointer -fvisibility=hidden -fPIC $(WARNINGS)
OWN_LDFLAGS  := -pthread -Wl,--build-id
ifeq ($(MODE),debug)
CFLAGS       ?= -g1 -O1
OWN_CPPFLAGS += -DFULL_TABLE_LOG2=5U -DCHECK_INVARIANTS
OWN_CFLAGS   += -fsanitize=address,undefined -fno-sanitize-recover=undefined
OWN_LDFLAGS  += -fsanitize=address,undefined
else ifeq ($(MODE),fuzz)
CFLAGS       ?= -g1 -O1
OWN_CPPFLAGS += -DCHECK_INVARIANTS
OWN_CFLAGS   += -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined
OWN_LDFLAGS  += -fsanitize=address,undefined
else ifeq ($(MODE),valgrind)
CFLAGS       ?= -g -O1
else
# -g1 gives backtraces their lines. Full debug information would take a sixth longer to compile.
CFLAGS       ?= -g1 $(if $(UNOPTIMIZED),-O0,-O2)
ifneq ($(UNOPTIMIZED),)
# The tests spend most of their time in this code.
$(BUILD)/base/%.o $(BUILD)/groupmgr/%.o: LAST += -O1
# By this symbol the benchmarks know the build, and refuse it: tests/lib/optimized.py.
$(OUT)/holdfastd: private LINK_FLAGS = -Wl,--defsym=holdfast_is_unoptimized=0
endif
# -fhardened also clears local variables, except for large buffers with the attribute `uninitialized`.
# It would warn about each of its parts that the caller's flags override, or that -O0 rules out.
OWN_CFLAGS   += -fhardened -Wno-hardened
OWN_LDFLAGS  += -Wl,-z,relro,-z,now
endif

# --------------------------------------------------------------- libraries
# scripts/deps checks that they are there. Each LIB_ variable can be given, too.
libs = $(shell $(PKG_CONFIG) --libs $(1))
LIB_raft      ?= $(call libs,raft)
LIB_uv        ?= $(call libs,libuv)
LIB_ini       ?= $(call libs,inih)
LIB_json      ?= $(call libs,jansson)
LIB_tls       ?= $(call libs,gnutls)
LIB_http      ?= $(call libs,libmicrohttpd)
LIB_z         ?= $(call libs,zlib)
LIB_pam       ?= $(shell $(PKG_CONFIG) --silence-errors --libs pam || echo -lpam)
LIB_criterion ?= $(call libs,criterion)
# The flags of a library: its LIB_ variable, or else what pkg-config has for that name.
library = $(if $(filter undefined,$(origin LIB_$(1))),$(call libs,$(1)),$(LIB_$(1)))
TYPE_LIBS := $(foreach list,$(wildcard resources/types/*/libs),$(file <$(list)))
# The libraries' headers are system headers: the inline functions of libraft and msgpack-c do not
# compile without warnings under -Wconversion. Of msgpack-c and xxHash only the headers are used;
# the module of msgpack-c was renamed in its version 6.
MODULES := raft libuv inih jansson gnutls libmicrohttpd zlib pam libxxhash msgpack-c msgpack criterion \
    $(TYPE_LIBS)
LIB_CPPFLAGS := $(shell for module in $(sort $(MODULES)); do \
    $(PKG_CONFIG) --silence-errors --cflags-only-I $$module; done 2>/dev/null)
LIB_INCLUDES := $(patsubst -I%,-isystem %,$(sort $(filter-out -I/usr/include,$(LIB_CPPFLAGS))))
OWN_CPPFLAGS += $(LIB_INCLUDES)

# ----------------------------------------------------------------- recipes
# FIRST and LAST are flags of single objects.
COMPILER = $(CC) $(FIRST) $(OWN_CPPFLAGS) $(CPPFLAGS) $(OWN_CFLAGS) $(CFLAGS) $(LAST)
define compile
@mkdir -p $(@D)
@$(if $(V),,echo "  CC    $@")
$(Q)$(COMPILER) -MMD -MP -c -o $@ $<
endef

$(BUILD)/%.o: %.c $(BUILD)/flags
	$(compile)

# $(call program,FILE,OBJECTS AND ARCHIVES,LIBRARIES) declares a program or a shared library.
# LINK_FLAGS are flags of single programs.
program = $(eval $(link_rule))
define link_rule
$(1): $(2)
	@mkdir -p $$(@D)
	@$$(if $$(V),,echo "  LINK  $$@")
	$$(Q)$$(CC) $$(CFLAGS) $$(OWN_LDFLAGS) $$(LDFLAGS) -o $$@ $$(filter %.o,$$^) \
	    -Wl,--start-group $$(filter %.a,$$^) -Wl,--end-group \
	    $$(LINK_FLAGS) $$(foreach name,$(3),$$(call library,$$(name))) -lm $$(LDLIBS)
endef

# $(call archive,NAME,SOURCES[,DIRECTORY OF THE OBJECTS]) declares a thin archive, and returns its
# path. It depends on the sources' directories, so that the object of a deleted file leaves it.
archive = $(eval $(archive_rule))$(BUILD)/$(1).a
define archive_rule
$(BUILD)/$(1).a: $(patsubst %.c,$(or $(3),$(BUILD))/%.o,$(2)) $(addsuffix .,$(sort $(dir $(2))))
	$$(Q)rm -f $$@ && $$(AR) qcsT $$@ $$(filter %.o,$$^)
endef

# Another make, on all processors unless the caller has given -j. MFLAGS has only the options, whereas
# MAKEFLAGS also has the words of the command line's variables.
# `make -n` runs the lines that start another make, so such a line must change nothing itself.
SUBMAKE = $(MAKE) --no-print-directory $(if $(filter -j%,$(MFLAGS)),,-j$(or $(JOBS),$$(nproc)))
# After `sudo make ...`, the owner of the checkout must still be able to build and to clean.
GIVE_BACK = [ "$${SUDO_UID:-}" != "$$(stat -c %u Makefile)" ] || [ "$$(id -u)" != 0 ] || \
    chown -hR --reference=Makefile build

# Goals that remove or build the same files must not run side by side. Each still uses -j within.
ifneq ($(and $(filter 0,$(MAKELEVEL)),$(word 2,$(MAKECMDGOALS)),$(filter all clean install,$(MAKECMDGOALS))),)
.NOTPARALLEL:
endif

.PHONY: all
all:
	@scripts/deps --check
	@+$(SUBMAKE) build faults-build manuals
	@sealed/sources require || true

# Objects are compiled again when the compiler or its flags change. Installing takes what was built,
# since `sudo make install` and packagers' tools often lack the variables of the build, but never
# the unoptimized objects of `make run`.
FLAGS := $(strip $(UNOPTIMIZED) $(CC) $(LANGUAGE_FLAGS) $(CPPFLAGS) $(CFLAGS) $(LDFLAGS) $(LDLIBS))
ifeq ($(and $(filter install%,$(MAKECMDGOALS)),$(filter-out unoptimized,$(firstword $(BUILT_WITH)))),)
ifneq ($(BUILT_WITH),$(FLAGS))
.PHONY: $(BUILD)/flags
endif
endif
$(BUILD)/flags:
	@mkdir -p $(@D)
	@printf '%s\n' '$(subst ','\'',$(FLAGS))' >$@

# ------------------------------------------------------------- directories
# A new file needs no entry here. `sources` finds the files of directories, at any depth.
sources = $(sort $(filter-out %/main.c,$(wildcard $(1:=/*.c))) \
    $(foreach below,$(wildcard $(1:=/*/.)),$(call sources,$(below:/.=))))
objects = $(patsubst %.c,$(BUILD)/%.o,$(1))
whole   = $(call objects,$(call sources,$(1)))

# A directory of resources/types/ makes a driver if it has a driver.c, and else a handler within the
# monitor. The file `libs` names a driver's libraries, as pkg-config knows them.
DRIVER_NAMES  := $(patsubst resources/types/%/driver.c,%,$(wildcard resources/types/*/driver.c))
driver_sources = $(call sources,$(1:%=resources/types/%))

STORE_SOURCES := node/quorum/witness/pair/stores

# A program takes from an archive only what it calls.
BASE       := $(call archive,base,$(call sources,base))
NET        := $(call archive,net,$(call sources,net))
GROUPMGR   := $(call archive,groupmgr,$(call sources,groupmgr))
RESOURCES  := $(call archive,resources,$(filter-out $(call driver_sources,$(DRIVER_NAMES)), \
                  $(call sources,resources)))
# Clients use only these parts of those two, so that they can be built without the rest.
STATE      := $(call archive,state,$(call sources,groupmgr/state))
SCHEMA     := $(call archive,schema,$(call sources,resources/schema))
API        := $(call archive,api,$(call sources,api))
NODE       := $(call archive,node,$(filter-out $(STORE_SOURCES)/%,$(call sources,node)))
COMMON     := $(call archive,common,$(call sources,clients/common))
DEFINITION := $(call archive,definition,$(call sources,clients/definition clients/routines))
CLI        := $(call archive,cli,$(call sources,clients/cli))
WEB        := $(call archive,web,$(call sources,clients/web))
# These two are linked whole, because their callers are outside: consensus/ replaces functions that
# libraft calls, and clients/clusapi/ exports the C API.
CONSENSUS  := $(call whole,consensus)
CLUSAPI    := $(call objects,$(filter-out clients/clusapi/dll/%,$(call sources,clients/clusapi)))

# ---------------------------------------------------------------- programs
DAEMON      := $(NODE) $(API) $(CONSENSUS) $(RESOURCES) $(GROUPMGR) $(NET) $(BASE)
DAEMON_LIBS := raft ini z uv tls expat
CLIENT      := $(DEFINITION) $(COMMON) $(API) $(SCHEMA) $(STATE) $(NET) $(BASE)
CLI_LIBS    := tls expat z
WEB_LIBS    := http ini z tls
PAGE        := $(BUILD)/clients/web/page.o $(BUILD)/clients/web/schemas.o
DRIVERS     := $(DRIVER_NAMES:%=$(OUT)/drivers/%)
STORES      := $(OUT)/stores/share $(OUT)/stores/bucket
PROGRAMS    := $(DRIVERS) $(STORES) $(addprefix $(OUT)/,holdfastd holdfast-monitor holdfast holdfast-web \
                   holdfast-web-login libclusapi.so pam_holdfast.so)

.PHONY: build
build: $(PROGRAMS) $(BUILD)/clusapi.pc spellings

$(call program,$(OUT)/holdfastd,$(BUILD)/node/main.o $(DAEMON),$(DAEMON_LIBS))
# The monitor must not use GnuTLS, whose initialization would cost each guardian 5 ms.
$(call program,$(OUT)/holdfast-monitor,$(BUILD)/resources/main.o $(RESOURCES) $(NET) $(BASE),uv)
$(foreach name,$(DRIVER_NAMES),$(call program,$(OUT)/drivers/$(name), \
    $(call objects,$(call driver_sources,$(name))) $(RESOURCES) $(NET) $(BASE), \
    $(strip $(file <resources/types/$(name)/libs))))
# The programs that use the store of a tiebreaker. A share does not need libcurl.
store_objects = $(call objects,$(wildcard $(STORE_SOURCES)/*.c $(STORE_SOURCES)/$(1)/*.c))
$(call program,$(OUT)/stores/share,$(call store_objects,share) $(BASE))
$(call program,$(OUT)/stores/bucket,$(call store_objects,bucket) $(BASE),libcurl tls)
$(call program,$(OUT)/holdfast,$(BUILD)/clients/cli/main.o $(CLI) $(CLIENT),$(CLI_LIBS))
$(call program,$(OUT)/holdfast-web,$(BUILD)/clients/web/main.o $(PAGE) $(WEB) $(CLIENT),$(WEB_LIBS))

$(call program,$(OUT)/holdfast-web-login,$(BUILD)/clients/web/login/main.o $(WEB) $(BASE),pam)
# AddressSanitizer wraps crypt_r(), and finds the real one only if it is there before PAM loads it.
ifneq ($(findstring -fsanitize,$(OWN_LDFLAGS) $(LDFLAGS)),)
$(OUT)/holdfast-web-login: private LINK_FLAGS = -Wl,--no-as-needed -lcrypt
endif

$(call program,$(OUT)/libclusapi.so,$(CLUSAPI) $(CLIENT) | $(OUT)/libclusapi.so.0,tls)
# -Bsymbolic-functions: the library calls its own SetEvent(), also if a program has one.
$(OUT)/libclusapi.so: private LINK_FLAGS = -shared -Wl,-soname,libclusapi.so.0,-Bsymbolic-functions
$(OUT)/libclusapi.so.0:
	$(Q)mkdir -p $(@D) && ln -sf libclusapi.so $@
$(BUILD)/clients/clusapi/%.o: FIRST += -Iclients/clusapi/include -DHOLDFAST_C_PRINTF

# The PAM module for HostName. It never has sanitizers, because systemd loads it.
PAM_OBJECTS := $(call objects,resources/os/host_name_pam/main.c resources/os/host_name.c)
$(call program,$(OUT)/pam_holdfast.so,$(PAM_OBJECTS))
$(OUT)/pam_holdfast.so: private LINK_FLAGS = -shared -fno-sanitize=all -Wl,--as-needed
$(PAM_OBJECTS): LAST += -fno-sanitize=all

# The library that holdfast-faults preloads into a node. It never has sanitizers, because the node's
# services load it, too.
SHIM := $(BUILD)/tests/faults-shim.so
.PHONY: faults-build
faults-build: $(SHIM)
$(call program,$(SHIM),$(call whole,clients/faults))
$(SHIM): private LINK_FLAGS = -shared -fno-sanitize=all -Wl,--as-needed
$(BUILD)/clients/faults/%.o: LAST += -fno-sanitize=all

# --------------------------------------------------------- generated files
# Programs for Windows spell the names of its headers in many ways. Git must not have files that
# differ only in case, so the build writes them. Where the file system ignores case, they exist.
SPELLINGS := $(addprefix clients/clusapi/include/,$(shell sed -n 's/^[^#:]*://p' clients/clusapi/spellings))
$(SPELLINGS):
	@header=$$(sed -n 's/^\([^#:]*\):.* $(@F)\( .*\)\{0,1\}$$/\1/p' clients/clusapi/spellings) && { [ -e $@ ] || \
	    echo "#include \"$$header\" /* Made from clients/clusapi/spellings. */" >$@; }
.PHONY: spellings
spellings: $(SPELLINGS)

# The schemas of REST's answers.
$(BUILD)/clients/web/schemas.o: api/generate.py api/reference.txt clients/web/rest/schema.h $(BUILD)/flags
	@mkdir -p $(@D)
	$(Q)api/generate.py --schemas > $(@:.o=.c)
	$(Q)$(COMPILER) -c -o $@ $(@:.o=.c)

# The files of the page, as a table in C. Directories are listed, too, so that a removal counts.
$(BUILD)/clients/web/page.o: scripts/embed clients/web/assets.h $(shell find clients/web/page 2>/dev/null) $(BUILD)/flags
	@mkdir -p $(@D)
	@$(if $(V),,echo "  EMBED $@")
	$(Q)scripts/embed clients/web/page > $(@:.o=.c)
	$(Q)$(COMPILER) --embed-dir=. -c -o $@ $(@:.o=.c)

# For use from the tree; `make install` writes one for $(PREFIX).
VERSION = $(shell sed -n 's/.*define HOLDFAST_VERSION "\(.*\)"/\1/p' base/version.h)
$(BUILD)/clusapi.pc: clients/clusapi/clusapi.pc.in base/version.h
	@mkdir -p $(@D)
	$(Q)sed -e 's|@version@|$(VERSION)|' -e 's|@libdir@|$${pcfiledir}|' \
	    -e 's|@includedir@|$${pcfiledir}/'"$$(realpath --relative-to=$(@D) clients/clusapi/include)|" $< > $@

.PHONY: manuals
manuals: $(BUILD)/manuals/holdfast.1
$(BUILD)/manuals/holdfast.1: scripts/manuals docs/reference/configuration.md docs/how-to/troubleshooting.md docs/reference/test-clusters.md \
                             docs/reference/web.md clients/faults/faults/command.py \
                             packaging/holdfast-postgresql-trial $(PROGRAMS)
	@scripts/manuals $(OUT) $(@D)

# `make generate` rewrites the generated files that are checked in: Python modules, the console's
# types and pages of the manual. Tests fail if one is stale.
$(call program,$(BUILD)/print-tables,$(call whole,clients/python) $(API) $(BASE))
.PHONY: generate python python-build
python: generate
python-build: $(BUILD)/print-tables
generate: python-build $(BUILD)/tests/unit-cli
	$(Q)api/generate.py $(BUILD)/print-tables .
	$(Q)scripts/clusapi-table --write
	$(Q)ACCEPT=1 $(BUILD)/tests/unit-cli --filter 'docs/*'
	$(Q)clients/python/generate.py $(BUILD)/print-tables clients/python/holdfast tests/system/cluster/data/positions.txt

# ----------------------------------------------------------- other targets
.PHONY: run demo-deps demo-build deps clean help
# `make run` builds only the programs that the demo starts. For root, apt meanwhile installs the
# guest's packages. Other users install them first, or the compiler's lines would bury sudo's prompt.
IS_ROOT := $(filter 0,$(shell id -u))
demo-build: spellings $(addprefix $(OUT)/,holdfastd holdfast libclusapi.so drivers/vm holdfast-monitor)
demo-deps:
	@scripts/demo --install
run: $(if $(IS_ROOT),,demo-deps)
	@scripts/deps
	@+$(SUBMAKE) MODE=release $(if $(IS_ROOT),demo-deps) demo-build || { $(GIVE_BACK); exit 1; }
	@$(GIVE_BACK)
	@scripts/demo

# `make deps FOR="test-all portable"`: what these targets need; without FOR, what `make` needs.
deps:
	@scripts/deps $(addprefix --,$(FOR))
clean:
	rm -rf build
	@grep -ls 'Made from clients/clusapi/spellings' $(SPELLINGS) | xargs rm -f

help:
	@echo "make                build; names what is missing, and installs nothing"
	@echo "make deps           install with apt what the build lacks; FOR=test-all: what that target lacks"
	@echo "make run            install what is missing; save a VM on one node, resume it on another"
	@echo "make test           install what is missing; the everyday tests"
	@echo "make test-all       also machines, resource types, browser, packages and sanitizers; as root"
	@echo "make release-check  the gate of a release: the fixed checks that CI does not run; it takes hours"
	@echo "make explore        search for new faults for MINUTES=30; as root"
	@echo "make lint           the linters"
	@echo "make deb            five Debian packages, in build/deb"
	@echo "make dist           a release in build/dist: all packages, as a repository signed with SIGNING_KEY="
	@echo "make install        to PREFIX=/usr/local; make uninstall removes it"
	@echo "make clean          remove build/"
	@echo "The target portable builds only the tarball and the RPMs, image only the container image,"
	@echo "windows only ClusAPI.dll, sealed only the rules of earlier releases, and site only the"
	@echo "manual with search, in build/site."
	@echo "The other targets are in docs/internals/testing.md and docs/internals/benchmarks.md."

include $(wildcard sealed/sealed.mk)
include packaging/install.mk $(wildcard clients/*/*/*.mk)
# The build context of the container image has no tests/.
TEST_RULES = $(wildcard tests/tests.mk)
include $(TEST_RULES)

# Only dependency files of objects are read: another one may name a source that has moved.
-include $(patsubst %.o,%.d,$(shell find $(BUILD) -name '*.o' 2>/dev/null))
