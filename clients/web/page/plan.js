// The dialog that shows the plan of a definition, and applies exactly that plan.
import { exchange, path, problemOf, request } from './api.js';
import { openDialog } from './dialog.js';
import { diffView } from './diff.js';
import { diskGuardsView } from './disk_guard.js';
import { h } from './dom.js';
import { followOperations, report } from './outcome.js';
import { button, counted, cutTable, ended, note, prose, sentence, stateText } from './parts.js';
import { hasRole, isLive, redraw } from './state.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {object} Change
 * @property {string} says An order, as on the button that applies it.
 * @property {object|string} definition A tree, or TOML.
 * @property {string} [tag] The ETag of the export from which the definition was made.
 * @property {boolean} [deletes]
 * @property {boolean} [discards] It may delete a virtual machine that is saved.
 * @property {boolean} [checksNext] A start check follows the change.
 * @property {(plan: answers.Made) => void} [check] Throws a Problem if the plan is not as meant.
 * @typedef {Change & {tag: string, plan: answers.Made, guests: string[]}} Planned
 */

/** holdfast-web waits a minute for the stops of a plan. */
const APPLY_MS = 120000;

/** @type {Record<string, string>} */
const VERBS = { create: 'Create', change: 'Change', delete: 'Delete', keep: 'Keep' };

export const mayDefine = () => isLive() && hasRole('full');

/** @type {() => View} */
export const offlineNote = () => !mayDefine() && note('warning', isLive() ?
    'Your role does not allow this any more.' : 'Changes are disabled while the page is not live.');

/** @type {(change: Change, dryRun: boolean) => Promise<answers.Made>} */
async function put({ definition, deletes, discards, tag }, dryRun) {
    const options = `delete=${!!deletes}&dry_run=${dryRun}${discards ? '&discard_state=true' : ''}`;
    const { text } = await exchange('PUT', `/definition?${options}`,
        definition, tag ? { 'If-Match': tag } : {}, APPLY_MS);
    return JSON.parse(text);
}

/**
 * Get the virtual machines that the plan deletes, and that are saved or may be saved by their stop.
 * @type {(plan: answers.Made) => Promise<string[]>}
 */
async function guestsWithMemory({ differences = [] }) {
    const deleted = differences.filter(d => d.action === 'delete' && d.object === 'resource');
    const guests = [];

    for (const name of new Set(deleted.map(d => d.group ?? ''))) {
        /** @type {Group} */
        const { resources = [] } = await request('GET', path`/groups/${name}`);

        guests.push(...resources.filter(r => r.type === 'Virtual Machine' &&
            (r.saved || (r.saved === false && r.state !== 'Offline'))).map(r => r.name));
    }
    return guests.filter(name => deleted.some(d => d.name === name));
}

/**
 * The change discards the memory of virtual machines only if its dialog names them.
 * @type {(change: Change) => Promise<Planned>}
 */
export async function askPlan(change) {
    const plan = await put(change, true).catch(error => {
        if (!change.deletes || !problemOf(error).isInvalidState)
            throw error;
        return put({ ...change, discards: true }, true);
    });

    change.check?.(plan);
    const guests = await guestsWithMemory(plan);

    return {
        ...change, plan, guests, discards: guests.length > 0, tag: change.tag || `"${plan.index}"`,
    };
}

/** @type {(value: unknown) => View} */
const valueView = value => value === null || value === undefined ? h('span.quiet', {}, 'not set') :
    h('code', {}, [value].flat().join('\n') || 'none');

/** @type {(difference: answers.Difference) => View} */
function differenceView({ action = '', object, name, group, settings }) {
    const pairs = settings?.map(({ name: key, from, to, diff }) => [
        h('dt', {}, key),
        h('dd', {}, action === 'change' && [valueView(from), ' → '], valueView(to),
            diff && diffView(diff)),
    ]);

    return h('li', { 'data-action': action },
        h('strong', {}, `${VERBS[action]} ${object} ${name}`),
        h('span.quiet', {}, group && ` in ${group}`,
            action === 'keep' && ', because deleting is not allowed'),
        pairs?.length && h('dl', {}, pairs));
}

/** @type {(plan: answers.Made) => string[]} */
const cautionsOf = ({ warnings = [], unmet = [], take_over: findings = [] }) => [
    ...findings.filter(({ kind }) => kind !== 'found').map(({ resource, kind, nodes, text }) =>
        ended(`${kind === 'obstacle' ? 'An obstacle for' : 'Take-over by'} ${resource}` +
            `${nodes?.length ? ` on ${nodes.join(', ')}` : ''}: ${text}`)),
    ...unmet.map(({ kind, name, text }) => kind !== 'not-restarted' ? ended(text) :
        `${name} keeps running with its former settings until you restart it or it fails over.`),
    ...warnings.map(ended),
];

