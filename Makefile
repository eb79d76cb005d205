# Holdfast. `make help` lists the targets; docs/reference/packages.md has the variables.
#
# CC, CFLAGS, CPPFLAGS, LDFLAGS and LDLIBS are the caller's, from the environment or the command
# line. They come after the flags that the build needs (OWN_...), so they can override those.
# MODE=release is what is installed; MODE=debug has ASan and UBSan. WERROR=-Werror makes warnings
# errors, as in CI. V=1 shows the commands. OUT=DIR links the programs into another directory.
#
# Only `make deps`, `make run` and `make test` install packages.

V        =
Q       := $(if $(V),,@)
MODE    ?= release
WERROR  ?=
BUILD   := build/$(MODE)
OUT     := $(BUILD)
PREFIX  ?= /usr/local
PKG_CONFIG ?= pkg-config
export CC PKG_CONFIG

OWN_CPPFLAGS := -I. -D_GNU_SOURCE
OWN_CFLAGS   := -std=gnu11 -pthread -fno-omit-frame-pointer -fvisibility=hidden -fPIC \
    -Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes \
    -Wvla -Wformat=2 -Wundef $(WERROR)
OWN_LDFLAGS  := -pthread -Wl,--build-id
ifeq ($(MODE),debug)
CFLAGS       ?= -g1 -O1
OWN_CPPFLAGS += -DFULL_TABLE_LOG2=5U
OWN_CFLAGS   += -fsanitize=address,undefined -fno-sanitize-recover=undefined
OWN_LDFLAGS  += -fsanitize=address,undefined
else ifeq ($(MODE),fuzz)
CFLAGS       ?= -g1 -O1
OWN_CFLAGS   += -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined
OWN_LDFLAGS  += -fsanitize=address,undefined
else ifeq ($(MODE),valgrind)
CFLAGS       ?= -g -O1
else
CFLAGS       ?= -g -O2
OWN_CFLAGS   += -fstack-protector-strong
OWN_LDFLAGS  += -Wl,-z,relro,-z,now
# _FORTIFY_SOURCE needs the optimizer, and a distribution may set a level of its own.
ifeq ($(findstring _FORTIFY_SOURCE,$(CPPFLAGS) $(CFLAGS)),)
ifneq ($(filter-out -O0,$(lastword $(filter -O%,$(CFLAGS)))),)
OWN_CPPFLAGS += -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
endif
endif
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
LIBS_NODE      = $(LIB_raft) $(LIB_ini) $(LIB_z) $(LIB_uv) $(LIB_tls)
LIBS_WEB       = $(LIB_http) $(LIB_ini) $(LIB_z) $(LIB_tls)
# The libraries' headers are system headers: the inline functions of libraft and msgpack-c do not
# compile without warnings under -Wconversion. Of msgpack-c and xxHash only the headers are used;
# the module of msgpack-c was renamed in its version 6.
MODULES := raft libuv inih jansson gnutls libmicrohttpd zlib pam libxxhash msgpack-c msgpack criterion \
    $(foreach list,$(wildcard resources/types/*/libs),$(file <$(list)))
LIB_CPPFLAGS := $(shell for module in $(sort $(MODULES)); do \
    $(PKG_CONFIG) --silence-errors --cflags-only-I $$module; done 2>/dev/null)
OWN_CPPFLAGS += $(patsubst -I%,-isystem %,$(sort $(filter-out -I/usr/include,$(LIB_CPPFLAGS))))

# ----------------------------------------------------------------- recipes
# FIRST and LAST are flags of single objects.
COMPILER = $(CC) $(FIRST) $(OWN_CPPFLAGS) $(CPPFLAGS) $(OWN_CFLAGS) $(CFLAGS) $(LAST)
define compile
@mkdir -p $(@D)
@$(if $(V),,echo "  CC    $@")
$(Q)$(COMPILER) -MMD -MP -c -o $@ $<
endef
# $(call link,LIBRARIES AND OPTIONS)
define link
@mkdir -p $(@D)
@$(if $(V),,echo "  LINK  $@")
$(Q)$(CC) $(CFLAGS) $(OWN_LDFLAGS) $(LDFLAGS) -o $@ $^ $(1) -lm $(LDLIBS)
endef
comma := ,
# Another make, on all processors unless the caller has given -j.
SUBMAKE = $(MAKE) --no-print-directory $(if $(filter -j%,$(MAKEFLAGS)),,-j$(or $(JOBS),$$(nproc)))
# After `sudo make ...`, the owner of the checkout must still be able to build and to clean.
GIVE_BACK = [ "$${SUDO_UID:-}" != "$$(stat -c %u Makefile)" ] || [ "$$(id -u)" != 0 ] || \
    chown -hR --reference=Makefile build
PYTEST = /usr/bin/python3 -m pytest -q -rfEs -p no:cacheprovider

# Goals that remove or build the same files must not run side by side. Each still uses -j within.
ifneq ($(and $(filter 0,$(MAKELEVEL)),$(word 2,$(MAKECMDGOALS)),$(filter all clean install,$(MAKECMDGOALS))),)
.NOTPARALLEL:
endif

.PHONY: all
all:
	@scripts/deps --check
	@+$(SUBMAKE) build faults-build manuals

# Objects are compiled again when the compiler or its flags change. Installing takes what was built,
# since `sudo make install` and packagers' tools often lack the variables of the build.
FLAGS := $(strip $(CC) $(CPPFLAGS) $(CFLAGS) $(LDFLAGS) $(LDLIBS))
ifeq ($(filter install%,$(MAKECMDGOALS)),)
ifneq ($(file <$(BUILD)/flags),$(FLAGS))
.PHONY: $(BUILD)/flags
endif
endif
$(BUILD)/flags:
	@mkdir -p $(@D)
	@printf '%s\n' '$(subst ','\'',$(FLAGS))' >$@

# ------------------------------------------------------------------- parts
# A part is a folder; all its .c files but main.c are its library.
PARTS := base net groupmgr consensus resources node
sources = $(filter-out $(1)/main.c,$(wildcard $(1)/*.c $(1)/*/*.c))
objects = $(patsubst %.c,$(BUILD)/%.o,$(1))

BASE      := $(call objects,$(call sources,base))
NET       := $(call objects,$(call sources,net))
GROUPMGR  := $(call objects,$(call sources,groupmgr))
CONSENSUS := $(call objects,$(call sources,consensus))
# The descriptions of the types and the parsers of their properties are pure: every program may link them.
TYPES_DATA := resources/schema/types.c resources/schema/properties.c resources/schema/encoding.c \
    $(wildcard resources/types/*/type.c resources/types/*/given*.c) resources/schema/probe_read.c resources/schema/rlimits.c
