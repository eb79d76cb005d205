# Test programs, and the targets that run tests. The Makefile includes this file.

PYTEST = /usr/bin/python3 -m pytest -q -rfEs
# $(call test_program,NAME,PATTERNS OF SOURCES IN tests/,OBJECTS AND ARCHIVES,LIBRARIES)
test_program = $(call program,$(BUILD)/tests/$(1),$(call objects,$(wildcard $(2:%=tests/%))) $(3),$(4))

include tests/sim/sim.mk tests/bench/bench.mk

# -------------------------------------------------------------- unit tests
# Each directory of tests/unit makes one Criterion program.
PARTS := base net groupmgr consensus resources node cli clusapi web
UNITS := $(PARTS:%=$(BUILD)/tests/unit-%)
unit = $(call test_program,unit-$(1),unit/$(1)/*.c lib/*.c,$(2),criterion $(3))
$(call unit,base,$(BASE))
$(call unit,net,$(NET) $(BASE),uv tls)
$(BUILD)/tests/unit-net: private LINK_FLAGS = -Wl,--wrap=getaddrinfo
$(call unit,groupmgr,$(GROUPMGR) $(NET) $(BASE))
$(call unit,consensus,$(CONSENSUS) $(NET) $(BASE),$(DAEMON_LIBS))
$(call unit,resources,$(call objects,$(addprefix resources/types/postgresql/,backups/archive_ledger.c \
    clients/status_answers.c served/profile.c rules.c state.c)) \
    $(call objects,$(addprefix resources/types/mirror/,device.c instance.c rules.c)) \
    $(RESOURCES) $(NET) $(BASE) | $(OUT)/holdfast-monitor $(DRIVERS),uv tls)
$(call unit,node,$(call objects,node/quorum/witness/pair/stores/actions.c) $(DAEMON),$(DAEMON_LIBS))
$(call unit,cli,$(CLI) $(CLIENT),json $(CLI_LIBS))
$(call unit,clusapi,$(CLUSAPI) $(CLIENT),tls)
$(call unit,web,$(PAGE) $(WEB) $(CLIENT),$(WEB_LIBS))
# Criterion's assertions are large macros: optimized, and checked for undefined behaviour, they
# take three times as long to compile. The code under test keeps both.
$(BUILD)/tests/unit/%.o: LAST += -O0 -g1 -U_FORTIFY_SOURCE -fno-sanitize=undefined
$(BUILD)/tests/unit/clusapi/%.o: FIRST += -Iclients/clusapi/include -DHOLDFAST_C_PRINTF
$(BUILD)/docs/examples/%.o: FIRST += -Iclients/clusapi/include # For scripts/lint.

# `make unit-PART`: build with sanitizers and run one part's tests.
.PHONY: $(PARTS:%=unit-%)
$(PARTS:%=unit-%):
	@+$(SUBMAKE) MODE=debug build/debug/tests/$@
	LSAN_OPTIONS=suppressions=tests/lib/lsan.supp:print_suppressions=0 \
	    build/debug/tests/$@

# ------------------------------------------------------------------ layers
# `make layers` checks the includes of each directory, and links it with only what is below it.
LAYER_LIBS = $(sort $(DAEMON_LIBS) $(CLI_LIBS) $(WEB_LIBS) pam $(TYPE_LIBS))
.PHONY: layers layers-build
layers-build: objects faults-build $(PAGE)
layers: layers-build
	$(Q)tests/tools/layers $(BUILD) $(CC) $(OWN_LDFLAGS) $(CFLAGS) $(LDFLAGS) $(PAGE) \
	    $(foreach name,$(LAYER_LIBS),$(call library,$(name))) -lm $(LDLIBS)

# --------------------------------------------------------------- scenarios
# `make scenarios` plays the golden scenarios (docs/internals/testing.md). ACCEPT=1 rewrites their
# transcripts, and ONLY=name selects some.
SCENARIOS = $(sort $(wildcard tests/scenarios/*$(ONLY)*.txt))
FINDS     = $(sort $(wildcard tests/scenarios/finds/*$(ONLY)*.txt))
$(call test_program,play-scenarios,scenarios/*.c unit/groupmgr/tree.c, \
    $(call whole,node/replica/history) $(API) $(GROUPMGR) $(BASE))
.PHONY: scenarios
scenarios:
	@+$(SUBMAKE) MODE=debug build/debug/tests/play-scenarios
	@$(if $(SCENARIOS)$(if $(FINDS),,none),build/debug/tests/play-scenarios $(if $(ACCEPT),--accept) $(SCENARIOS))
	@+$(if $(FINDS),$(SUBMAKE) MODE=release build/release/tests/sim-state)
	@$(if $(FINDS),build/release/tests/sim-state --file $(FINDS))

# ------------------------------------------------------------ reservations
# `make test-reservations [ONLY=nvme]` tests resources/os/reservations/ against real targets; see tests/reservations/run.
$(call test_program,disk,reservations/disk.c,$(call objects,$(wildcard resources/os/reservations/*.c)) $(BASE))
.PHONY: test-reservations
test-reservations: $(BUILD)/tests/disk
	tests/reservations/run $< $(or $(ONLY),scsi)

# ----------------------------------------------------------------- fuzzers
# Each directory of tests/fuzz/corpus has its target tests/fuzz/NAME.c. corpus-NAME runs that over
# files, without a fuzzer; fuzz-NAME is for MODE=fuzz.
CORPORA := $(notdir $(wildcard tests/fuzz/corpus/*))
FUZZED  := $(call archive,tests/fuzzed,tests/fuzz/fuzz.c $(call sources,consensus) \
    $(filter-out %/driver.c,$(call driver_sources,ocf))) $(filter %.a,$(DAEMON)) $(CLIENT)
$(foreach name,$(CORPORA), \
    $(call test_program,corpus-$(name),fuzz/$(name).c fuzz/run_corpus.c,$(FUZZED),$(DAEMON_LIBS)) \
    $(call test_program,fuzz-$(name),fuzz/$(name).c,$(FUZZED),$(DAEMON_LIBS)))
$(BUILD)/tests/corpus-%: private LINK_FLAGS = -Wl,--as-needed
$(BUILD)/tests/fuzz-%: private LINK_FLAGS = -Wl,--as-needed -fsanitize=fuzzer

# `make fuzz`: each fuzzer for SECONDS, or all of them within TOTAL seconds, on one core. New inputs
# and findings go to build/fuzz; ONLY names some fuzzers. `build/fuzz-clang/tests/fuzz-NAME FILE`
# reproduces a finding. Add each finding to the corpus.
.PHONY: fuzz
fuzz:
	@scripts/deps --check --test-all
	@tests/tools/fuzz $(if $(TOTAL),--total $(TOTAL),$(or $(SECONDS),60)) $(ONLY)

# ------------------------------------------------ programs of system tests
# The daemon with a fault in its state machine: tests/lib/planted/crash.c.
$(call test_program,holdfastd-planted,lib/planted/*.c,$(BUILD)/node/main.o $(DAEMON),$(DAEMON_LIBS))
$(BUILD)/tests/holdfastd-planted: private LINK_FLAGS = -Wl,--wrap=cluster_apply,--wrap=cluster_write
$(call test_program,toml-reprint,system/cluster/toml_reprint.c,$(DEFINITION) $(BASE))
$(call test_program,store-client,system/cluster/store_client.c,$(NODE) $(RESOURCES) $(BASE) | $(STORES),uv)
$(call test_program,chaos-service,system/chaos/service.c)
$(call test_program,chaos-standstill,system/chaos/standstill.c)

# The programs of tests/system/upgrade. Those named -reversed stand for a version with other rules:
# they break the ties of placement the other way.
REVERSED := $(BUILD)/tests/reversed/placement.o
$(REVERSED:.o=.c): groupmgr/rules/placement/placement.c
	@mkdir -p $(@D)
	$(Q)sed 's/\(points\[PLACEMENT_HIGHER_ID\] = \)/\1UINT32_MAX - /' $< >$@.new
	@! cmp -s $< $@.new || { echo "tests/tests.mk: the tie-break of $< was not found" >&2; exit 1; }
	@mv $@.new $@
$(REVERSED): $(REVERSED:.o=.c) $(BUILD)/flags
	$(compile)
$(call test_program,holdfastd-reversed,,$(REVERSED) $(BUILD)/node/main.o $(DAEMON),$(DAEMON_LIBS))
REPLAYS := $(addprefix $(BUILD)/tests/upgrade/,apply-log apply-log-reversed replay-log replay-log-reversed)
$(call test_program,upgrade/apply-log,system/upgrade/apply_log.c,$(GROUPMGR) $(NET) $(BASE))
$(call test_program,upgrade/apply-log-reversed,system/upgrade/apply_log.c,$(REVERSED) $(GROUPMGR) $(NET) $(BASE))
$(call test_program,upgrade/replay-log,system/upgrade/replay_log.c,$(DAEMON),$(DAEMON_LIBS))
$(call test_program,upgrade/replay-log-reversed,system/upgrade/replay_log.c,$(REVERSED) $(DAEMON),$(DAEMON_LIBS))
# A program looks for the sealed rules beside itself.
$(REPLAYS): | $(BUILD)/tests/upgrade/sealed
$(BUILD)/tests/upgrade/sealed:
	$(Q)mkdir -p $(@D) && ln -sfT ../../sealed $@
.PHONY: replays-build upgrade-build
# Only record.py links ordinary_work.c. It is compiled here so that it keeps up with the headers.
replays-build: $(REPLAYS) $(BUILD)/tests/system/upgrade/ordinary_work.o
upgrade-build: build replays-build $(BUILD)/tests/holdfastd-reversed

# ----------------------------------------------------------------- targets
.PHONY: test test-all units-build simulations-build checks-build toml-build chaos-build corpora-build clusters-build objects
toml-build: $(BUILD)/tests/toml-reprint
chaos-build: $(BUILD)/tests/chaos-service $(BUILD)/tests/chaos-standstill
corpora-build: $(addprefix $(BUILD)/tests/corpus-,$(CORPORA))
clusters-build: build manuals faults-build chaos-build floods-build python-build toml-build \
                $(BUILD)/tests/holdfastd-planted $(BUILD)/tests/store-client
units-build: $(UNITS)
simulations-build: $(addprefix $(BUILD)/tests/,play-scenarios sim/sim sim-database sim-state log-lives)
# What the gate and the search of tests/checks.toml run without make.
checks-build: clusters-build units-build simulations-build upgrade-build bench-failover-programs windows-build \
              $(BUILD)/tests/bench/groupmgr $(BUILD)/tests/bench/ending
# Every file of the product, for a look at another compiler's warnings.
objects: $(call objects,$(shell find base net groupmgr consensus resources api node clients \
    -path clients/faults -prune -o -path clients/clusapi/dll -prune -o -name '*.c' -print))
# scripts/test builds what each of its steps needs.
test:
	@scripts/deps --test
	@scripts/test; status=$$?; $(GIVE_BACK); exit $$status
test-all:
	@scripts/deps --check --test-all
	@scripts/test --all; status=$$?; $(GIVE_BACK); exit $$status

# `make test-kernel`: what only a kernel of one's own can show, on Debian's. It is always emulated,
# because /dev/kvm can exist without working.
.PHONY: test-kernel
test-kernel:
	@scripts/deps --check --kernel
	@+$(SUBMAKE) MODE=release build manuals build/release/tests/store-client
	@$(PYTEST) tests/machines/kernel

# `make test-stock [ONLY=expression]`: a stock Debian 13, under AppArmor and under SELinux.
.PHONY: test-stock
test-stock:
	@scripts/deps --check --stock
	@+$(SUBMAKE) MODE=release build faults-build manuals
	@$(PYTEST) --exitfirst --tb=short -k '$(ONLY)' tests/machines/stock

# `make test-storage [ROUNDS=n] [ONLY=expression] [JOBS=n] [LEASE_MS=n]`: guests that share iSCSI
# disks, with the default timing: on a busy machine, set JOBS=1 or LEASE_MS=6000. Logs stay in
# build/storage-logs. tests/tools/storage-lab keeps such guests up for experiments.
# The measurement runs alone. pytest's status 5 means that ONLY leaves nothing of a part.
STORAGE_TESTS = $(PYTEST) --capture=no --tb=short -k '$(ONLY)'
STORAGE_COST  = tests/machines/storage/test_reservation_cost.py
.PHONY: test-storage
test-storage:
	@scripts/deps --check --storage
	@+$(SUBMAKE) MODE=release build
	@listed=$$($(STORAGE_TESTS) --collect-only tests/machines/storage) || { echo "$$listed"; exit 1; }
	@$(STORAGE_TESTS) -n $(or $(JOBS),2) --dist loadgroup --ignore $(STORAGE_COST) tests/machines/storage; \
	    faults=$$?; $(STORAGE_TESTS) $(STORAGE_COST); case $$faults$$? in [05][05]) ;; *) exit 1 ;; esac

# `make test-agents [ONLY=expression] [LEASE_MS=n]`: replicated servers under Debian's OCF agents.
.PHONY: test-agents
test-agents:
	@scripts/deps --check --agents
	@+$(SUBMAKE) MODE=release build
	@$(PYTEST) --capture=no --tb=short -k '$(ONLY)' tests/machines/agents

# `make test-pacemaker [ONLY=expression]`: imports from Debian's Pacemaker, which apt downloads and
# only the test machines install.
.PHONY: test-pacemaker
test-pacemaker:
	@scripts/deps --check --pacemaker
	@+$(SUBMAKE) MODE=release build
	@$(PYTEST) --capture=no --tb=short -k '$(ONLY)' tests/machines/pacemaker

# `make test-long [ONLY="suite ..."] [MATCH=expression]` runs the suites of tests/checks.toml. See
# scripts/test-long --help.
# Before test-long, these suites had targets of their own, and ONLY was test-ansible's expression.
LONG_ALIASES := test-types test-security test-web test-times test-ansible notifications elections
.PHONY: test-long $(LONG_ALIASES)
test-long: SUITES = $(ONLY)
$(LONG_ALIASES): SUITES = $(@:test-%=%)
test-ansible: MATCH = $(ONLY)
test-long $(LONG_ALIASES):
	@set -f; scripts/test-long $(if $(MATCH),--match='$(MATCH)') $(SUITES)

# `make release-check [ONLY="step ..."] [RESULTS_FILE=path]` and `make explore [MINUTES=30]
# [ONLY="step ..."]` run the steps of tests/checks.toml. See scripts/release-check --help and
# scripts/explore --help.
.PHONY: release-check explore
release-check:
	@set -f; scripts/release-check $(if $(RESULTS_FILE),--file='$(RESULTS_FILE)') $(ONLY); \
	    status=$$?; $(GIVE_BACK); exit $$status
explore:
	@set -f; scripts/explore $(addprefix --minutes=,$(MINUTES)) $(ONLY); status=$$?; $(GIVE_BACK); exit $$status

# `make pictures [ONLY=front]`: those of the console, from live clusters.
.PHONY: pictures
pictures:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build faults-build manuals
	@HOLDFAST_TEST_MODE=release /usr/bin/python3 -B tests/system/web/pictures.py docs/pictures $(ONLY)

# `make lint`: the linters (docs/internals/testing.md).
.PHONY: lint
lint: spellings $(WINDOWS)/headers
	@scripts/deps --check --lint
	@scripts/lint

# `make docker-test`: the cluster of docker-compose.yml under faults.
.PHONY: docker-test
docker-test:
	@HOLDFAST_NO_INSTALL=1 tests/tools/docker-test

# Real clusters broken at random under load, then checked (tests/sim/README.md).
# `make chaos SEED=1 MINUTES=10 BACKEND=netns NODES=5`; BACKEND=containers starts an
# engine first. `make chaos WITNESS=share ROUNDS=100` plays two nodes with that witness.
.PHONY: chaos
chaos:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build faults-build chaos-build
	@$(if $(filter containers,$(BACKEND)),HOLDFAST_NO_INSTALL=1 scripts/docker-engine) tests/tools/chaos $(if $(SEED),--seed $(SEED)) --minutes $(or $(MINUTES),2) \
	    $(if $(BACKEND),--backend $(BACKEND)) $(addprefix --nodes ,$(NODES)) \
	    $(addprefix --witness ,$(WITNESS)) $(addprefix --rounds ,$(ROUNDS)) \
	    $(if $(PROFILE),--profile $(PROFILE))

# `make trials [ONLY=pattern] [JOBS=n]`: real services, judged by their clients
# (tests/trials/README.md).
.PHONY: trials
trials:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build manuals faults-build
	@tests/tools/trials --only '$(or $(ONLY),*)' $(if $(JOBS),--jobs $(JOBS))

# The lease protocol, checked by spin: tests/model/README.md. `make model
# ONLY=UNORDERED` does one variant.
.PHONY: model
model:
	@scripts/deps --check --model
	@nice -n 10 tests/tools/model $(ONLY)

# `make upgrade [ONLY=expression]`: nodes of the last release, which tests/tools/released builds from
# the history, beside today's.
.PHONY: upgrade
upgrade:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release sealed upgrade-build
	@released=$$(tests/tools/released $$(tests/tools/released --list | tail -n 1)) && \
	    HOLDFAST_RELEASED=$$released HOLDFAST_TEST_MODE=release $(PYTEST) -k '$(ONLY)' tests/system/upgrade
