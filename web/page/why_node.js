// The dialog of a node: its state and the cause, its groups, its buttons.
import { ago, duration, lasting, until } from './clock.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { because, button, commandLine, cutTable, ended, mark, note, prose } from './parts.js';
import { actionButton } from './preview.js';
import { showNodeLoss } from './rehearsal.js';
import { shown } from './shown.js';
import { isLive } from './state.js';
import { askedView, askWhy, isOld, oldNote, stateWord } from './why.js';
import { showGroup } from './why_group.js';

/** @typedef {import('./dom.js').View} View */

/** @type {(node: ClusterNode) => View} */
function troubleView({ trouble, quarantined_until_ms: quarantineMs, drain, fencing, lapse }) {
    return [
        trouble && note('warning', prose(ended(trouble))),
        quarantineMs && note('warning',
            `It was lost too often, and takes no groups for ${until(quarantineMs)}.`),
        drain === 'in-progress' && note('busy', 'It is being drained.'),
        drain === 'failed' && note('warning', 'Its drain has failed: a group stayed behind.'),
        fencing === 'under-way' && note('busy', 'It is being fenced.'),
        fencing === 'failed' && note('critical', 'It could not be fenced.'),
        lapse?.down_ms && h('p', {}, `It was last lost ${ago(lapse.down_ms)}`,
            lapse.unheard_ms && `, when it had not been heard of for ${duration(lapse.unheard_ms)}`,
            lapse.why?.cause_text && `: ${lapse.why.cause_text}`, '.'),
    ];
}

/** The kinds of item that nothing else in the dialog tells. */
const REMARKS = [
    'exposed', 'node-unsteady', 'node-disk', 'node-aio', 'node-deviant', 'node-refused',
    'refused-by', 'no-fence-device', 'certificate',
];

/** @type {(name: string) => View} */
const remarksView = name => (shown().attention ?? [])
    .filter(item => REMARKS.includes(item.kind ?? '') && item.names?.includes(name))
    .map(({ title, text, advice }) => note('warning', h('strong', {}, ended(title)), ' ',
        prose(ended(text)), advice && [' What you can do: ', prose(ended(advice))]));

/** @type {(answer: WhyAnswer) => View} */
function body(answer) {
    const { node } = answer, groups = answer.groups ?? [];

    if (!node)
        return null;
    return [
        oldNote(answer),
        h('p', {}, stateWord(answer, node.state), !isOld(answer) && lasting(node.since_ms), '.',
            node.witness && ' It is a witness: it votes, and runs no groups.'),
        !isOld(answer) && because(`It is ${node.state}`, node.why),
        troubleView(node),
        remarksView(node.name),
        groups.length > 0 && h('h3', {}, 'Its groups, and those that a drain took away'),
        cutTable(['Group', 'On', 'Came there because'], groups, group => [
            button(group.name, () => showGroup(group.name), 'link'),
            group.owner,
            group.placed?.cause_text,
        ]),
        askedView(answer),
    ];
}

/**
 * The button that begins or ends the maintenance of a node.
 * @type {(name: string, paused: boolean, label: string, look?: string) => View}
 */
export const maintenanceButton = (name, paused, label, look) => paused ?
    actionButton('Resume', { method: 'node.resume', params: { name } }, look) :
    actionButton(label, { method: 'node.pause', params: { name, drain: true } }, look);

/** @type {(node: ClusterNode) => View} */
function buttons({ name, state, paused, witness, fenceable, quarantined_until_ms: quarantineMs }) {
    const params = { name },
        isUp = state !== 'Down',
        held = !!(paused || quarantineMs);

    return [
        !witness && (isUp || held) && maintenanceButton(name, held, 'Drain for maintenance'),
        isUp && isLive() && button('If it fails now…', () => showNodeLoss(name),
            '', { key: 'loss' }),
        fenceable && actionButton('Fence', { method: 'fence.node', params }),
        actionButton('Evict', { method: 'node.evict', params }),
    ];
}

/** @type {(name: string) => void} */
export function showNode(name) {
    openDialog({
        title: answer => [
            mark(shown().nodes?.find(node => node.name === name)?.mark),
            name,
            h('span.quiet', {}, ' ', answer?.node?.address),
        ],
        load: () => askWhy('node', name),
        body,
        buttons: answer => answer?.node && buttons(answer.node),
        bottom: () => commandLine('why', name),
    });
}
