# The benchmarks. They always use the release build, because sanitizers would distort the results.

# Each program is tests/bench/NAME.c. They share the files of tests/bench that have a header.
BENCH_SHARED := $(call archive,tests/bench,$(patsubst %.h,%.c,$(wildcard tests/bench/*.h)))
benchmark = $(call test_program,bench/$(1),bench/$(1).c,$(BENCH_SHARED) $(2),$(3))
$(call benchmark,load,$(CLIENT),tls)
$(call benchmark,flood,$(CLIENT),tls)
$(call benchmark,libraft,$(BASE),raft uv)
$(call benchmark,groupmgr,$(DAEMON),$(DAEMON_LIBS))
$(call benchmark,ending,$(RESOURCES) $(NET) $(BASE),uv)
$(call benchmark,beat)

# `make bench-failover`: ONLY="holdfast troubles", ROUNDS=10, JOBS=5, ARGS= what else
# tests/bench/bench-failover takes. CASE=, PROFILE= and RUNS= are older names.
.PHONY: bench-failover bench-failover-programs
bench-failover-programs: build faults-build $(BUILD)/tests/bench/beat
bench-failover:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release bench-failover-programs
	@HOLDFAST_TEST_MODE=release tests/bench/bench-failover $(ONLY) $(CASE) $(PROFILE) \
	    $(addprefix --rounds=,$(or $(ROUNDS),$(RUNS))) $(addprefix --jobs=,$(JOBS)) $(ARGS)

# `make bench-mirror`: a mirror beside Pacemaker with DRBD, on emulated guests, checked.
# ONLY=failover or latency, ROUNDS=10, ARGS= what else tests/bench/bench-mirror takes.
.PHONY: bench-mirror
bench-mirror:
	@scripts/deps --check --storage
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_MODE=release tests/bench/bench-mirror $(ONLY) \
	    $(addprefix --rounds=,$(ROUNDS)) $(ARGS)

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
	@HOLDFAST_TEST_MODE=release HOLDFAST_TEST_LONG=1 HOLDFAST_TEST_STATE_MB=256 $(PYTEST) \
	    -k fits_into tests/system/cluster/test_large_state.py

# `make bench-snapshots`: three nodes take snapshots of the largest state, and keep default leases.
.PHONY: bench-snapshots
bench-snapshots:
	@scripts/deps --check --test
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_MODE=release HOLDFAST_TEST_LONG=1 HOLDFAST_TEST_STATE_MB=256 $(PYTEST) -s \
	    -k the_largest_state tests/system/cluster/test_large_state.py

# `make bench-growth`: the CPU time of a large drain, an idle owner and a forecast, checked.
# HOLDFAST_RELEASED= a checkout of the last release that was built with the same flags. ARGS= what
# else tests/bench/bench-growth takes.
.PHONY: bench-growth
bench-growth:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build build/release/tests/bench/groupmgr
	@HOLDFAST_TEST_MODE=release tests/bench/bench-growth $(ARGS)

# `make bench-processes`: a thousand processes on one node, their start and idle cost, checked.
.PHONY: bench-processes
bench-processes:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@tests/bench/bench-processes $(ARGS)

# `make bench-standbys`: what observing starts and comparing standbys cost, beside the last release,
# checked. HOLDFAST_RELEASED= a checkout of it that was built with the same flags.
.PHONY: bench-standbys
bench-standbys:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_MODE=release tests/bench/bench-standbys $(ARGS)

# `make bench-connections`: what 50,000 connections of a floating IP cost its owner, checked.
.PHONY: bench-connections
bench-connections:
	@scripts/deps --check --test-all
	@+$(SUBMAKE) MODE=release build
	@HOLDFAST_TEST_MODE=release tests/bench/bench-connections $(ARGS)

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

# `make bench` compares with bare libraft and etcd, and measures idle clusters. BENCH=quick is
# shorter; ONLY= some of idle, calls, changes and nodes.
.PHONY: bench bench-programs
bench-programs: build $(BUILD)/tests/bench/load $(BUILD)/tests/bench/libraft
bench:
	@scripts/deps --check --bench
	@+$(SUBMAKE) MODE=release bench-programs
	@tests/bench/bench $(BENCH) $(if $(ONLY),--only $(ONLY))