/** @type {(plan: answers.Made) => View} */
function planView(plan) {
    const { differences = [], resources = [], groups = [] } = plan;
    /** @type {(state?: string, owner?: string) => View} */
    const where = (state, owner) => state ? [stateText(state), owner && ` on ${owner}`] : 'New';
    /** @type {(difference: answers.Difference) => number} */
    const gravity = ({ action }) => +(action === 'delete');
    const moved = groups.filter(
        g => g.state !== 'Offline' || (g.state_before ?? g.state) !== g.state);
    const stops = resources.filter(({ action }) => action === 'stop').length;

    return [
        !plan.changed && note('notice', 'Nothing would change.'),
        differences.some(gravity) && note('warning', 'A deletion cannot be undone.'),
        stops && note('warning', `This stops ${counted(stops, 'running resource')}.`),
        plan.rehearsed === false &&
        note('warning', 'The dry run is incomplete: more may start or stop than is listed here.'),
        cautionsOf(plan).map(text => note('warning', prose(text))),
        h('ul.differences', { same: plan },
            () => [...differences].sort((a, b) => gravity(b) - gravity(a)).map(differenceView)),
        plan.changed && h('h3', {}, 'Effect on services'),
        cutTable(['Resource', 'What happens'], resources, ({ name, action, node }) => [
            name, [action === 'stop' ? h('strong', {}, 'Stops') : 'Starts', node && ` on ${node}`],
        ]),
        cutTable(['Group', 'Now', 'Then'], moved, g => [
            g.name, where(g.state_before, g.owner_before),
            [where(g.state, g.owner), g.wait && ` (waits: ${g.wait})`],
        ]),
        plan.changed && plan.rehearsed && resources.length === 0 &&
        h('p', {}, 'Nothing starts, stops or restarts.'),
        resources.length > stops && h('p.quiet', {}, 'The plan assumes that every start succeeds.'),
        diskGuardsView(plan.disk_guards),
    ];
}

/** @type {(problem: import('./api.js').Problem) => string} */
function failureText({ status, message }) {
    const next = 'Preview it again to see what remains to be done.';

    if (status === 412)
        return `The change was stopped, because the cluster has changed since the preview. ${next}`;
    const what = status >= 400 && status < 500 ? 'The change failed' : 'The outcome is not known';
    return `${what}: ${ended(message)} Some of its steps may have been applied. ${next}`;
}

/**
 * The plan stays as it was first shown: what the user confirms must not change under the pointer.
 * `applied` is called after a success, unless the user has left the dialog.
 * @type {(says: string, load: () => Promise<Planned>, applied: () => void, leave?: string) => void}
 */
export function showPlan(says, load, applied, leave = 'Leave it as it is') {
    let sent = false,
        failure = '';

    /** @type {(planned: Planned) => Promise<void>} */
    async function apply(planned) {
        sent = true;
        redraw();
        try {
            const made = await put(planned, false);
            followOperations(says, made.operations ?? [], cautionsOf(made).join(' '));
            if (!dialog.closed.aborted) {
                dialog.close();
                applied();
            }
        } catch (error) {
            failure = failureText(problemOf(error));
            if (dialog.closed.aborted)
                report(says, 'critical', failure);
            redraw();
        }
    }

    /** @type {(planned: Planned) => View} */
    function confirmButton(planned) {
        const { differences = [], resources = [], changed } = planned.plan;
        const harms = [...differences, ...resources].some(
            ({ action }) => action === 'delete' || action === 'stop');
        const props = { key: 'confirm', disabled: !mayDefine() };
        const label = planned.discards ? `${says} and discard the memory` : says;

        return changed && button(label, () => apply(planned), harms ? 'danger' : 'main', props);
    }

    const dialog = openDialog({
        title: () => `${says}?`,
        load,
        once: true,
        body: ({ plan, guests, checksNext }) => [
            guests.map(name => note('warning', `The memory of ${name} is lost, as in a power ` +
                'cut. To avoid that, shut the running guest down before you delete it.')),
            planView(plan),
            checksNext && plan.changed &&
            h('p.quiet', {}, 'Next, each node checks whether it could start the resource.'),
        ],
        buttons: planned => planned && !sent && confirmButton(planned),
        get leave() {
            return sent && leave !== 'Back' ? 'Close' : leave;
        },
        bottom: () => !sent ? offlineNote() : h('div', { role: 'alert' },
            failure ? note('critical', prose(sentence(failure))) :
                note('busy', 'Applying… This goes on if you leave the dialog.')),
    });
}
