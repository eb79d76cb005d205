// The dialog of a group: why it is where it is, its resources, what comes next, its buttons.
import { lasting, until } from './clock.js';
import { openDialog } from './dialog.js';
import { diskGuardsView } from './disk_guard.js';
import { h } from './dom.js';
import { drillGroupButton } from './drill.js';
import { correctButton, groupEditButtons } from './edit_buttons.js';
import { locksView } from './locks.js';
import { logButton } from './logs.js';
import {
    because,
    button,
    candidateTable,
    commandLine,
    cutTable,
    stateRemark,
    ended,
    mark,
    note,
    prose,
    stateText,
} from './parts.js';
import { actionButton } from './preview.js';
import { readinessButton } from './readiness.js';
import { conditionsView, copiesView, dependenciesView } from './relations.js';
import { restartGroupButton, rollingRestartButton } from './routines.js';
import { shown, shownGroup } from './shown.js';
import { startCheckView } from './start_check.js';
import { hasTrait } from './traits.js';
import { typeName } from './types.js';
import { askedView, askWhyWithTypes, clusterNotes, isOld, itemNotes, stateWord } from './why.js';
import {
    failureView,
    noticeView,
    pendingView,
    resourceMark,
    showResource,
} from './why_resource.js';

/** @typedef {import('./dom.js').View} View */

/** Types that only support a service, and write next to nothing. */
const SUPPORTS = ['IP Address', 'Network Name', 'File System', 'Physical Disk'];

/** @type {(group: Group) => View} */
function nextView(group) {
    const { operation, obstacle, owner } = group;

    return [
        operation && note('busy', `Its ${operation.kind ?? 'operation'}`,
            operation.target && ` to ${operation.target}`,
            operation.queued ? ` waits: ${ended(operation.wait_text)}` : ' is in progress.'),
        group.awaited_dependent &&
        note('busy', `It waits until ${group.awaited_dependent}, which needs it, has stopped.`),
        group.awaited_data && note('warning', prose(ended(group.awaited_data))),
        obstacle && note('critical', `${obstacle.resource} cannot stop: ${ended(obstacle.text)}`),
        group.may_still_run && note('warning', `It may still run on ${owner ?? 'a lost node'}` +
            (group.continues ? '.' : ', and waits until that is ruled out.')),
        group.next?.map(({ at_ms: atMs, text }) => note('busy', `In ${until(atMs)} ${text}.`)),
    ];
}

/**
 * Returns the resources, each after those that it needs.
 * @type {(resources?: Resource[]) => Resource[]}
 */
function inStartOrder(resources = []) {
    const waiting = new Map(resources.map(resource => [resource.name, resource]));
    /** @type {(name: string) => Resource[]} */
    const withProviders = name => {
        const resource = waiting.get(name);

        waiting.delete(name);
        return resource ? [...(resource.providers ?? []).flatMap(withProviders), resource] : [];
    };

    return resources.flatMap(({ name }) => withProviders(name));
}

/** @type {(answer: WhyAnswer, resources: Resource[]) => View} */
function resourcesView(answer, resources) {
    /** @type {(resource: Resource) => View[]} */
    const row = r => [
        [resourceMark(answer, r), button(r.name, () => showResource(r.name), 'link')],
        [
            stateWord(answer, r.state), stateRemark(r), r.maintenance && ', in maintenance',
            r.locked && ', locked',
            !isOld(answer) && r.role_text && h('div.quiet', {}, r.role_text),
            !isOld(answer) && r.unused && h('div.quiet', {}, r.unused),
        ],
        typeName(r),
        r.providers?.join(', '),
    ];

    if (resources.length === 0)
        return h('p', {}, 'It has no resources.');
    const ordered = resources.some(({ providers }) => providers?.length);
    return [
        h('h3', {}, 'Resources', ordered && ', in start order'),
        !ordered && resources.length > 1 &&
        h('p.quiet', {}, 'They start at the same time, because none depends on another.'),
        cutTable(['Resource', 'State', 'Type', 'Depends on'], resources, row),
    ];
}

