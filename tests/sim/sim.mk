# The simulator: whole clusters in one process on a virtual clock (tests/sim/README.md).
#
# An archive has the product's objects, with the calls of redirect.h redirected. tests/sim replaces
# libuv, sockets, disk and clocks. To replace a file of the product, define there every function of
# that file that is called: the linker then leaves the file in the archive.

# tests/sim replaces these directories, except for the comparison of paths in mount_table.c,
# the clocks of resources, and the rules of reservations.
SIM_REPLACED := base/log net/rpc net/tls $(addprefix resources/,os guardian driver)
SIM_SOURCES  := $(filter-out $(SIM_REPLACED:=/%) resources/types/% $(STORE_SOURCES)/%, \
    $(call sources,base net consensus resources api node)) $(wildcard resources/types/*.c) resources/guardian/cleanup/mount_table.c \
    resources/driver/handler/resource_clock.c $(call sources,resources/os/reservations groupmgr)
SIM_PRODUCT  := $(call archive,sim/product,$(SIM_SOURCES),$(BUILD)/sim)
SIM_WRAPPED := relay_serve_propose leader_handle_renewal_request handle_peer_log_position_report consensus_open \
    cluster_apply cluster_write cluster_take_over view_load sealed_apply applier_apply applier_settle \
    batch_applied dlsym build_own_incarnation_info \
    guard_open guard_close guard_keep_files guard_start_term_writer \
    transport_open transport_send lease_set data_dir_condemn memory_for_guests \
    first_start_may_need_guard
$(call test_program,sim/sim,sim/*.c,$(SIM_PRODUCT),raft z tls expat)
$(BUILD)/tests/sim/sim: private LINK_FLAGS = $(SIM_WRAPPED:%=-Wl,--wrap=%)

# The same histories on one replica: tests/sim/state/state.h. The linker takes the first definition
# of a function, so the objects of tests/sim/state come first.
$(call test_program,sim-state,sim/state/*.c sim/*.c,$(SIM_PRODUCT),raft z tls expat)
$(BUILD)/tests/sim-state: private LINK_FLAGS = -Wl,--allow-multiple-definition \
    -Wl,--wrap=schedule_generate,--wrap=feature_is_in,--wrap=step_run \
    -Wl,--wrap=cluster_objects_digest,--wrap=verify_fence_devices \
    $(SIM_WRAPPED:%=-Wl,--wrap=%)

# Each program finds its sealed rules beside itself, as the daemon does. A tree without history has none.
SIM_SEALED := $(SEALED_AVAILABLE:$(OUT)/%=$(BUILD)/tests/sim/%)
$(BUILD)/tests/sim/sim: | $(SIM_SEALED)
$(BUILD)/tests/sim-state: | $(SEALED_AVAILABLE:$(OUT)/%=$(BUILD)/tests/%)
$(BUILD)/tests/sealed/%.so: $(BUILD)/tests/sim/sealed/%.so
	@mkdir -p $(@D)
	$(Q)cp $< $@
$(SIM_SEALED): private SEALED_DIR = build/sealed/$(filter $*-%,$(call sealed_rows,\1-\3))
$(SIM_SEALED): $(BUILD)/tests/sim/sealed/rules-%.so: $(OUT)/sealed/rules-%.so tests/sim/sealed.mk \
                                                     tests/sim/session_limits.h
	@+sealed/sources unpack $* >/dev/null
	@+flock sealed/object.mk $(SUBMAKE) -s -f tests/sim/sealed.mk $@ SIM_RESULT=$@ RESULT=$< LEVEL=$* \
	    SOURCE=$(SEALED_DIR)/source OBJECTS=$(SEALED_DIR)/$(or $(SEALED_UNOPTIMIZED),optimized) \
	    OPTIMIZE=$(if $(SEALED_UNOPTIMIZED),-O0,-O2) LANGUAGE_FLAGS='$(LANGUAGE_FLAGS)' \
	    WARNINGS='$(WARNINGS)' LIB_INCLUDES='$(LIB_INCLUDES)'

# $(call sim_flags,SOURCES,FLAGS) has these files of the product compiled again, with these flags.
sim_objects = $(patsubst %.c,$(BUILD)/sim/%.o,$(1))
sim_flags   = $(eval SIM_COMPILED += $(1))$(eval $(call sim_objects,$(1)): SIM_FLAGS += $(2))
SIM_COMPILED := $(shell grep -l INVARIANT $(SIM_SOURCES))
$(call sim_flags,base/digest.c,-O2) # At -O1, xxHash calls memcpy() for each word.

# Smaller limits, so that short histories reach them.
$(call sim_flags,consensus/libraft/commit.c,-DTURN_BYTES=400)
$(call sim_flags,consensus/state_machine.c,-DAT_ONCE_BYTES=800 -DLATER_BYTES=400)
$(call sim_flags,groupmgr/state/record.c groupmgr/state/session.c,-DFULL_TABLE_LOG2=5U)
$(call sim_flags,groupmgr/rules/recovery/rescue.c,-DGROUPS_A_TURN=2)
$(call sim_flags,node/services/executor/queue.c,-DLOOKS_A_TURN=5)
$(call sim_flags,$(addprefix consensus/libraft/,guard_messages.c resend.c split_entries.c),-DPART_BYTES=2000)
$(call sim_flags,consensus/transport/snapshot_send.c,-DSNAPSHOT_CHUNK_BYTES=700)
$(call sim_flags,groupmgr/state/session.c groupmgr/restore.c node/peers/relay/relay_changes.c \
    node/calls/query.c,-include tests/sim/session_limits.h)
$(BUILD)/tests/sim/client.o $(BUILD)/tests/sim/generate.o: LAST += -include tests/sim/session_limits.h
$(call sim_flags,node/calls/risk.c,-include tests/sim/no_cpu_time.h)

# The files whose file operations are redirected, too: see redirect.h.
$(call sim_flags,$(addprefix node/host/identity/,own_id.c join_client.c key_store.c) node/host/data_dir.c \
    node/quorum/membership/recovery.c,-DSIM_FOLDER)
$(BUILD)/tests/sim/folder.o $(BUILD)/tests/sim/wait.o: FIRST += -DSIM_FOLDER
$(call sim_flags,resources/monitor/link/monitor_link.c resources/monitor/lease.c resources/monitor/watchdog.c \
    node/host/data_dir.c,-DSIM_FILES)
$(BUILD)/tests/sim/loop.o $(BUILD)/tests/sim/watchdog.o: FIRST += -DSIM_FILES

# Neither objcopy nor the linker's --wrap sees calls within code that is optimized at link time.
SIM_COMPILED := $(sort $(if $(findstring -flto,$(CC) $(CPPFLAGS) $(CFLAGS)),$(SIM_SOURCES),$(SIM_COMPILED)))
$(BUILD)/tests/sim/%.o: LAST += -fno-lto
$(call sim_objects,$(SIM_COMPILED)): LAST += -include tests/sim/redirect.h -DCHECK_INVARIANTS \
    -O1 -g1 -fno-lto $(SIM_FLAGS)
$(call sim_objects,$(SIM_COMPILED)): $(BUILD)/sim/%.o: %.c tests/sim/redirect.h $(BUILD)/flags
	$(compile)

# All other objects are copies of the product's, in which the calls are renamed as redirect.h says.
SIM_RENAMED := $(shell sed -n '/^.ifdef/q; s/^.define \([a-z_]*\).* \(sim_[a-z_]*\).*/\1=\2/p' \
    tests/sim/redirect.h)
$(call sim_objects,$(filter-out $(SIM_COMPILED),$(SIM_SOURCES))): $(BUILD)/sim/%.o: $(BUILD)/%.o \
    tests/sim/redirect.h
	@mkdir -p $(@D)
	$(Q)objcopy $(SIM_RENAMED:%=--redefine-sym %) $< $@

# The replicated PostgreSQL: tests/sim/database/world.h. These files of its driver are real. Their
# variables go into one section, which is swapped between the nodes: sanitizers do not allow that.
DATABASE_DRIVER := $(addprefix $(BUILD)/database/, \
    $(addsuffix .o,$(addprefix backups/,archive archive_ledger archive_push archive_room \
    archive_watch archiver spool) cluster cutoff driver primary promotion recovery repairs/repair round rules shutdown \
    slots/retention standby state waiting))
$(call test_program,sim-database,sim/database/*.c sim/rng.c sim/excuse.c, \
    $(DATABASE_DRIVER) $(BUILD)/resources/driver/copy_view.o $(NET) $(BASE))
$(BUILD)/tests/sim-database: private LINK_FLAGS = -Wl,--wrap=arena_printf
$(BUILD)/database/%.o: LAST += -include tests/sim/database/redirect.h -DSIMULATED_DRIVER \
    -fno-lto -fno-data-sections -fno-common
$(BUILD)/database/%.o: resources/types/postgresql/%.c $(BUILD)/flags
	$(compile)
	$(Q)objcopy $(foreach section,.bss .data .data.rel .data.rel.local, \
	    --rename-section $(section)=driver_state,alloc,load,contents,data) $@

# `make sim SEEDS=n [FROM=s]`: fresh histories and trials on all cores, after ten times as many
# histories of a database, and as many of sim-state.
SEEDS = 200
FROM  = 1
.PHONY: sim
sim:
	@+$(SUBMAKE) MODE=release $(addprefix build/release/tests/,sim/sim sim-database sim-state)
	@build/release/tests/sim-database --seeds $(SEEDS)0 --from $(FROM)
	@build/release/tests/sim-state --seeds $(SEEDS) --from $(FROM) --jobs $$(nproc)
	@build/release/tests/sim/sim --seeds $(SEEDS) --from $(FROM) --jobs $$(nproc)

# `make bench-search [FROM=s]`: the commands per CPU second of the simulation and of sim-state. It
# fails unless sim-state applies ten times as many.
.PHONY: bench-search
bench-search:
	@+$(SUBMAKE) MODE=release build/release/tests/sim/sim build/release/tests/sim-state
	@{ build/release/tests/sim/sim --seeds 30 --from $(FROM) --jobs $$(nproc) 2>/dev/null; \
	    build/release/tests/sim-state --seeds 200 --from $(FROM) --jobs $$(nproc); } | \
	    awk '/ commands in / { rate[++runs] = $$7; print (runs == 1 ? "sim:       " : "sim-state: ") $$0 } \
	        END { if (runs < 2) exit 2; printf "ratio: %.1f\n", rate[2] / rate[1]; exit rate[2] < 10 * rate[1] }'

# `make log-lives SEEDS=n [FROM=s]`: random histories of a log on real files.
$(call test_program,log-lives,sim/log_lives/*.c,$(CONSENSUS) $(NET) $(BASE),$(DAEMON_LIBS))
.PHONY: log-lives
log-lives:
	@+$(SUBMAKE) MODE=release build/release/tests/log-lives
	@build/release/tests/log-lives --seeds $(SEEDS) --from $(FROM)
