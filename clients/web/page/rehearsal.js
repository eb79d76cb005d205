// Shows what the daemon has rehearsed: for each group where it is, where it would be, and for about
// how long it would be away.
import { path, problemOf, read, request } from './api.js';
import { duration } from './clock.js';
import { openDialog } from './dialog.js';
import { diskGuardsView } from './disk_guard.js';
import { h } from './dom.js';
import { commandLine, cutTable, ended, mark, note, prose, stateText } from './parts.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {Rehearsal & {awayMs: Map<string, number>}} Forecast
 */

const QUEUED = 5959;
/** The message of this code calls the node active, also if it is down. */
const NOT_EVICTED = 5009;
const ACCEPTED = [0, 997, 5024, QUEUED];
const PLANNED = ['move', 'failback', 'node-drained', 'node-resumed', 'node-stopped'];
const UNPLANNED = ['node-lost'];
const STORIES_SEARCHED = 100;
const STORIES_OPENED = 3;

/**
 * Returns for how long each group was away when it last moved. After the loss of a node that time
 * includes the wait for its lease, so planned and unplanned moves are learned apart.
 * @type {(planned: boolean) => Promise<Map<string, number>>}
 */
async function learnAwayTimes(planned) {
    /** @type {Story[]} */
    const all = await read(path`/stories?limit=${STORIES_SEARCHED}`);
    const alike = all.filter(story => (planned ? PLANNED : UNPLANNED).includes(story.kind ?? ''));
    const cut = alike.filter(story => (story.count ?? 0) > (story.effects?.length ?? 0));
    const awayMs = new Map();

    for (const story of cut.slice(0, STORIES_OPENED))
        Object.assign(story, await read(path`/stories/${story.id}`));
    for (const effect of alike.flatMap(story => story.effects ?? []).reverse()) {
        if (effect.away_ms)
            awayMs.set(effect.group, effect.away_ms);
    }
    return awayMs;
}

/**
 * Returns a function that rehearses, and leaves out the groups that fare the same without the call.
 * The times are learned once, and the rehearsal does without them if they cannot be had.
 * @type {(planned: boolean) => (target: string, body: object) => Promise<Forecast>}
 */
export function rehearser(planned) {
    const learned = learnAwayTimes(planned).catch(error => problemOf(error) && new Map());
    return async (target, body) => {
        /** @type {Rehearsal} */
        const rehearsal = await request('POST', target, body);
        const groups = rehearsal.groups?.filter(group => !group.anyway || group.stays);

        return { ...rehearsal, groups, awayMs: await learned };
    };
}

/**
 * Returns the words with which the cluster would refuse, or "".
 * @type {(rehearsal: Rehearsal) => string}
 */
export function refusalOf({ replies }) {
    const reply = replies?.find(({ code }) => !ACCEPTED.includes(code));

    if (reply?.explanation)
        return reply.explanation;
    if (reply?.code === NOT_EVICTED && reply.detail)
        return reply.detail;
    return reply ? [reply.message ?? reply.code, reply.detail].filter(Boolean).join(': ') : '';
}

/** @type {(group: RehearsedGroup) => boolean} */
const runsNow = group => group.state_before === 'Online' || group.state_before === 'PartialOnline';

/**
 * A group that ran in part, and does so again, is not stranded.
 * @type {(group: RehearsedGroup) => boolean}
 */
const isStranded = ({ persistent, state, state_before: before, spare }) =>
    persistent === 'Online' && !spare &&
    state !== 'Online' && !(state === 'PartialOnline' && before === state);

/** @type {(group: RehearsedGroup, drained?: string) => boolean} */
const isStuck = (group, drained) =>
    !!drained && group.owner === drained && group.state !== 'Offline';

/**
 * `stopped` has the groups of which a resource would stop, or end a stop that is under way.
 * @type {(group: RehearsedGroup, forecast: Forecast, stopped: Set<unknown>) => View}
 */
function interruption(group, { awayMs }, stopped) {
    const lastMs = awayMs.get(group.name),
        stays = group.owner === group.owner_before;

    if (group.state_before === 'Pending' && group.state === 'Online' && stopped.has(group.name))
        return 'yes, until it has started again';
    if (!runsNow(group) || (stays && !stopped.has(group.name)))
        return 'no';
    if (group.state !== 'Online' && group.state !== 'PartialOnline')
        return h('strong', {}, 'yes, it stays down');
    if (group.state === 'PartialOnline' && stays)
        return h('strong', {}, 'in part');
    return lastMs ? `yes, for about ${duration(lastMs)}` : 'yes, while it starts again';
}

/** @type {(group: RehearsedGroup, drained?: string) => View} */
function thenView(group, drained) {
    if (isStuck(group, drained))
        return [mark('warning'), h('strong', {}, 'Cannot move'), group.stays && `: ${group.stays}`];
    if (group.may_still_run && group.owner)
        return [mark('warning'), `Waits until ${group.owner} is known to be off`];
    return [
        isStranded(group) && mark('warning'),
        stateText(group.state),
        group.owner && ` on ${group.owner}`,
        group.after_fencing && ' after fencing',
        group.wait && h('span.quiet', {}, ` (waits: ${group.wait})`),
    ];
}

