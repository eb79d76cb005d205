// The answers of holdfast-web, as far as the page reads them; docs/api/calls.md has their meaning.
// Only the type checker reads this file. Times that are not known or not planned are 0.

/** The page adds `notice`, and `unknown` for what it last heard from a node that is silent. */
type Mark = 'ok'|'off'|'busy'|'warning'|'critical'|'notice'|'unknown';
type Role = 'none'|'read'|'operate'|'full';
type Kind = 'group'|'node'|'resource';
type Params = {name: string, flags?: number, node?: string, drain?: boolean, on?: boolean};
type Call = {method: string, params: Params, label?: string};
type Session = {name?: string, role: Role, kind?: string, node?: string};
type Author = {name?: string, address?: string, stamp_ms?: number, command?: string};
type Why = {index: number, stamp_ms: number, cause?: string, cause_text?: string};
type Candidate = {node: string, rule: string, text?: string, value?: number, best?: number};
type Placement = {why?: Why, chosen?: string, candidates?: Candidate[]};

interface Overview {
    name?: string;
    node?: string;
    leader?: string;
    index?: number;
    now_ms?: number;
    quorum?: boolean;
    copy?: {as_of_ms?: number};
    verdict?: {mark?: Mark, text?: string};
    counts?: {groups?: number, groups_as_wanted?: number, nodes?: number, nodes_up?: number};
    attention?: Item[];
    nodes?: NodeBrief[];
    unplaced?: GroupBrief[];
    stories?: Story[];
}

interface Item {
    key: string;
    kind?: string;
    severity?: string;
    object?: string;
    names?: string[];
    since_ms?: number;
    title?: string;
    text?: string;
    does?: string;
    advice?: string;
    resource?: string;
    actions?: Call[];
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
    digest?: string;
    groups?: GroupBrief[];
}

interface GroupBrief {
    name: string;
    mark?: Mark;
    word?: string;
    since_ms?: number;
    resources?: {name: string, mark?: Mark, maintenance?: boolean}[];
}

interface Story {
    id: number;
    kind?: string;
    name?: string;
    index: number;
    stamp_ms: number;
    position: number;
    latest_ms: number;
    mark?: Mark;
    title?: string;
    text?: string;
    by?: Author;
    count?: number;
    effects?: Effect[];
    events?: ClusterEvent[];
    more_events?: boolean;
}

interface Effect {
    group: string;
    mark?: Mark;
    text?: string;
    away_ms?: number;
}

interface ClusterEvent {
    stamp_ms: number;
    object?: string;
    name?: string;
    node?: string;
    group?: string;
    from?: string;
    to?: string;
    cause_text?: string;
    text?: string;
    candidates?: Candidate[];
}

interface Risk {
    mark?: Mark;
    text?: string;
    nodes?: {name: string, mark?: Mark, text?: string, stops_all?: boolean}[];
}

interface WhyAnswer {
    copy?: {quorum?: boolean};
    asked?: Author;
    resource?: string;
    group?: Group;
    node?: ClusterNode;
    groups?: {name: string, state?: string, owner?: string, stays?: string, may_still_run?: boolean, placed?: Why}[];
    stays?: string;
    failures?: {resource: string, node?: string, text?: string}[];
}

interface Group {
    name: string;
    preferred?: string[];
    description?: string;
    state?: string;
    persistent?: string;
    owner?: string;
    since_ms?: number;
    why?: Why;
    placement?: Placement;
    nowhere?: Placement;
    operation?: Operation;
    obstacle?: {resource: string, text?: string};
    may_still_run?: boolean;
    start_at_ms?: number;
    rescue_at_ms?: number;
    cold_start_at_ms?: number;
    ending_at_ms?: number;
    failback_at_ms?: number;
    resources?: Resource[];
}

interface Resource {
    name: string;
    type?: string;
    state?: string;
    owner?: string;
    since_ms?: number;
    code?: number;
    text?: string;
    locked?: boolean;
    maintenance?: boolean;
    notice?: {text: string, warning?: boolean};
    may_still_run?: boolean;
    providers?: string[];
    why?: Why;
    verdict?: Why;
    restart_at_ms?: number;
    retry_at_ms?: number;
    possible?: string[];
    properties?: Record<string, unknown>;
    pending_properties?: Record<string, unknown>;
}

type Property = {name: string, default?: string, unit?: string, words?: Record<string, number>};
type ResourceType = {alias?: string, properties?: Property[], common_properties?: Property[]};

interface ClusterNode {
    name: string;
    address?: string;
    state?: string;
    since_ms?: number;
    why?: Why;
    witness?: boolean;
    paused?: boolean;
    drain?: string;
    groups?: number;
    client_address?: string;
    leader?: boolean;
    role?: string;
    leaving?: boolean;
    status?: string[];
    properties?: {AvoidPlacement?: number};
    departures?: number;
    departures_left?: number;
    fencing_why?: Why;
    exposed?: string;
    trouble?: string;
    version?: string;
    fenceable?: boolean;
    fencing?: string;
    quarantined_until_ms?: number;
    lapse?: {down_index?: number, down_ms?: number, unheard_ms?: number, why?: Why};
}

interface Operation {
    kind?: string;
    target?: string;
    queued?: boolean;
    cancelled?: boolean;
    wait_text?: string;
    ended?: boolean;
    watched?: boolean;
    outcome?: string;
    message?: string;
    end_text?: string;
    ended_ms?: number;
    group?: string;
    state?: string;
    owner?: string;
}

interface Log {
    node?: string;
    text?: string;
    next?: number;
    failed_on?: {node: string, stamp_ms: number};
}

interface Rehearsal {
    quorum?: boolean;
    replies?: {code: number, message?: string, detail?: string}[];
    groups?: RehearsedGroup[];
    changes?: ClusterEvent[];
}

interface RehearsedGroup {
    name: string;
    owner_before?: string;
    state_before?: string;
    owner?: string;
    state?: string;
    persistent?: string;
    may_still_run?: boolean;
    wait?: string;
    stays?: string;
    anyway?: boolean;
    ends_maintenance?: boolean;
}