/** @type {(answer: WhyAnswer) => View} */
function body(answer) {
    const { group } = answer, old = isOld(answer);

    if (!group)
        return null;
    const { state, owner, placement, nowhere } = group, resources = inStartOrder(group.resources);
    const explained = state === 'Online' || state === 'Failed' || old || group.members;
    const isNew = state === 'Offline' && group.why?.cause === 'created';
    const moves = !group.set && !group.members;
    const neverMoved = placement?.why?.cause === 'created';
    return [
        clusterNotes(answer),
        h('p', {}, stateWord(answer, state), stateRemark(group), owner && ` on ${owner}`,
            !old && lasting(group.since_ms),
            group.persistent && `; desired state ${group.persistent}`, '.'),
        group.preferred?.length && h('p', {}, `Preferred nodes: ${group.preferred.join(', ')}.`),
        !old && itemNotes(shown(), item => item.object === 'group' &&
            !hasTrait(item, 'repeats-object'), group.name),
        !old && resources.map(r => failureView(r, correctButton(group, r.name))),
        !old && [resources.map(noticeView), resources.map(locksView), nextView(group)],
        !old && resources.map(pendingView),
        startCheckView(group),
        !old && resources.length > 0 && h('p', {}, readinessButton(group.name)),
        !explained && (isNew ? h('p', {}, 'It has not been started yet.') :
            because(`It is ${stateText(state)}`, group.why)),
        copiesView(answer, group),
        conditionsView(old ? { ...group, unmet: [], tracked: [] } : group),
        !old && moves && answer.stays &&
        note('notice', `It cannot leave ${owner}: ${ended(answer.stays)}`),
        !old && diskGuardsView(resources.map(resource => resource.disk_guard)),
        !old && nowhere?.candidates?.length && h('h3', {}, 'No node can take it'),
        !old && candidateTable(nowhere?.candidates),
        resourcesView(answer, resources),
        moves && (neverMoved ? because(`It was placed on ${owner}`, placement?.why, 'when') :
            because(`It ${old ? 'was' : 'is'} on ${owner}`, placement?.why)),
        moves && candidateTable(placement?.candidates),
        dependenciesView(answer, group),
        askedView(answer),
    ];
}

/**
 * Returns the resource whose log tells most of a group: one that fails, or else the last service to
 * start.
 * @type {(group: Group) => string|undefined}
 */
function tellingResource({ name, resources }) {
    const latestFirst = inStartOrder(resources).reverse();
    const telling = resources?.find(({ state }) => state === 'Failed') ??
        latestFirst.find(({ type }) => !SUPPORTS.includes(type ?? '')) ?? latestFirst[0];

    return shown().attention?.find(item => item.resource && item.names?.includes(name))?.resource ??
        telling?.name;
}

/**
 * A restart includes the dependents, so only the resources that depend on nothing get a button.
 * @type {(group: Group) => View}
 */
function rollingRestartButtons({ state, resources = [] }) {
    const roots = resources.filter(({ providers }) => !providers?.length);

    return state !== 'Pending' && roots.map(root => rollingRestartButton(root,
        roots.length > 1 ? `Rolling restart of ${root.name}` : undefined));
}

/** @type {(group: Group) => View} */
function buttons(group) {
    const { state, operation, persistent } = group, params = { name: group.name };
    const resource = tellingResource(group);

    return [
        state !== 'Online' && !operation && resource &&
        actionButton('Start', { method: 'group.online', params },
            group.why?.cause === 'created' ? 'main' : ''),
        rollingRestartButtons(group),
        (state === 'Online' || state === 'PartialOnline') && restartGroupButton(group.name),
        !group.set && !group.members && actionButton('Move', { method: 'group.move', params }),
        !group.set && !group.members && state === 'Online' && drillGroupButton(group.name),
        (state !== 'Offline' || persistent === 'Online') &&
        actionButton('Stop', { method: 'group.offline', params }),
        operation && actionButton('Cancel its operation', { method: 'group.cancel', params }),
        resource && !group.members && logButton(resource),
        groupEditButtons(group),
    ];
}

/** @type {(name: string) => void} */
export function showGroup(name) {
    openDialog({
        subject: `group:${name}`,
        title: answer => [
            mark(shownGroup(name)?.group.mark),
            name,
            h('span.quiet', {}, ' ', answer?.group?.description),
        ],
        load: () => askWhyWithTypes('group', name),
        body,
        buttons: answer => answer?.group && buttons(answer.group),
        bottom: () => commandLine('why', name),
    });
}