# A type's folder without a driver.c holds a handler that is a part of the monitor.
HANDLERS  := $(filter-out $(patsubst %driver.c,%,$(wildcard resources/types/*/driver.c)),$(wildcard resources/types/*/))
HANDLERS  := $(wildcard $(addsuffix *.c,$(HANDLERS)))
RESOURCES := $(call objects,$(sort $(filter-out resources/driver/%,$(call sources,resources)) $(HANDLERS) $(TYPES_DATA) resources/driver/standby_question.c))
NODE      := $(call objects,$(call sources,node) $(call sources,api))
DEFINITION := $(call objects,$(call sources,clients/definition))
CLI       := $(call objects,$(call sources,clients/cli)) $(DEFINITION)
CLUSAPI   := $(call objects,$(call sources,clients/clusapi))
# A main.c in a folder of web/ is a program of its own.
WEB       := $(call objects,$(filter-out %/main.c clients/web/login/recheck.c,$(call sources,clients/web))) $(BUILD)/web/page.o
# What properties there are and what they mean, as plain data: for the command.
PROPERTIES := $(call objects,groupmgr/state/common_table.c groupmgr/state/common_meaning.c \
    groupmgr/state/claim.c groupmgr/state/expression.c $(TYPES_DATA))
# The table of calls without its handlers, and the check of parameters: for holdfast-web.
CALLS     := $(BUILD)/node/api/table_without_handlers.o $(BUILD)/api/check_parameters.o
# What the client side needs of net/: no libuv.
CLIENTNET := $(filter-out $(BUILD)/net/rpc%,$(NET)) $(call objects,$(call sources,clients/common))
# What the monitor needs of net/: no GnuTLS, whose start would cost each guardian 5 ms.
PLAINNET := $(call objects,$(filter-out net/local_addresses.c net/source_address.c,$(wildcard net/*.c \
    net/rpc/*.c)) )

# Each folder of resources/types/ with a driver.c makes a driver. Its file libs, if it has one,
# names the libraries that it needs, as pkg-config knows them.
DRIVER_NAMES := $(patsubst resources/types/%/driver.c,%,$(wildcard resources/types/*/driver.c))
DRIVERS      := $(addprefix $(OUT)/drivers/,$(DRIVER_NAMES))
DRIVER_KIT := $(call objects,$(filter-out resources/os/environment_file.c resources/os/environment_text.c \
    resources/os/foreign_text.c resources/os/probe.c resources/os/subprocess.c,$(wildcard \
    resources/driver/*.c resources/holds/*.c resources/os/*.c resources/schema/*.c)) net/msgpack.c \
    net/msgpack_scan.c resources/guardian/exec_user.c resources/logs/name.c resources/logs/owner.c \
    resources/logs/secrets.c resources/types/address/given.c resources/types/address/type.c \
    resources/types/container/given.c resources/types/container/given_options.c \
    resources/types/container/type.c resources/types/dummy/type.c resources/types/filesystem/given.c \
    resources/types/filesystem/type.c resources/types/ocf/given.c resources/types/ocf/type.c \
    resources/types/process/given.c resources/types/process/given_shell.c resources/types/process/type.c \
    resources/types/script/type.c resources/types/systemd/given.c resources/types/systemd/type.c \
    resources/types/vm/given.c resources/types/vm/type.c)
driver_own   = $(call objects,$(filter-out $(TYPES_DATA),$(wildcard resources/types/$(1)/*.c)))
driver_libs  = $(if $(wildcard resources/types/$(1)/libs),$(call libs,$(file <resources/types/$(1)/libs)))

PROGRAMS := $(OUT)/holdfastd $(OUT)/holdfast-monitor $(OUT)/holdfast $(OUT)/libclusapi.so $(DRIVERS)
PROGRAMS += $(OUT)/holdfast-web $(OUT)/holdfast-web-login

# Programs for Windows spell the names of its headers in many ways. Git must not have files that
# differ only in case, so the build writes them. Where the file system ignores case, they exist.
SPELLINGS := $(addprefix clients/clusapi/include/,$(shell sed -n 's/^[^#:]*://p' clients/clusapi/spellings))
$(SPELLINGS):
	@header=$$(sed -n 's/^\([^#:]*\):.* $(@F)\( .*\)\{0,1\}$$/\1/p' clients/clusapi/spellings) && { [ -e $@ ] || \
	    echo "#include \"$$header\" /* Made from clients/clusapi/spellings. */" >$@; }

.PHONY: build spellings help
spellings: $(SPELLINGS)
build: $(PROGRAMS) $(BUILD)/clusapi.pc spellings

$(OUT)/holdfastd: $(BUILD)/node/main.o $(NODE) $(CONSENSUS) $(RESOURCES) $(GROUPMGR) $(NET) $(BASE)
	$(call link,$(LIBS_NODE))
$(OUT)/holdfast-monitor: $(BUILD)/resources/main.o $(RESOURCES) $(PLAINNET) $(BASE)
	$(call link,$(LIB_uv))
$(OUT)/holdfast: $(BUILD)/clients/cli/main.o $(CLI) $(PROPERTIES) $(CLIENTNET) $(BASE)
	$(call link,$(LIB_json) $(LIB_tls))
$(OUT)/holdfast-web: $(BUILD)/clients/web/main.o $(WEB) $(CALLS) $(DEFINITION) $(PROPERTIES) $(CLIENTNET) $(BASE)
	$(call link,$(LIBS_WEB))
# AddressSanitizer wraps crypt_r(), and finds the real one only if it is there before PAM loads it.
LIBS_LOGIN = $(LIB_pam) $(if $(findstring -fsanitize,$(OWN_LDFLAGS) $(LDFLAGS)),-Xlinker --no-as-needed -lcrypt)
$(OUT)/holdfast-web-login: $(call objects,$(addprefix clients/web/login/,main.c account.c recheck.c) base/digest.c base/memory.c)
	$(call link,$(LIBS_LOGIN))
# The files of the page, as a table in C. The folder itself is listed, so that a removal counts.
$(BUILD)/web/page.o: scripts/embed clients/web/assets.h $(shell find clients/web/page 2>/dev/null) $(BUILD)/flags
	@mkdir -p $(@D)
	@$(if $(V),,echo "  EMBED $@")
	$(Q)scripts/embed clients/web/page > $(@:.o=.c)
	$(Q)$(COMPILER) -c -o $@ $(@:.o=.c)
# -Bsymbolic-functions: the library calls its own SetEvent(), also if a program has one.
$(OUT)/libclusapi.so: $(CLUSAPI) $(CLIENTNET) $(BASE)
	$(call link,-shared -Wl$(comma)-soname$(comma)libclusapi.so.0$(comma)-Bsymbolic-functions $(LIB_tls))
	$(Q)ln -sf libclusapi.so $(OUT)/libclusapi.so.0
$(BUILD)/clients/clusapi/%.o: FIRST += -Iclients/clusapi/include -DHOLDFAST_C_PRINTF
$(foreach name,$(DRIVER_NAMES),$(eval $(OUT)/drivers/$(name): $(call driver_own,$(name))))
$(OUT)/drivers/ocf: $(call objects,resources/types/filesystem/machine.c)
$(DRIVERS): $(DRIVER_KIT) $(BASE)
	$(call link,$(call driver_libs,$(@F)))

# For use from the tree; `make install` writes one for $(PREFIX).
VERSION = $(shell sed -n 's/.*define HOLDFAST_VERSION "\(.*\)"/\1/p' base/version.h)
$(BUILD)/clusapi.pc: clients/clusapi/clusapi.pc.in base/version.h
	@mkdir -p $(@D)
	$(Q)sed -e 's|@version@|$(VERSION)|' -e 's|@libdir@|$${pcfiledir}|' \
	    -e 's|@includedir@|$${pcfiledir}/'"$$(realpath --relative-to=$(@D) clients/clusapi/include)|" $< > $@

$(BUILD)/node/api/table_without_handlers.o: FIRST += -DCALLS_WITHOUT_HANDLERS
$(BUILD)/node/api/table_without_handlers.o: api/calls.c $(BUILD)/flags
	$(compile)
$(BUILD)/%.o: %.c $(BUILD)/flags
	$(compile)

# ------------------------------------------------------------------ python
# `make python` writes the generated modules of clients/python/holdfast anew, from the tables of calls and
# of error codes. They are checked in, so that the package works from the tree.
$(BUILD)/print-tables: $(BUILD)/clients/python/print_tables.o $(NODE) $(CONSENSUS) $(RESOURCES) $(GROUPMGR) $(NET) $(BASE)
	$(call link,$(LIBS_NODE))
.PHONY: python python-build
python-build: $(BUILD)/print-tables
python: python-build
	$(Q)clients/python/generate.py $(BUILD)/print-tables clients/python/holdfast tests/system/cluster/data/positions.txt

# ------------------------------------------------------------------- tests
# tests/PART/*.c make one Criterion program each, linked with no more than the
# part and those below it: what does not belong does not link.
unit = $(BUILD)/tests/unit-$(1)
tests_of = $(call objects,$(wildcard $(patsubst %,tests/%/$(1)/*.c,unit sim lib)) tests/lib/no_certificates.c)
UNITS := $(foreach p,$(PARTS) cli clusapi web,$(if $(wildcard tests/unit/$(p)/*.c),$(call unit,$(p))))
# Criterion's assertions are large macros: optimized, and checked for undefined behaviour, they
# take three times as long to compile. The code under test keeps both.
$(foreach p,$(PARTS) cli clusapi web,$(BUILD)/tests/unit/$(p)/%.o): \
    LAST += -O0 -g1 -U_FORTIFY_SOURCE -fno-sanitize=undefined

$(BUILD)/tests/unit-base: $(call tests_of,base) $(BASE)
	$(call link,$(LIB_criterion))
$(BUILD)/tests/unit-net: $(call tests_of,net) $(NET) $(BASE)
	$(call link,$(LIB_criterion) $(LIB_uv) $(LIB_tls))
# Calls between the shelves of groupmgr/ and resources/ go down only: each links without those above it.
SHELF_STATE := $(call objects,$(wildcard groupmgr/state/*.c))
SHELF_RULES := $(SHELF_STATE) $(call objects,$(wildcard groupmgr/rules/*.c groupmgr/liveness/*.c))
SHELF_COMMANDS := $(SHELF_RULES) $(call objects,$(wildcard groupmgr/commands/*.c))
SHELF_RUN := $(call objects,$(filter-out ,$(wildcard resources/guardian/*.c resources/holds/*.c \
    resources/logs/*.c resources/os/*.c)) node/fencing/agent_secrets.c node/fencing/fence_agent.c \
    resources/schema/probe_read.c resources/schema/rlimits.c)
SHELF_TYPES := $(call objects,$(filter-out ,$(wildcard resources/guardian/*.c resources/handler/*.c \
    resources/holds/*.c resources/logs/*.c resources/os/*.c resources/schema/*.c \
    resources/types/dummy/*.c resources/types/process/*.c)) node/fencing/agent_secrets.c \
    node/fencing/fence_agent.c resources/driver/standby_question.c resources/types/address/given.c \
    resources/types/address/type.c resources/types/container/given.c \
    resources/types/container/given_options.c resources/types/container/type.c \
    resources/types/filesystem/given.c resources/types/filesystem/type.c resources/types/ocf/given.c \
    resources/types/ocf/type.c resources/types/script/type.c resources/types/systemd/given.c \
    resources/types/systemd/type.c resources/types/vm/given.c resources/types/vm/type.c)
SHELF_MONITOR := $(SHELF_TYPES) $(call objects,$(wildcard resources/monitor/*.c) resources/link/monitor_protocol.c)
SHELVES := $(addprefix $(BUILD)/tests/shelf-,state rules commands groupmgr run types monitor)
$(BUILD)/tests/shelf-state: $(SHELF_STATE) $(BASE)
$(BUILD)/tests/shelf-rules: $(SHELF_RULES) $(BASE)
$(BUILD)/tests/shelf-commands: $(SHELF_COMMANDS) $(BASE)
$(BUILD)/tests/shelf-groupmgr: $(GROUPMGR) $(BASE)
$(BUILD)/tests/shelf-run: $(SHELF_RUN) $(BASE)
$(BUILD)/tests/shelf-types: $(SHELF_TYPES) $(PLAINNET) $(BASE)
$(BUILD)/tests/shelf-monitor: $(SHELF_MONITOR) $(PLAINNET) $(BASE)
$(SHELVES):
	$(call link,-Wl$(comma)--defsym=main=0 $(LIB_uv))
$(BUILD)/tests/unit-groupmgr: $(call tests_of,groupmgr) $(GROUPMGR) $(BASE) \
                               $(call objects,net/msgpack.c net/msgpack_scan.c) | $(SHELVES)
	$(call link,$(LIB_criterion))
$(BUILD)/tests/unit-consensus: $(call tests_of,consensus) $(CONSENSUS) $(NET) $(BASE)
	$(call link,$(LIB_criterion) $(LIBS_NODE))
# Random lives of a log on real files: tests/sim/log_lives/main.c.
$(BUILD)/tests/log-lives: $(call tests_of,log_lives) $(CONSENSUS) $(NET) $(BASE)
	$(call link,$(LIBS_NODE))
# The daemon with a fault in its state machine: tests/lib/planted/crash.c.
$(BUILD)/tests/holdfastd-planted: $(call tests_of,planted) $(BUILD)/node/main.o $(NODE) $(CONSENSUS) \
        $(RESOURCES) $(GROUPMGR) $(NET) $(BASE)
	$(call link,-Wl$(comma)--wrap=cluster_apply$(comma)--wrap=cluster_write $(LIBS_NODE))
$(BUILD)/tests/unit-resources: $(call tests_of,resources) $(call objects,$(addprefix node/fencing/,fence_agent.c agent_secrets.c agent_metadata.c)) $(RESOURCES) $(NET) $(BASE) \
        $(call objects,resources/driver/driver.c resources/driver/program.c resources/driver/secrets.c) | $(OUT)/holdfast-monitor $(DRIVERS)
	$(call link,$(LIB_criterion) $(LIB_uv) $(LIB_tls))
$(BUILD)/tests/unit-node: $(call tests_of,node) $(NODE) $(CONSENSUS) $(RESOURCES) $(GROUPMGR) $(NET) $(BASE)
	$(call link,$(LIB_criterion) $(LIBS_NODE))
$(BUILD)/tests/unit-cli: $(call tests_of,cli) $(CLI) $(PROPERTIES) $(CLIENTNET) $(BASE)
	$(call link,$(LIB_criterion) $(LIB_json) $(LIB_tls))
$(BUILD)/tests/unit-web: $(call tests_of,web) $(WEB) $(CALLS) $(DEFINITION) $(PROPERTIES) $(CLIENTNET) $(BASE)
	$(call link,$(LIB_criterion) $(LIBS_WEB))
$(BUILD)/tests/unit-clusapi: $(call tests_of,clusapi) $(CLUSAPI) $(CLIENTNET) $(BASE)
	$(call link,$(LIB_criterion) $(LIB_tls))
$(BUILD)/tests/unit/clusapi/%.o: FIRST += -Iclients/clusapi/include -DHOLDFAST_C_PRINTF

# `make unit-base` and its kin: build with sanitizers and run one part's tests.
.PHONY: $(addprefix unit-,$(PARTS) cli clusapi web)
$(addprefix unit-,$(PARTS) cli clusapi web):
	@+$(SUBMAKE) MODE=debug build/debug/tests/$@
	LSAN_OPTIONS=suppressions=tests/lib/lsan.supp:print_suppressions=0 \
	    build/debug/tests/$@

# Each folder of tests/fuzz/corpus has its target tests/fuzz/NAME.c. corpus-NAME runs that over
# files, without a fuzzer; fuzz-NAME is for MODE=fuzz. A target takes from the archive what it calls.
CORPORA := $(patsubst tests/fuzz/corpus/%,%,$(wildcard tests/fuzz/corpus/*))
FUZZED  := $(BUILD)/tests/fuzzed.a
LIBS_FUZZED = -Wl,--as-needed $(LIBS_NODE) $(call libs,expat)
$(FUZZED): $(NODE) $(CONSENSUS) $(RESOURCES) $(GROUPMGR) $(NET) $(BASE) \
           $(call objects,$(wildcard clients/definition/toml_*.c)) \
           $(call objects,tests/fuzz/fuzz.c base/format/json_read.c base/format/json_write.c $(addprefix resources/types/ocf/,describe.c metadata.c))
	$(Q)rm -f $@ && $(AR) qcsT $@ $^
$(CORPORA:%=$(BUILD)/tests/corpus-%): $(BUILD)/tests/corpus-%: \
        $(BUILD)/tests/fuzz/%.o $(BUILD)/tests/fuzz/run_corpus.o $(FUZZED)
	$(call link,$(LIBS_FUZZED))
$(CORPORA:%=$(BUILD)/tests/fuzz-%): $(BUILD)/tests/fuzz-%: $(BUILD)/tests/fuzz/%.o $(FUZZED)
	$(call link,-fsanitize=fuzzer $(LIBS_FUZZED))

.PHONY: toml-build
toml-build: $(BUILD)/tests/toml-reprint
$(BUILD)/tests/toml-reprint: $(call objects,tests/system/cluster/toml_reprint.c $(wildcard clients/definition/toml_*.c)) $(BASE)
	$(call link)

.PHONY: test test-all tests-build corpora-build clusters-build objects
corpora-build: $(addprefix $(BUILD)/tests/corpus-,$(CORPORA))
clusters-build: build manuals faults-build chaos-build floods-build python-build toml-build \
                $(BUILD)/tests/holdfastd-planted
tests-build: clusters-build corpora-build $(UNITS) $(BUILD)/tests/play-scenarios $(BUILD)/tests/sim/sim \
             $(BUILD)/tests/log-lives $(BUILD)/tests/bench/groupmgr
# Every file of the product, for a look at another compiler's warnings.
objects: $(call objects,$(shell find $(PARTS) api clients -path clients/faults -prune -o -name '*.c' -print))
# scripts/test builds what each of its steps needs.
test:
	@scripts/deps --test
	@scripts/test; status=$$?; $(GIVE_BACK); exit $$status
test-all:
	@scripts/deps --check --test-all
	@scripts/test --all; status=$$?; $(GIVE_BACK); exit $$status

# `make log-lives SEEDS=n [FROM=s]`: random histories of a log on real files.
.PHONY: log-lives
log-lives:
	@+$(SUBMAKE) MODE=release build/release/tests/log-lives
	@build/release/tests/log-lives --seeds $(SEEDS) --from $(FROM)

# `make test-kernel`: what only a kernel of one's own can show, on Debian's, emulated.
.PHONY: test-kernel
test-kernel:
	@scripts/deps --check --kernel
	@+$(SUBMAKE) MODE=release build manuals
	@$(PYTEST) tests/machines/kernel

# `make test-types`: the resource types on machines in namespaces, with the tests that take long.
.PHONY: test-types
test-types:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build bench-failover-programs
	@HOLDFAST_TEST_LONG=1 HOLDFAST_TEST_MODE=release $(PYTEST) \
	    -n 2 --dist loadgroup tests/machines/types tests/system/cluster/test_outcomes.py \
	    tests/system/chaos/test_mixed.py

# `make test-times`: the tests that promise a time or keep a lease, held to that time and to the
# profile's own lease. One at a time, for a quiet machine.
TIMED_UNITS = $(shell grep -l tests/lib/in_time.h tests/*/*.c)
.PHONY: test-times
test-times:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release clusters-build \
	    $(sort $(patsubst tests/%/,build/release/tests/unit-%,$(dir $(TIMED_UNITS))))
	@$(foreach file,$(TIMED_UNITS),HOLDFAST_TEST_LONG=1 \
	    $(patsubst tests/%/,build/release/tests/unit-%,$(dir $(file))) --jobs 1 \
	    --filter '$(basename $(notdir $(file)))/*' &&) true
	@HOLDFAST_TEST_LONG=1 HOLDFAST_TEST_MODE=release $(PYTEST) \
	    $(patsubst %,tests/system/cluster/test_%.py,addresses all_killed control copies daemon_killed \
	    definitions disk_full disk_hangs large_state membership patience restart shutdown two_nodes)

# `make test-security`: identities, rights and limits, with the tests that take long. One at a time:
# some of them measure.
.PHONY: test-security
test-security:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build faults-build
	@HOLDFAST_TEST_LONG=1 HOLDFAST_TEST_MODE=release $(PYTEST) \
	    tests/system/security

# `make test-web`: holdfast-web and its page, with the tests that take long. One at a time: some of
# them measure.
.PHONY: test-web
test-web:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_LONG=1 HOLDFAST_TEST_MODE=release $(PYTEST) \
	    tests/system/web tests/system/cluster/test_risk.py

# `make pictures`: those of docs/how-to/console.md, from live clusters.
.PHONY: pictures
pictures:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_MODE=release /usr/bin/python3 -B tests/system/web/pictures.py docs/pictures

# `make lint`: the linters, on what has changed (docs/internals/testing.md).
.PHONY: lint
lint: spellings
	@scripts/deps --check --lint
	@scripts/lint

# What scripts/faults preloads into a node. Never with sanitizers: the services that a
# node runs are programs without them.
.PHONY: faults-build
faults-build: $(BUILD)/tests/faults-shim.so
$(BUILD)/tests/faults-shim.so: clients/faults/faults/shim.c $(BUILD)/flags
	@mkdir -p $(@D)
	@$(if $(V),,echo "  LINK  $@")
	$(Q)$(filter-out -fsanitize% -fno-sanitize%,$(COMPILER) $(OWN_LDFLAGS) $(LDFLAGS)) -MMD -MP -shared -o $@ $<

# `make valgrind`: the unit tests once more, without sanitizers, under valgrind.
.PHONY: valgrind
valgrind:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=valgrind tests-build
	@tests/tools/valgrind

# `make fuzz`: each fuzzer for SECONDS, or all of them within TOTAL seconds, on one core. New inputs
# and findings go to build/fuzz.
.PHONY: fuzz
fuzz:
	@scripts/deps --check --test-all
	@tests/tools/fuzz $(if $(TOTAL),--total $(TOTAL),$(or $(SECONDS),60)) $(ONLY)

# `make docker-test`: the cluster of docker-compose.yml under faults.
.PHONY: docker-test
docker-test:
	@HOLDFAST_NO_INSTALL=1 tests/tools/docker-test

# --------------------------------------------------------------- using it
.PHONY: run install
# Only root can run the demo's guest. If its packages cannot be installed, the demo leaves it out.
run:
	@scripts/deps
	@[ "$$(id -u)" != 0 ] || scripts/deps --run || true
	@+$(SUBMAKE) MODE=release build
	@$(GIVE_BACK)
	@scripts/demo

# Where `make install` puts things; DESTDIR goes before all of it.
LIBDIR     = $(PREFIX)/lib
UNITDIR    = $(PREFIX)/lib/systemd/system
MANDIR     = $(PREFIX)/share/man
COMPLETION = $(PREFIX)/share/bash-completion/completions
SAMPLE     = $(PREFIX)/share/holdfast/holdfast.conf
MONITORING = $(notdir $(wildcard packaging/monitoring/*))
PAMFILE    = $(if $(wildcard /etc/pam.d/password-auth),packaging/pam/rhel,$(if \
    $(wildcard /etc/zypp),packaging/pam/suse,packaging/pam/debian))
DOCDIR     = $(PREFIX)/share/doc/holdfast
DOCS       = README.md CHANGELOG.md LICENSE LICENSE.GPL $(shell find docs -type f)
HEADERS    = $(sort $(wildcard clients/clusapi/include/*.[hH]) $(SPELLINGS))
# The directory below PREFIX in which Python looks for packages, or else the customary one.
PYTHONDIR  = $(eval PYTHONDIR := $(shell /usr/bin/python3 -c 'import site, sys; \
    lib = sys.argv[1].rstrip("/") + "/lib/"; \
    known = [d for d in site.getsitepackages() if d.startswith(lib)]; \
    print((known or [lib + "python%d.%d/site-packages" % sys.version_info[:2]])[0])' $(PREFIX)))$(PYTHONDIR)
PYTHON_PARTS = $(patsubst clients/python/%,%,$(wildcard clients/python/holdfast/*.py clients/python/holdfast/*/*.py)) holdfast/py.typed
# Make splits at spaces, so `make uninstall` would remove other files than it has installed.
$(foreach name,DESTDIR PREFIX LIBDIR UNITDIR DOCDIR,$(if $(word 2,$($(name))),$(error \
    $(name) has a space in it, which make cannot handle. Choose another directory)))
INSTALLED  = $(PREFIX)/sbin/holdfastd $(PREFIX)/sbin/holdfast-monitor $(PREFIX)/bin/holdfast \
    $(LIBDIR)/libclusapi.so.0 $(LIBDIR)/libclusapi.so $(LIBDIR)/pkgconfig/clusapi.pc \
    $(addprefix $(PREFIX)/include/clusapi/,$(notdir $(HEADERS))) \
    $(MANDIR)/man1/holdfast.1 $(MANDIR)/man5/holdfast.conf.5 $(MANDIR)/man8/holdfastd.8 \
    $(MANDIR)/man8/holdfast-monitor.8 $(COMPLETION)/holdfast $(UNITDIR)/holdfastd.service $(SAMPLE) \
    $(PREFIX)/bin/holdfast-faults $(MANDIR)/man1/holdfast-faults.1 $(COMPLETION)/holdfast-faults \
    $(addprefix $(PREFIX)/lib/holdfast/drivers/,$(DRIVER_NAMES)) $(dir $(SAMPLE))replicated-postgresql \
    $(addprefix $(dir $(SAMPLE)),$(MONITORING)) \
    $(addprefix $(FAULTS)/,$(FAULTS_PARTS) faults-shim.so cluster docker-compose.yml) \
    $(addprefix $(PYTHONDIR)/,$(PYTHON_PARTS)) $(addprefix $(DOCDIR)/,$(DOCS))
INSTALLED += $(PREFIX)/sbin/holdfast-web $(MANDIR)/man8/holdfast-web.8 $(UNITDIR)/holdfast-web.service \
    $(PREFIX)/lib/sysusers.d/holdfast.conf $(addprefix $(PREFIX)/lib/holdfast/alerts/,mail webhook)
INSTALLED += $(PREFIX)/lib/holdfast/holdfast-web-login $(PREFIX)/lib/pam.d/holdfast \
    $(UNITDIR)/holdfast-web-login.socket $(UNITDIR)/holdfast-web-login@.service
INSTALLED += $(UNITDIR)/libpod-.scope.d/holdfast.conf
# What holdfast-faults works with: clients/faults/faults, and of tests/system/chaos what is not for this tree only.
FAULTS       = $(PREFIX)/lib/holdfast
FAULTS_PARTS := $(patsubst clients/faults/%,%,$(wildcard clients/faults/*/*.py))
to = install -D -m $(1) $(2) $(DESTDIR)$(3)

.PHONY: manuals
manuals: $(BUILD)/manuals/holdfast.1
$(BUILD)/manuals/holdfast.1: scripts/manuals docs/reference/configuration.md docs/how-to/troubleshooting.md docs/reference/fault-injection.md \
                             docs/reference/web.md clients/faults/faults/command.py $(PROGRAMS)
	@scripts/manuals $(OUT) $(@D)

.PHONY: install-build install-programs install-files install-faults install-python install-docs \
    uninstall deb portable
install:
	@$(MAKE) --no-print-directory -q install-build || scripts/deps --check
	@+$(SUBMAKE) install-build
	@$(GIVE_BACK)
	@$(MAKE) --no-print-directory install-files
	@$(if $(DESTDIR),,packaging/installed $(PREFIX) $(LIBDIR) $(PYTHONDIR))
install-build: build faults-build manuals
# What a machine needs to run a node and control a cluster: all of it in a container.
install-programs: build
	$(call to,755,$(OUT)/holdfastd,$(PREFIX)/sbin/holdfastd)
	$(call to,755,$(OUT)/holdfast-monitor,$(PREFIX)/sbin/holdfast-monitor)
	$(call to,755,$(OUT)/holdfast-web,$(PREFIX)/sbin/holdfast-web)
	install -D -t $(DESTDIR)$(PREFIX)/lib/holdfast/alerts clients/web/alerts/senders/*
	$(call to,755,$(OUT)/holdfast,$(PREFIX)/bin/holdfast)
	$(foreach name,$(DRIVER_NAMES),$(call to,755,$(OUT)/drivers/$(name),$(PREFIX)/lib/holdfast/drivers/$(name)) &&) true
	$(call to,644,$(OUT)/libclusapi.so,$(LIBDIR)/libclusapi.so.0)
	$(call to,644,packaging/completion/holdfast.bash-completion,$(COMPLETION)/holdfast)
install-faults: faults-build
	$(call to,755,scripts/faults,$(PREFIX)/bin/holdfast-faults)
	$(call to,644,packaging/completion/holdfast-faults.bash-completion,$(COMPLETION)/holdfast-faults)
	install -d $(DESTDIR)$(FAULTS)/faults $(DESTDIR)$(FAULTS)/chaos
	$(foreach part,$(FAULTS_PARTS),install -m 644 clients/faults/$(part) $(DESTDIR)$(FAULTS)/$(part) &&) true
	$(call to,644,$(BUILD)/tests/faults-shim.so,$(FAULTS)/faults-shim.so)
	$(call to,755,scripts/cluster,$(FAULTS)/cluster)
	$(call to,644,docker-compose.yml,$(FAULTS)/docker-compose.yml)
install-python:
	$(foreach part,$(PYTHON_PARTS),$(call to,644,clients/python/$(part),$(PYTHONDIR)/$(part)) &&) true
install-docs:
	$(Q)$(foreach file,$(DOCS),$(call to,644,$(file),$(DOCDIR)/$(file)) &&) true
install-files: install-programs install-faults install-python install-docs manuals
	ln -sf libclusapi.so.0 $(DESTDIR)$(LIBDIR)/libclusapi.so
	install -d $(DESTDIR)$(PREFIX)/include/clusapi $(DESTDIR)$(LIBDIR)/pkgconfig $(DESTDIR)$(UNITDIR)
	install -m 644 $(HEADERS) $(DESTDIR)$(PREFIX)/include/clusapi
	sed -e 's|@version@|$(VERSION)|' -e 's|@includedir@|$(PREFIX)/include/clusapi|' -e 's|@libdir@|$(LIBDIR)|' \
	    clients/clusapi/clusapi.pc.in > $(DESTDIR)$(LIBDIR)/pkgconfig/clusapi.pc
	sed -e 's|@sbindir@|$(PREFIX)/sbin|' packaging/systemd/holdfastd.service.in > $(DESTDIR)$(UNITDIR)/holdfastd.service
	sed -e 's|@sbindir@|$(PREFIX)/sbin|' packaging/systemd/holdfast-web.service.in > $(DESTDIR)$(UNITDIR)/holdfast-web.service
	$(call to,755,$(OUT)/holdfast-web-login,$(PREFIX)/lib/holdfast/holdfast-web-login)
	$(call to,644,packaging/systemd/holdfast-web-login.socket,$(UNITDIR)/holdfast-web-login.socket)
	sed -e 's|@libexecdir@|$(PREFIX)/lib/holdfast|' packaging/systemd/holdfast-web-login@.service.in \
	    > $(DESTDIR)$(UNITDIR)/holdfast-web-login@.service
	chmod 644 $(DESTDIR)$(LIBDIR)/pkgconfig/clusapi.pc \
	    $(addprefix $(DESTDIR)$(UNITDIR)/holdfast,d.service -web.service -web-login@.service)
	$(call to,644,packaging/systemd/podman-scopes.conf,$(UNITDIR)/libpod-.scope.d/holdfast.conf)
	$(call to,644,$(PAMFILE),$(PREFIX)/lib/pam.d/holdfast)
	$(call to,644,packaging/systemd/holdfast.sysusers,$(PREFIX)/lib/sysusers.d/holdfast.conf)
	$(call to,644,$(BUILD)/manuals/holdfast-web.8,$(MANDIR)/man8/holdfast-web.8)
	$(call to,644,$(BUILD)/manuals/holdfast.1,$(MANDIR)/man1/holdfast.1)
	$(call to,644,$(BUILD)/manuals/holdfast-faults.1,$(MANDIR)/man1/holdfast-faults.1)
	$(call to,644,$(BUILD)/manuals/holdfast.conf.5,$(MANDIR)/man5/holdfast.conf.5)
	$(call to,644,$(BUILD)/manuals/holdfastd.8,$(MANDIR)/man8/holdfastd.8)
	$(call to,644,$(BUILD)/manuals/holdfast-monitor.8,$(MANDIR)/man8/holdfast-monitor.8)
	$(call to,644,$(BUILD)/manuals/holdfast.conf,$(SAMPLE))
	$(call to,755,packaging/examples/replicated-postgresql,$(dir $(SAMPLE))replicated-postgresql)
	$(foreach name,$(MONITORING),$(call to,644,packaging/monitoring/$(name),$(dir $(SAMPLE))$(name)) &&) true

# What `make install` put there. The configuration and the data stay.
uninstall:
	rm -f $(addprefix $(DESTDIR),$(INSTALLED))
	rm -rf $(addprefix $(DESTDIR)$(PYTHONDIR)/holdfast,/__pycache__ /windll/__pycache__)
	@rmdir $(DESTDIR)$(PREFIX)/include/clusapi $(DESTDIR)$(dir $(SAMPLE)) $(DESTDIR)$(UNITDIR)/libpod-.scope.d \
	    $(addprefix $(DESTDIR)$(PYTHONDIR)/holdfast,/windll /) \
	    $(addprefix $(DESTDIR)$(DOCDIR)/,$(shell find docs -depth -type d)) $(DESTDIR)$(DOCDIR) \
	    $(addprefix $(DESTDIR)$(FAULTS),/faults /chaos /drivers /alerts /) 2>/dev/null || true

# `make deb`: five Debian packages in build/deb.
deb:
	@scripts/deps --check --deb
	@+$(SUBMAKE) MODE=release build faults-build manuals
	@scripts/deb

# `make portable`: a tarball and .rpm packages for glibc 2.34 and later, in build/portable.
portable:
	@scripts/deps --check --portable
	@+$(SUBMAKE) MODE=release build faults-build manuals
	@scripts/portable

help:
	@echo "make            build; names what is missing, and installs nothing"
	@echo "make deps       install with apt what the build lacks; FOR=test-all: what that target lacks"
	@echo "make run        install what is missing; save a guest on one node, resume it on another"
	@echo "make test       install what is missing; the everyday tests"
	@echo "make test-all   also machines, resource types, browser, packages and sanitizers; as root"
	@echo "make test-types  guests, agents, addresses, disks, containers, with the tests that take long"
	@echo "make test-security  identities, rights and limits, with the tests that take long"
	@echo "make test-times     promised times and leases, held to on a quiet machine"
	@echo "make test-web   the console, REST and metrics, with the tests that take long"
	@echo "make test-kernel  out-of-memory killer, watchdogs, frozen disks, on Debian's kernel, emulated"
	@echo "make pictures   take the pictures of docs/how-to/console.md anew"
	@echo "make lint       the linters, on what has changed"
	@echo "make unit-PART  one part's unit tests: $(PARTS) cli clusapi web"
	@echo "make sim        SEEDS=200 histories of simulated clusters, FROM=1"
	@echo "make log-lives  SEEDS=200 histories of a log on real files and a failing disk, FROM=1"
	@echo "make scenarios  the group manager's golden scenarios; ACCEPT=1 writes them anew"
	@echo "make docker-test  three nodes and a witness in containers, under faults"
	@echo "make valgrind   the unit tests under valgrind"
	@echo "make fuzz       each fuzzer for SECONDS=60, or all in TOTAL=3600; ONLY=some of tests/fuzz"
	@echo "make chaos      a real cluster broken at random for MINUTES=2; SEED= BACKEND= NODES=3 PROFILE="
	@echo "make notifications  ports of the C API over KILLS=50 kills of their node, and their delay"
	@echo "make elections  a hundred changes of leader per profile, under load: no lease may be lost"
	@echo "make model      the lease protocol and its weakened variants, with spin; ONLY=variant"
	@echo "make bench      commits and reads per second, beside bare libraft and etcd"
	@echo "make bench-failover  from a fault to running elsewhere; CASE=, RUNS=, PROFILE="
	@echo "make bench-groupmgr  what decisions cost with 8,000 groups on 64 nodes"
	@echo "make upgrade    nodes of each release beside today's"
	@echo "make bench-sizes  a cluster of 8,192 groups and 65,536 resources: no lease lost, no group Failed"
	@echo "make bench-processes  1,000 processes on one node: running in 10 s, idle at 3 % of a core"
	@echo "make bench-floods  thousands of callers that misbehave, SECONDS=60 each: no lease lost"
	@echo "make bench-ending  how long hundreds of services take to be gone"
	@echo "make python     write the generated modules of the Python package anew"
	@echo "make deb        five Debian packages, in build/deb"
	@echo "make portable   a tarball and .rpm packages for glibc 2.34 and later, in build/portable"
	@echo "make install    to PREFIX=/usr/local; make uninstall takes it away again"
	@echo "make clean      remove build/"

.PHONY: deps clean
# `make deps FOR="test-all portable"`: what these targets need; without FOR, what `make` needs.
deps:
	@scripts/deps $(addprefix --,$(FOR))
clean:
	rm -rf build
	@grep -ls 'Made from clients/clusapi/spellings' $(SPELLINGS) | xargs rm -f

-include $(shell find $(BUILD) -name '*.d' 2>/dev/null)

# ---- benchmarks
# `make bench` compares with bare libraft and etcd; BENCH=quick takes a minute.
# Always the release build: sanitizers would measure themselves.
bench_objects = $(call objects,$(addprefix tests/bench/,$(1)))
$(BUILD)/tests/bench/load: $(call bench_objects,load.c request.c latencies.c tool.c) $(GROUPMGR)
$(BUILD)/tests/bench/flood: $(call bench_objects,flood.c tool.c)
$(BUILD)/tests/bench/load $(BUILD)/tests/bench/flood: $(CLIENTNET) $(BASE)
	$(call link,$(LIB_tls))
$(BUILD)/tests/bench/libraft: $(call bench_objects,libraft.c latencies.c) $(BASE)
	$(call link,$(LIB_raft) $(LIB_uv))

$(BUILD)/tests/bench/groupmgr: $(call bench_objects,groupmgr.c) $(GROUPMGR) \
                               $(NODE) $(CONSENSUS) $(RESOURCES) $(NET) $(BASE)
	$(call link,$(LIBS_NODE))

$(BUILD)/tests/bench/ending: $(call bench_objects,ending.c) $(RESOURCES) $(PLAINNET) $(BASE)
	$(call link,$(LIB_uv))

$(BUILD)/tests/bench/beat: $(call bench_objects,beat.c)
	$(call link)

# `make bench-failover`: CASE="owner-killed cut", RUNS=10, PROFILE=fast, ARGS= what else
# tests/bench/bench-failover takes.
.PHONY: bench-failover bench-failover-programs
bench-failover-programs: build $(BUILD)/tests/bench/beat
bench-failover:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release bench-failover-programs
	@tests/bench/bench-failover $(if $(CASE),--case $(CASE)) $(if $(RUNS),--runs $(RUNS)) \
	    $(if $(PROFILE),--profile $(PROFILE)) $(ARGS)

# `make bench-groupmgr`: what decisions cost with 8,000 groups on 64 nodes.
.PHONY: bench-groupmgr
bench-groupmgr:
	@scripts/deps --check
	@+$(SUBMAKE) MODE=release build/release/tests/bench/groupmgr
	@build/release/tests/bench/groupmgr $(if $(CHECK),--check)

# `make bench-sizes`: a cluster as large as docs/reference/limits.md says, checked. ARGS= what else
# tests/bench/bench-sizes takes.
.PHONY: bench-sizes
bench-sizes:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@tests/bench/bench-sizes $(ARGS)
	@HOLDFAST_TEST_MODE=release HOLDFAST_TEST_STATE_MB=256 /usr/bin/python3 -m pytest -q \
	    -p no:cacheprovider -k fits_into tests/system/cluster/test_large_state.py

# `make bench-processes`: a thousand processes on one node, their start and idle cost, checked.
.PHONY: bench-processes
bench-processes:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@tests/bench/bench-processes $(ARGS)

# `make bench-ending`: how long hundreds of services take to be gone (resources/monitor/lease.h).
.PHONY: bench-ending
bench-ending:
	@scripts/deps --check
	@+$(SUBMAKE) MODE=release build/release/tests/bench/ending
	@build/release/tests/bench/ending $(RUNS)

# `make bench-floods`: callers that misbehave, SECONDS=60 of each kind on each node, checked. ARGS=
# what else tests/bench/bench-floods takes.
.PHONY: bench-floods floods-build
floods-build: build $(BUILD)/tests/bench/load $(BUILD)/tests/bench/flood
bench-floods:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release floods-build
	@tests/bench/bench-floods --seconds $(or $(SECONDS),60) $(ARGS)

.PHONY: bench bench-programs
bench-programs: build $(BUILD)/tests/bench/load $(BUILD)/tests/bench/libraft
bench:
	@scripts/deps --check --bench
	@+$(SUBMAKE) MODE=release bench-programs
	@tests/bench/bench $(BENCH)

# ---- simulation
# Whole clusters in one process on a virtual clock (docs/internals/simulation.md). The product
# is compiled once more, with redirect.h in front of it, and linked with what
# tests/sim puts in the place of libuv, sockets, disk and clocks.
SIM_PRODUCT := $(filter-out base/clock.c base/memory.c base/format/json_read.c base/format/json_write.c \
    consensus/offline_log.c consensus/transport/wire1_socket.c net/auth/api_token.c \
    net/auth/bootstrap_secret.c node/calls/resource_logs.c node/executor/service_logs.c \
    node/fencing/agent_secrets.c node/fencing/fence_agent.c node/identity/advertise_address.c \
    node/identity/peer_ids.c node/inventory/adapters.c node/inventory/driver_query.c \
    node/inventory/installed_types.c node/inventory/standby.c node/inventory/standby_check.c \
    node/membership/generation_file.c node/peers/farewell.c node/server/limits.c \
    resources/link/log_reopen.c resources/link/monitor_files.c \
    resources/monitor/mark_writer.c,$(wildcard api/*.c base/*.c base/format/*.c consensus/*.c \
    consensus/guard/*.c consensus/transport/*.c groupmgr/*.c groupmgr/commands/*.c groupmgr/liveness/*.c \
    groupmgr/rules/*.c groupmgr/state/*.c net/auth/*.c node/calls/*.c node/commands/*.c \
    node/executor/*.c node/explain/*.c node/fencing/*.c node/identity/*.c node/inventory/*.c \
    node/lease/*.c node/membership/*.c node/peers/*.c node/relay/*.c node/replica/*.c node/server/*.c \
    node/stories/*.c node/views/*.c resources/link/*.c resources/monitor/*.c resources/schema/*.c)) \
    base/os/memory_left.c base/os/path_watch.c base/os/pidfd.c base/os/script_flaw.c base/os/vm_pause.c \
    consensus/storage/batch.c consensus/storage/bootstrap_id.c consensus/storage/cut.c \
    consensus/storage/epoch.c consensus/storage/image.c consensus/storage/kept_files.c \
    consensus/storage/raft_files.c consensus/storage/retention.c net/address.c net/msgpack.c \
    net/msgpack_scan.c net/client/enroll.c node/daemon.c node/daemon_evicted.c node/daemon_monitor.c \
    node/daemon_peers.c node/daemon_state.c node/stop.c node/config/web_user.c node/host/data_dir.c \
    node/host/loop_priority.c resources/types/address/given.c resources/types/address/type.c \
    resources/types/container/given.c resources/types/container/given_options.c \
    resources/types/container/type.c resources/types/dummy/type.c resources/types/filesystem/given.c \
    resources/types/filesystem/type.c resources/types/ocf/given.c resources/types/ocf/type.c \
    resources/types/process/given.c resources/types/process/given_shell.c resources/types/process/type.c \
    resources/types/script/type.c resources/types/systemd/given.c resources/types/systemd/type.c \
    resources/types/vm/given.c resources/types/vm/type.c
SIM_OBJECTS := $(patsubst %.c,$(BUILD)/sim/%.o,$(SIM_PRODUCT)) \
    $(patsubst %.c,$(BUILD)/%.o,$(wildcard tests/sim/*.c))
SIM_WRAPPED := relay_serve_propose pulse_on_renewal rollback_on_reached \
    cluster_apply consensus_open guard_open guard_close guard_keep_files transport_open transport_send lease_set data_dir_condemn
# Limits that a real cluster reaches after minutes, or with thousands of clients.
SIM_NAMES := $(BUILD)/sim/include/groupmgr/names.h
SIM_LIMITS := SESSIONS_MAX=65536:48 SESSION_IDLE_MS_MIN=60000:20000 CALL_MS_MAX=30000:10000
$(SIM_NAMES): groupmgr/names.h Makefile
	@mkdir -p $(@D)
	@cp $< $@.new
	@for limit in $(SIM_LIMITS); do \
	    from="$${limit%:*}"; to="$${from%=*} = $${limit#*:}"; from="$${from%=*} = $${from#*=}"; \
	    grep -q "$$from," $@.new && sed -i "s/$$from,/$$to,/" $@.new || \
	        { echo "$<: no $$from to make smaller"; exit 1; }; done
	@mv $@.new $@
# The linker's --wrap does not see calls within code that is optimized at link time.
$(BUILD)/sim/%.o: LAST += -include tests/sim/redirect.h -O1 -g1 -fno-lto
$(BUILD)/tests/sim/%.o: LAST += -fno-lto
$(BUILD)/sim/%.o: %.c tests/sim/redirect.h $(BUILD)/flags
	$(compile)
$(BUILD)/sim/consensus/guard/commit.o: FIRST += -DTURN_BYTES=400
$(BUILD)/sim/consensus/state_machine.o: FIRST += -DAT_ONCE_BYTES=800 -DLATER_BYTES=400
$(BUILD)/sim/groupmgr/state/record.o $(BUILD)/sim/groupmgr/state/session.o: FIRST += -DFULL_TABLE_LOG2=5U
$(BUILD)/sim/groupmgr/rules/rescue.o: FIRST += -DGROUPS_A_TURN=2
$(BUILD)/sim/node/executor/queue.o: FIRST += -DLOOKS_A_TURN=5
$(BUILD)/sim/consensus/guard/guard_messages.o $(BUILD)/sim/consensus/guard/split_entries.o: FIRST += -DPART_BYTES=2000
$(BUILD)/sim/consensus/transport/snapshot_send.o: FIRST += -DPIECE_BYTES=700
$(BUILD)/sim/node/identity/own_id.o $(BUILD)/sim/node/identity/join_client.o $(BUILD)/sim/node/host/data_dir.o $(BUILD)/sim/node/membership/recovery.o \
    $(BUILD)/sim/node/identity/key_store.o \
    $(BUILD)/tests/sim/folder.o $(BUILD)/tests/sim/wait.o: FIRST += -DSIM_FOLDER
SIM_LIMITED := $(BUILD)/sim/groupmgr/state/session.o $(BUILD)/sim/groupmgr/restore.o \
    $(BUILD)/sim/node/relay/relay_changes.o $(BUILD)/sim/node/calls/query.o \
    $(BUILD)/tests/sim/client.o $(BUILD)/tests/sim/generate.o
$(SIM_LIMITED): $(SIM_NAMES)
$(SIM_LIMITED): FIRST += -I$(BUILD)/sim/include
$(BUILD)/sim/resources/link/monitor_link.o $(BUILD)/sim/resources/monitor/lease.o $(BUILD)/sim/resources/monitor/watchdog.o \
    $(BUILD)/sim/node/host/data_dir.o \
    $(BUILD)/tests/sim/loop.o $(BUILD)/tests/sim/watchdog.o: \
    FIRST += -DSIM_FILES
$(BUILD)/tests/sim/sim: $(SIM_OBJECTS)
	$(call link,$(addprefix -Wl$(comma)--wrap=,$(SIM_WRAPPED)) $(LIB_raft) $(LIB_z) $(LIB_tls))

# `make sim SEEDS=n [FROM=s]`: fresh histories on all cores.
SEEDS = 200
FROM  = 1
.PHONY: sim
sim:
	@+$(SUBMAKE) MODE=release build/release/tests/sim/sim
	@build/release/tests/sim/sim --seeds $(SEEDS) --from $(FROM) --jobs $$(nproc)
# ---- elections
# A hundred changes of leader in a row, under load, in each profile: no healthy
# node may lose its lease (tests/system/cluster/test_elections.py). About six minutes.
ELECTIONS = 100
.PHONY: elections
elections:
	@scripts/deps --check
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_MODE=release HOLDFAST_TEST_ELECTIONS=$(ELECTIONS) \
	    /usr/bin/python3 -m pytest -q -s -p no:cacheprovider tests/system/cluster/test_elections.py

# ---- notifications
# Ports of the C API over KILLS kills of the node that they follow, and how fast they tell a change
# (tests/system/cluster/test_notifications.py). About two minutes.
KILLS = 50
.PHONY: notifications
notifications:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_MODE=release HOLDFAST_TEST_KILLS=$(KILLS) \
	    /usr/bin/python3 -m pytest -q -s -p no:cacheprovider tests/system/cluster/test_notifications.py

# ---- scenarios
# The golden scenarios (docs/internals/testing.md). `make scenarios ACCEPT=1` writes their
# transcripts anew, ONLY=name plays some.
SCENARIOS = $(sort $(wildcard tests/scenarios/*$(ONLY)*.txt))
$(BUILD)/tests/play-scenarios: $(call objects,$(wildcard tests/scenarios/*.c) tests/unit/groupmgr/tree.c) \
                               $(call objects,$(wildcard node/stories/*.c)) $(GROUPMGR) $(BASE)
	$(call link)
.PHONY: scenarios
scenarios:
	@+$(SUBMAKE) MODE=debug build/debug/tests/play-scenarios
	@build/debug/tests/play-scenarios $(if $(ACCEPT),--accept) $(SCENARIOS)

# ---- chaos
# Real clusters broken at random under load, then judged (docs/internals/simulation.md).
# `make chaos SEED=1 MINUTES=10 BACKEND=netns NODES=5`; BACKEND=containers sees to an
# engine first.
CHAOS := $(BUILD)/tests/chaos-service $(BUILD)/tests/chaos-standstill
$(CHAOS): $(BUILD)/tests/chaos-%: $(BUILD)/tests/system/chaos/%.o
	$(call link)
.PHONY: chaos-build
chaos-build: $(CHAOS)
.PHONY: chaos
chaos:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build faults-build chaos-build
	@$(if $(filter containers,$(BACKEND)),HOLDFAST_NO_INSTALL=1 tests/tools/docker-engine) tests/tools/chaos $(if $(SEED),--seed $(SEED)) --minutes $(or $(MINUTES),2) \
	    $(if $(BACKEND),--backend $(BACKEND)) --nodes $(or $(NODES),3) \
	    $(if $(PROFILE),--profile $(PROFILE))

# ---- model
# The lease protocol, checked by spin: docs/internals/model/README.md. `make model
# ONLY=UNORDERED` does one variant.
.PHONY: model
model:
	@scripts/deps --check --model
	@nice -n 10 tests/tools/model $(ONLY)

# ---- upgrades
# Nodes of each release beside today's, which tests/tools/released builds from the history.
# `make upgrade ONLY=3` takes the release with that functional level.
.PHONY: upgrade
upgrade:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build build/release/tests/sim/sim
	@status=0; for level in $(or $(ONLY),$$(tests/tools/released --list)); do \
	    echo "0.1.0 (level $$level):"; \
	    released=$$(tests/tools/released $$level) && HOLDFAST_RELEASED=$$released HOLDFAST_TEST_MODE=release \
	        $(PYTEST) tests/system/upgrade || status=1; \
	done; exit $$status
