// Generated from api/reference.txt by `make generate`. Most fields are optional here, since
// they may be null or come from an older daemon.
declare namespace answers {
    interface Problem {
        type?: string;
        title?: string;
        detail?: string;
        cause?: string;
        key?: string;
        line?: number;
        result?: Routine;
        status?: number;
        code?: number;
        advice?: string;
        reason?: string;
        subject?: string;
    }
    interface Validation {
        ok?: boolean;
        text?: string;
        took_ms?: number;
        findings?: Finding[];
        omitted?: number;
        nodes?: ValidatedNode[];
    }
    interface Finding {
        reason?: string;
        severity?: string;
        node?: string;
        object?: string;
        subject?: string;
        text?: string;
        fix?: string;
    }
    interface ValidatedNode {
        name?: string;
        checked?: boolean;
        version?: string;
        clock_ms?: number;
        sync_ms?: number;
        paths?: number;
        fence_devices?: number;
        resources?: number;
    }
    interface Login {
        name?: string;
        password?: string;
        token?: string;
    }
    interface UserInvitation {
        name?: string;
        access?: string;
        groups?: string[];
    }
    interface Session {
        name?: string;
        node?: string;
        role: string;
        operates?: string[];
        kind?: string;
    }
    interface Change {
        changed?: boolean;
        code?: number;
        index?: number;
        detail?: string;
        warning?: string;
        lock?: number;
        keep?: string;
        disk_guard?: DiskGuard;
    }
    interface StopOptions {
        ignore_locked?: boolean;
        wait_for_locks?: boolean;
    }
    interface StartOptions {
        with_nodes_down?: boolean;
    }
    interface RestartOptions {
        ignore_locked?: boolean;
    }
    interface DrillOptions {
        settle?: string;
        wait_for_locks?: boolean;
        to?: string;
        unattended?: boolean;
    }
    interface DrillCancellation {
    }
    interface RollOptions {
        until?: string;
        nodes?: string[];
        failback?: string;
        settle?: string;
        timeout?: string;
        ignore?: string[];
        wait_for_locks?: boolean;
    }
    interface RollContinuation {
        done?: string;
        stays_up?: boolean;
        force?: boolean;
        nodes?: string[];
        failback?: string;
        settle?: string;
        timeout?: string;
        ignore?: string[];
        wait_for_locks?: boolean;
    }
    interface RollAbort {
        force?: boolean;
    }
    interface Roll {
        state: string;
        node?: string;
        step?: string;
        until?: string;
        done: string[];
        pending: string[];
        reason?: string;
        text?: string;
        lines: string[];
        warnings: string[];
    }
    interface Routine {
        outcome?: string;
        text?: string;
        lines: string[];
        warnings: string[];
        groups?: Record<string, unknown>[];
        node?: string;
        begun_ms?: number;
        pacemaker_commands?: string[];
        name?: string;
        state?: string;
        owner?: string;
        left?: string[];
        elapsed_ms?: number;
        dependents?: Record<string, unknown>[];
    }
    interface Mode {
        name: string;
        text?: string;
        advice?: string;
    }
    interface Definition {
        cluster?: Record<string, unknown>;
        fence?: Record<string, Record<string, unknown>>;
        node?: Record<string, Record<string, unknown>>;
        network?: Record<string, Record<string, unknown>>;
        group?: Record<string, Record<string, unknown>>;
    }
    interface Difference {
        action?: string;
        object?: string;
        name?: string;
        group?: string;
        settings?: Setting[];
        at_next_start?: boolean;
    }
    interface Setting {
        name?: string;
        from?: unknown;
        to?: unknown;
        diff?: string;
    }
    interface GuestDiff {
        from?: number;
        to?: number;
        diff?: string;
    }
    interface PlannedStep {
        method?: string;
        name?: string;
    }
    interface PlannedEffect {
        name?: string;
        state?: string;
        owner?: string;
        state_before?: string;
        owner_before?: string;
        wait?: string;
        scores_of?: string;
    }
    interface TakeOverFinding {
        resource?: string;
        kind?: string;
        nodes?: string[];
        text?: string;
    }
    interface PlannedTransition {
        action?: string;
        name?: string;
        group?: string;
        node?: string;
    }
    interface Made {
        index?: number;
        changed?: boolean;
        rehearsed?: boolean;
        applied?: boolean;
        operations?: number[];
        differences?: Difference[];
        steps?: PlannedStep[];
        groups?: PlannedEffect[];
        resources?: PlannedTransition[];
        unmet?: Shortfall[];
        warnings?: string[];
        disk_guards?: DiskGuard[];
        take_over?: TakeOverFinding[];
    }
    interface SetMember {
        name: string;
        owner?: string;
        state?: string;
        since_ms?: number;
        spare?: string;
        reason?: string;
    }
    interface CopyRole {
        name: string;
        role?: string;
        score?: string;
        can_take_over?: boolean;
        replicates?: boolean;
        replication?: Record<string, unknown>;
        replication_text?: string;
    }
    interface Provider {
        name: string;
        kind: string;
        declared?: string;
        implied?: boolean;
        met?: boolean;
    }
    interface Shortfall {
        name?: string;
        group?: string;
        state?: string;
        kind?: string;
        text?: string;
    }
    interface GroupPage {
        items?: Group[];
        next?: string;
    }
    interface ResourcePage {
        items?: Resource[];
        next?: string;
    }
    interface GroupSettings {
        name?: string;
        properties?: Record<string, unknown>;
        preferred?: string[];
        persistent?: string;
        resources?: ResourceSettings[];
    }
    interface ResourceSettings {
        name?: string;
        group?: string;
        type?: string;
        properties?: Record<string, unknown>;
        possible?: string[];
        expression?: string;
        persistent?: string;
    }
    interface Step {
        method?: string;
    }
    interface RegistryRead {
        key?: string;
        value?: string;
    }
    interface RegistryStep {
        do?: string;
        key?: string;
        value?: string;
        type?: number;
        data?: string;
    }
    interface Attention {
        index?: number;
        quorum?: boolean;
        copy?: Copy;
        items?: AttentionItem[];
    }
    interface AttentionItem {
        key: string;
        kind?: string;
        severity?: string;
        object?: string;
        replicated?: boolean;
        stops_roll?: boolean;
        traits?: string[];
        names?: string[];
        count?: number;
        since_ms?: number;
        until_ms?: number;
        title?: string;
        text?: string;
        detail?: string;
        does?: string;
        advice?: string;
        resource?: string;
        defects?: Defect[];
        defects_omitted?: number;
        actions?: Action[];
    }
    interface Defect {
        group?: string;
        resource?: string;
        node?: string;
        path?: string;
        text?: string;
        remedy?: string;
        accept?: string;
        in_text?: boolean;
    }
    interface Action {
        label?: string;
        method: string;
        params: ActionParams;
        destructive?: boolean;
    }
    interface ActionParams {
        name: string;
        flags?: number;
    }
    interface Status {
        name?: string;
        node?: string;
        leader?: string;
        epoch?: number;
        term?: number;
        index?: number;
        quorum?: boolean;
        voters?: number;
        voters_up?: number;
        secured?: boolean;
        copy?: Copy;
        nodes?: Node[];
        groups?: Group[];
        certificate_until_ms?: number;
        level?: number;
        level_possible?: number;
        read_only?: string;
        copies_differ?: string;
        open_at?: string;
        refused_by?: Record<string, unknown>[];
        maintenance?: string[];
        cluster_maintenance?: Maintenance;
        modes?: Mode[];
        witness?: Witness;
        tiebreaker?: Tiebreaker;
    }
    interface Maintenance {
        since_ms?: number;
        by?: Author;
        probing?: boolean;
    }
    interface WitnessChange {
        changed?: boolean;
        delay_ms?: number;
        warnings?: string[];
    }
    interface Witness {
        node?: string;
        disk?: string;
        uuid?: string;
        port?: number;
        host?: string;
        member?: boolean;
        votes?: boolean;
    }
    interface Tiebreaker {
        kind?: string;
        location?: string;
        phase?: string;
        round?: number;
        since_ms?: number;
        votes?: boolean;
        latest?: string;
        text?: string;
        nodes?: TiebreakerNode[];
    }
    interface TiebreakerNode {
        name?: string;
        known?: boolean;
        can_go_on?: boolean;
        armed?: boolean;
        lost_claims?: boolean;
        delay_ms?: number;
        problem?: string;
    }
    interface Cluster {
        name?: string;
        epoch?: number;
        index?: number;
        level?: number;
        level_possible?: number;
        copy?: Copy;
        properties?: Record<string, unknown>;
        changed_index?: number;
        removed_index?: number;
        cluster_maintenance?: Maintenance;
        modes?: Mode[];
        tiebreaker?: string;
        voters?: string;
        timing?: Record<string, unknown>;
    }
    interface Copy {
        cluster?: string;
        node?: string;
        quorum?: boolean;
        as_of_ms?: number;
        has_data?: boolean;
        had_services?: boolean;
        runs_services?: boolean;
        keeps_lease?: boolean;
        suspended?: number;
        continuing?: number;
        ended_by_ms?: number;
    }
    interface Node {
        id?: number;
        name: string;
        address?: string;
        state?: string;
        status?: string[];
        state_code?: number;
        status_code?: number;
        drain_code?: number;
        since_ms?: number;
        cause?: string;
        why?: Why;
        incarnation?: number;
        leader?: boolean;
        leaving?: boolean;
        witness?: boolean;
        paused?: boolean;
        drain?: string;
        drain_lock?: string;
        drain_target?: string;
        level_min?: number;
        level_max?: number;
        groups?: number;
        departures?: number;
        quarantined_until_ms?: number;
        site?: string;
        rack?: string;
        capacities?: string[];
        fencing?: string;
        fencing_level?: number;
        fencing_by?: string;
        fencing_why?: Why;
        interfaces?: Interface[];
        lapse?: Lapse;
        properties?: Record<string, unknown>;
        changed_index?: number;
        client_address?: string;
        disk?: string;
        renewal?: number;
        lease_ms?: number;
        lease_next_ms?: number;
        role?: string;
        log?: string;
        disk_low?: boolean;
        deviant?: boolean;
        trouble?: string;
        exposed?: string;
        types?: number;
        types_missing?: string[];
        keys?: string[];
        tls?: boolean;
        reached_at?: string;
        certificate_until_ms?: number;
        old_monitor?: boolean;
        version?: string;
        refused?: string;
        groups_isolated?: number;
        groups_in_turn?: number;
        departures_left?: number;
        fencing_required?: boolean;
        awaits_fencing?: boolean;
        fenceable?: boolean;
        loop?: Record<string, unknown>;
        aio_wanting?: string;
    }
    interface Lapse {
        down_index?: number;
        down_ms?: number;
        unheard_ms?: number;
        why?: Why;
        ms?: number;
    }
    interface Group {
        id?: number;
        name: string;
        state?: string;
        state_code?: number;
        status_code?: number;
        owner?: string;
        persistent?: string;
        since_ms?: number;
        operation?: Operation;
        preferred?: string[];
        providers?: Provider[];
        dependents?: string[];
        awaited_dependent?: string;
        token?: number;
        description?: string;
        Priority?: number;
        FailoverThreshold?: number;
        FailoverPeriod?: number;
        obstacle?: Obstacle;
        commits_wait?: boolean;
        locks?: Lock[];
        may_still_run?: boolean;
        saved?: boolean;
        ending_at_ms?: number;
        failovers_used_up?: Record<string, unknown>;
        copies?: number;
        copies_online?: number;
        copies_expected?: number;
        runs_on?: string[];
        roles?: CopyRole[];
        members?: SetMember[];
        set?: string;
        spare?: string;
        why?: Why;
        placement?: Placement;
        status?: string[];
        failovers?: number;
        failovers_since_ms?: number;
        preempted?: boolean;
        drained_from?: string;
        start_at_ms?: number;
        unmet?: Unmet[];
        unmet_at_ms?: number;
        tracked?: Tracked[];
        dead_port_at_ms?: number;
        failback_at_ms?: number;
        refusals_until_ms?: number;
        ending_resource?: string;
        properties?: Record<string, unknown>;
        resources?: Resource[];
        changed_index?: number;
        wanted_index?: number;
        cause?: string;
        next_operation?: Operation;
        unsuspendable?: Record<string, unknown>;
        continues?: boolean;
        recovers?: boolean;
        rescue_at_ms?: number;
        awaits_owner?: boolean;
        awaits_fencing?: boolean;
        fencing_reason?: string;
        awaited_data?: string;
        cold_start_at_ms?: number;
        nowhere?: Placement;
        blockers?: Blocker[];
        next?: NextStep[];
    }
    interface Blocker {
        node: string;
        kind?: string;
        text?: string;
        remedy?: string;
    }
    interface NextStep {
        at_ms: number;
        kind?: string;
        text?: string;
    }
    interface Obstacle {
        resource: string;
        text?: string;
    }
    interface GuestList {
        guests?: Guest[];
    }
    interface Guest {
        resource?: string;
        group?: string;
        state?: string;
        saved?: boolean;
        domain?: string;
        uuid?: string;
        version?: number;
        memory_mib?: number;
        defined_on?: string;
    }
    interface GuestDefinition {
        resource?: string;
        group?: string;
        state?: string;
        saved?: boolean;
        domain?: string;
        uuid?: string;
        version?: number;
        memory_mib?: number;
        defined_on?: string;
        newest?: number;
        xml?: string;
        versions?: GuestVersion[];
    }
    interface GuestVersion {
        version?: number;
        time_ms?: number;
        by?: string;
    }
    interface GuestChange {
        version?: number;
        warnings?: string[];
        index?: number;
        xml?: string;
    }
    interface GuestAdoption {
        version?: number;
        node?: string;
        running?: boolean;
        warnings?: string[];
    }
    interface GuestRelease {
        node?: string;
        running?: boolean;
    }
    interface Resource {
        id?: number;
        name: string;
        group?: string;
        type?: string;
        state?: string;
        status?: string[];
        state_code?: number;
        status_code?: number;
        owner?: string;
        since_ms?: number;
        why?: Why;
        locked?: boolean;
        locks?: Lock[];
        code?: number;
        text?: string;
        operation?: number;
        persistent?: string;
        providers?: string[];
        expression?: string;
        refused?: string[];
        maintenance?: boolean;
        restarts?: number;
        restarts_since_ms?: number;
        restart_at_ms?: number;
        retry_at_ms?: number;
        retry_early?: boolean;
        may_still_run?: boolean;
        saved?: boolean;
        ending_at_ms?: number;
        suspended?: boolean;
        waits_for_link?: boolean;
        notice?: Notice;
        properties?: Record<string, unknown>;
        type_missing_on?: string[];
        changed_index?: number;
        down_in_maintenance?: boolean;
        data_places?: DataPlace[];
        wanted_index?: number;
        definition_version?: number;
        state_directory?: string;
        at_cluster_start?: string;
        pid?: number;
        possible?: string[];
        original?: string;
        runs_on?: string[];
        role?: string;
        score?: string;
        can_take_over?: boolean;
        replicates?: boolean;
        replication?: Record<string, unknown>;
        replication_text?: string;
        roles?: CopyRole[];
        role_text?: string;
        waits_turn?: boolean;
        verdict?: Why;
        recovery?: Record<string, unknown>;
        tells_ready?: boolean;
        awaits_check?: boolean;
        alternative?: boolean;
        unused?: string;
        waits_for_run_of?: string;
        job?: Job;
        obstacle?: string;
        cause?: string;
        pending_properties?: Record<string, unknown>;
        default_properties?: Record<string, unknown>;
        disk_guard?: DiskGuard;
    }
    interface Lock {
        id?: number;
        resource?: string;
        node?: string;
        holder?: string;
        by?: Author;
        reason?: string;
        since_ms?: number;
        until_ms?: number;
        keeps_offline?: boolean;
        keep?: string;
        needs_unlock?: boolean;
        abandoned?: string;
        text?: string;
    }
    interface Job {
        request?: string;
        failure?: string;
    }
    interface DiskGuard {
        resource?: string;
        cases?: DiskCase[];
        notes?: string[];
    }
    interface DiskCase {
        nodes?: string[];
        predicted?: boolean;
        setting?: string;
        guard?: string;
        after_loss?: string;
        mark?: Mark;
        reason?: string;
        consequence?: string;
        caveat?: string;
        remedy?: string;
        command?: string;
        text?: string;
    }
    interface DataPlace {
        path: string;
        node?: string;
        mount_point?: string;
        type?: string;
        source?: string;
    }
    interface Notice {
        text: string;
        warning?: boolean;
    }
    interface Output {
        text?: string;
        next?: number;
        node?: string;
        failed_on?: FailedOn;
    }
    interface FailedOn {
        node: string;
        stamp_ms: number;
    }
    interface Proposal {
        node: string;
        type: string;
        service: string;
        group: string;
        services?: string[];
        file?: string;
        group_exists?: boolean;
        is_watched?: boolean;
        findings: string[];
        notes: string[];
        gaps: string[];
        directories: string[];
        questions: Question[];
        definition: string;
        steps: HandOverStep[];
    }
    interface Question {
        name: string;
        text: string;
        choices: Choice[];
    }
    interface Choice {
        answer: string;
        text: string;
    }
    interface HandOverStep {
        phase: string;
        text: string;
        nodes: string[];
        commands: string[];
    }
    interface Network {
        id?: number;
        name?: string;
        address?: string;
        prefix_length?: number;
        state?: string;
        state_code?: number;
        role?: number;
        carries_cluster?: boolean;
        properties?: Record<string, unknown>;
        interfaces?: Interface[];
    }
    interface Interface {
        id?: number;
        network_id?: number;
        name?: string;
        node?: string;
        network?: string;
        adapter?: string;
        address?: string;
        prefix_length?: number;
        state?: string;
        state_code?: number;
        carries_cluster?: boolean;
        unnumbered?: boolean;
        hardware_address?: string;
    }
    interface Unmet {
        node: string;
        condition: string;
        value?: string;
    }
    interface Tracked {
        node: string;
        result: string;
        reason?: string;
        since_ms?: number;
    }
    interface Attributes {
        attributes: Attribute[];
    }
    interface Attribute {
        node: string;
        name: string;
        value: string;
        lifetime: string;
        writer?: string;
        since_ms?: number;
        in_effect: boolean;
    }
    interface Type {
        name?: string;
        alias?: string;
        description?: string;
        member_of?: string;
        nodes?: string[];
        missing_on?: string[];
        in_use?: boolean;
        properties?: Property[];
        common_properties?: Property[];
        shorthand?: string;
        shorthand_property?: string;
        looks_alive_ms?: number;
        is_alive_ms?: number;
        common?: string[];
        family?: string;
        ending_ms?: number;
        instruction?: Record<string, unknown>;
    }
    interface Property {
        name: string;
        type?: string;
        default?: string;
        required?: boolean;
        description?: string;
        assignments?: boolean;
        min?: number;
        max?: number;
        unit?: string;
        words?: Record<string, number>;
        secret?: boolean;
    }
    interface RegistryKey {
        key?: string;
        written_ms?: number;
        values?: RegistryValue[];
        subkeys?: Record<string, unknown>[];
    }
    interface RegistryValue {
        name?: string;
        type?: number;
        size?: number;
        data?: string;
    }
    interface Operation {
        id?: number;
        kind?: string;
        since_ms?: number;
        by?: Author;
        group?: string;
        state?: string;
        owner?: string;
        node?: string;
        source?: string;
        target?: string;
        resource?: string;
        cause?: string;
        cause_text?: string;
        flags?: number;
        queued?: boolean;
        wait?: string;
        wait_text?: string;
        returning?: boolean;
        cancelled?: boolean;
        stands_by?: boolean;
        watched?: boolean;
        ended?: boolean;
        outcome?: string;
        code?: number;
        saved?: boolean;
        message?: string;
        end_cause?: string;
        end_text?: string;
        ended_ms?: number;
        decided_ms?: number;
        fault?: string;
        fault_node?: string;
        text?: string;
    }
    interface Event {
        number?: number;
        index?: number;
        stamp_ms: number;
        command?: string;
        object?: string;
        name?: string;
        id?: number;
        node?: string;
        from?: string;
        to?: string;
        from_code?: number;
        to_code?: number;
        cause?: string;
        cause_text?: string;
        code?: number;
        by?: Author;
        reason?: string;
        subject?: string;
        text?: string;
        may_still_run?: boolean;
        group?: string;
        type?: string;
        group_id?: number;
        operation?: number;
        candidates?: Candidate[];
    }
    interface Author {
        name?: string;
        command?: string;
        index?: number;
        stamp_ms?: number;
        kind?: string;
        key?: string;
        address?: string;
        node?: string;
    }
    interface Why {
        index: number;
        stamp_ms: number;
        command?: string;
        cause?: string;
        cause_text?: string;
    }
    interface Placement {
        why?: Why;
        chosen?: string;
        candidates?: Candidate[];
    }
    interface Candidate {
        node: string;
        text?: string;
        rule: string;
        value?: number;
        best?: number;
        until_ms?: number;
    }
    interface Explanation {
        kind?: string;
        index?: number;
        now_ms?: number;
        copy?: Copy;
        group?: Group;
        resource?: string;
        cluster_maintenance?: Maintenance;
        modes?: Mode[];
        former?: Record<string, unknown>;
        failures?: Failure[];
        groups?: NodeGroup[];
        node?: Node;
        asked?: Author;
        stays?: string;
    }
    interface Failure {
        resource: string;
        node?: string;
        code?: number;
        text?: string;
    }
    interface NodeGroup {
        name: string;
        state?: string;
        may_still_run?: boolean;
        recovers?: boolean;
        saved?: boolean;
        owner?: string;
        drained_from?: string;
        why?: Why;
        placed?: Why;
        locks?: Lock[];
        stays?: string;
    }
    interface History {
        index?: number;
        time_ms?: number;
        quorum?: boolean;
        nodes?: Node[];
        groups?: Group[];
        resources?: Resource[];
        events?: Event[];
    }
    interface DiskTest {
        wwid?: string;
        nodes?: Record<string, unknown>[];
        persists?: boolean;
        aborts?: boolean;
    }
    interface DiskRelease {
        node?: string;
        device?: string;
        wwid?: string;
        keys?: string[];
        supported?: boolean;
    }
    interface Rehearsal {
        index?: number;
        began_ms?: number;
        horizon_ms?: number;
        after_ms?: number;
        next_ms?: number;
        replies?: StepReply[];
        disk_guards?: DiskGuard[];
        fencing?: Record<string, unknown>[];
        doubts?: Record<string, unknown>[];
        reservation?: string;
        groups?: Effect[];
        changes?: RehearsedEvent[];
        dropped?: number;
        end?: string;
        quorum?: boolean;
        outdated?: boolean;
        witness_moves?: boolean;
        tiebreaker?: string;
        needs_confirmation?: boolean;
    }
    interface RehearsedEvent {
        after_ms?: number;
        index?: number;
        stamp_ms: number;
        command?: string;
        object?: string;
        name?: string;
        id?: number;
        node?: string;
        from?: string;
        to?: string;
        from_code?: number;
        to_code?: number;
        cause?: string;
        cause_text?: string;
        code?: number;
        by?: Author;
        reason?: string;
        subject?: string;
        text?: string;
        may_still_run?: boolean;
        group?: string;
        type?: string;
        group_id?: number;
        operation?: number;
        candidates?: Candidate[];
    }
    interface StepReply {
        code: number;
        name?: string;
        detail?: string;
        reason?: string;
        subject?: string;
        message?: string;
        explanation?: string;
        warning?: string;
    }
    interface Effect {
        name: string;
        state?: string;
        persistent?: string;
        cause?: string;
        owner?: string;
        wait?: string;
        may_still_run?: boolean;
        after_fencing?: boolean;
        needs_fencing?: boolean;
        owner_before?: string;
        state_before?: string;
        stays?: string;
        scores_of?: string;
        anyway?: boolean;
        spare?: boolean;
        ends_maintenance?: boolean;
        interrupts_maintenance?: boolean;
        memory_shortage_mib?: number;
    }
    interface Risk {
        index?: number;
        quorum?: boolean;
        nodes?: NodeRisk[];
        text?: string;
        can_fail?: boolean;
        mark?: Mark;
        current?: boolean;
    }
    interface NodeRisk {
        name: string;
        text?: string;
        move_count?: number;
        wait_count?: number;
        stranded_count?: number;
        failing_count?: number;
        unwanted_count?: number;
        unstarted_count?: number;
        retried_count?: number;
        preempted_count?: number;
        interrupted_count?: number;
        overcommitting_count?: number;
        mark?: Mark;
        can_fail?: boolean;
        stops_all?: boolean;
        fencing?: string;
        check_ages_ms?: Record<string, unknown>;
        moves?: Record<string, unknown>[];
        waits?: Record<string, unknown>[];
        stranded?: string[];
        failing?: string[];
        unwanted?: string[];
        unstarted?: string[];
        retried?: string[];
        preempted?: string[];
        interrupted?: string[];
        overcommitting?: string[];
    }
    interface Readiness {
        nodes?: NodeReadiness[];
        groups?: GroupReadiness[];
        omitted?: number;
        limits?: string;
    }
    interface NodeReadiness {
        name?: string;
        state?: string;
        text?: string;
        checks?: ReadinessCheck[];
    }
    interface GroupReadiness {
        name?: string;
        state?: string;
        owner?: string;
        resources?: ResourceReadiness[];
        omitted?: number;
    }
    interface ResourceReadiness {
        name?: string;
        type?: string;
        text?: string;
        may_differ?: string[];
        may_be_missing?: string[];
        stays_behind?: string[];
        standbys?: StandbyReadiness[];
    }
    interface StandbyReadiness {
        node?: string;
        text?: string;
        checks?: ReadinessCheck[];
    }
    interface ReadinessCheck {
        topic?: string;
        outcome?: string;
        age_ms?: number;
        text?: string;
    }
    interface Overview {
        name?: string;
        node?: string;
        leader?: string;
        index?: number;
        now_ms?: number;
        quorum?: boolean;
        past?: boolean;
        copy?: Copy;
        tiebreaker?: Tiebreaker;
        verdict?: Verdict;
        counts?: Counts;
        attention?: AttentionItem[];
        nodes?: NodeBrief[];
        unplaced?: GroupBrief[];
        sets?: GroupBrief[];
        stories?: Story[];
    }
    interface Verdict {
        mark?: Mark;
        text?: string;
    }
    interface Counts {
        groups?: number;
        groups_as_wanted?: number;
        nodes?: number;
        nodes_up?: number;
    }
    interface NodeBrief {
        name: string;
        mark?: Mark;
        word?: string;
        since_ms?: number;
        leader?: boolean;
        witness?: boolean;
        paused?: boolean;
        down?: boolean;
        groups?: GroupBrief[];
        digest?: string;
    }
    interface GroupBrief {
        name: string;
        since_ms?: number;
        word?: string;
        mark?: Mark;
        resources?: ResourceBrief[];
    }
    interface ResourceBrief {
        name: string;
        mark?: Mark;
        maintenance?: boolean;
        replication_text?: string;
        promoted?: boolean;
        locked?: boolean;
    }
    interface Story {
        id: number;
        index: number;
        stamp_ms: number;
        position: number;
        latest_ms: number;
        kind?: string;
        mark?: Mark;
        title?: string;
        object?: string;
        by?: Author;
        incomplete?: boolean;
        more_events?: boolean;
        text?: string;
        name?: string;
        count?: number;
        effects?: StoryEffect[];
        events?: Event[];
    }
    interface StoryEffect {
        group: string;
        from?: string;
        to?: string;
        text?: string;
        away_text?: string;
        away_ms?: number;
        mark?: Mark;
    }
}