/** @type {(forecast: Forecast, drained?: string) => View} */
function groupTable(forecast, drained) {
    const stops = forecast.changes?.filter(e => e.object === 'resource' && e.to !== e.from &&
        (e.from === 'Online' || e.from === 'OfflinePending'));
    const stopped = new Set(stops?.map(event => event.group));
    /** @type {(group: RehearsedGroup) => number} */
    const gravity = group => isStuck(group, drained) ? 2 : +isStranded(group);
    const groups = [...forecast.groups ?? []].sort((a, b) => gravity(b) - gravity(a));

    return cutTable(['Group', 'Now', 'Then', 'Interrupted'], groups, group => [
        group.name,
        [stateText(group.state_before), group.owner_before && ` on ${group.owner_before}`],
        thenView(group, drained),
        interruption(group, forecast, stopped),
    ]);
}

/** @type {(groups: RehearsedGroup[]) => string} */
const firstAndMore = groups =>
    groups[0].name + (groups.length > 1 ? ` and ${groups.length - 1} more` : '');

/** @type {(groups: RehearsedGroup[]) => View} */
function maintenanceWarning(groups) {
    const tended = groups.filter(group => group.ends_maintenance);
    const interrupted = groups.filter(group => group.interrupts_maintenance);

    return [
        tended.length > 0 && note('warning',
            h('strong', {}, `This ends the maintenance in ${firstAndMore(tended)}. `),
            'Holdfast stops the resources as usual, even if somebody works on them.'),
        interrupted.length > 0 && note('warning',
            h('strong', {}, `This interrupts the maintenance in ${firstAndMore(interrupted)}. `),
            'Holdfast stops the resources, even if somebody works on them. They stay in ',
            'maintenance.'),
    ];
}

/** @type {(groups: RehearsedGroup[]) => View} */
function memoryWarning(groups) {
    const unfit = groups.filter(group => group.memory_shortage_mib);

    return unfit.length > 0 && note('warning', h('strong', {}, 'Memory would be short: '),
        `the guests of ${firstAndMore(unfit)} would not fit on their node.`);
}

/** @type {(groups: RehearsedGroup[], drained: string) => View} */
function stuckWarning(groups, drained) {
    const stuck = groups.filter(group => isStuck(group, drained));

    return stuck.length > 0 && note('warning', h('strong', {}, 'The drain would fail: '),
        `${firstAndMore(stuck)} would stay on ${drained}.`);
}

/**
 * @param {Forecast} forecast
 * @param {string} [drained] The node that all groups are to leave.
 * @returns {View}
 */
export function forecastView(forecast, drained) {
    const refusal = refusalOf(forecast),
        groups = forecast.groups ?? [];
    const queued = forecast.replies?.find(({ code }) => code === QUEUED);
    const starts = forecast.changes?.some(({ to }) => to === 'OnlinePending');

    if (refusal)
        return note('critical', h('strong', {}, 'The cluster would refuse: '), ended(refusal));
    if (forecast.quorum === false) {
        return note('critical', h('strong', {}, 'Quorum would be lost. '),
            forecast.needs_confirmation ?
                'Nothing would fail over until you confirm that the node is off.' :
                'All services would stop until quorum is restored.',
            forecast.tiebreaker && ` The cause: ${forecast.tiebreaker}.`);
    }
    return [
        drained && stuckWarning(groups, drained),
        maintenanceWarning(groups),
        memoryWarning(groups),
        h('h3', {}, 'This would happen', starts && ' if every start succeeds'),
        queued && note('busy', `The operation would be queued. ${ended(queued.detail)}`),
        forecast.tiebreaker && h('p', {}, `${forecast.tiebreaker}.`),
        groupTable(forecast, drained),
        h('p.quiet', {}, groups.length > 0 ? 'No other group is affected.' :
            'No group starts, stops or moves because of it.'),
        groups.some(group => group.state_before === 'Failed' && group.state === 'Online') &&
        note('warning', 'A dry run assumes that every start succeeds. The last start failed, ',
            'and this one may, too, unless the cause was fixed.'),
        forecast.fencing?.map(({ by, text }) =>
            note(by === 'device' ? 'notice' : 'warning', prose(String(text)))),
        forecast.doubts?.map(({ text }) => note('warning', prose(String(text)))),
        forecast.reservation &&
        note('notice', prose(`This result is no promise: ${forecast.reservation}.`)),
        diskGuardsView(forecast.disk_guards),
    ];
}

/**
 * Opens the dialog that tells what would happen if a node failed now.
 * @type {(name: string) => void}
 */
export function showNodeLoss(name) {
    const rehearse = rehearser(false);

    openDialog({
        title: () => `If ${name} fails now`,
        load: () => rehearse('/whatif', { steps: [{ method: 'node.down', name }] }),
        body: forecastView,
        bottom: () => commandLine('what-if node-down', name),
    });
}
