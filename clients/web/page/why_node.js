// The dialog of a node: its state and the cause, its groups, its buttons.
import { path, problemOf, read } from './api.js';
import { ago, duration, lasting, until } from './clock.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { drillButton } from './drill.js';
import { nodeEditButton } from './edit_buttons.js';
import {
    because,
    button,
    commandLine,
    counted,
    cutTable,
    stateRemark,
    ended,
    nodeMark,
    note,
    prose,
    sentence,
} from './parts.js';
import { actionButton } from './preview.js';
import { showNodeLoss } from './rehearsal.js';
import { shown } from './shown.js';
import { isLive } from './state.js';
import { hasTrait } from './traits.js';
import { askedView, askWhy, clusterNotes, isOld, itemNotes, stateWord } from './why.js';
import { showGroup } from './why_group.js';

/** @typedef {import('./dom.js').View} View */

const STAYING_TOLD = 5;

/** These causes only repeat the state. */
const PLAIN_CAUSES = ['node-up', 'paused'];

/** @type {(node: ClusterNode) => View} */
const standingView = ({ leader, role, witness, paused, leaving, status, properties }) => [
    leader && ' It leads the cluster.',
    role && (role === 'voter' ? ' It has a vote.' : ' It is a non-voter.'),
    witness && ' It is a witness, and runs no groups.',
    paused && ' It takes no groups until it is resumed.',
    leaving && ' It is about to stop: its groups move away.',
    status?.includes('isolated') && ' Its groups wait for it to come back (ResiliencyPeriod).',
    properties?.AvoidPlacement && ' Groups come here only if no other node can take them.',
];

/** @type {(node: ClusterNode) => View} */
function quarantineView({ quarantined_until_ms: untilMs, departures, departures_left: left }) {
    const lost = `It was lost ${counted(departures ?? 0, 'time')} within an hour`;

    if (untilMs)
        return note('warning', `It was lost too often, so groups avoid it for ${until(untilMs)}.`);
    return departures && (left === 0 || left === 1) && note('warning', `${lost}: `,
        left === 0 ? 'when it comes up again' : 'after the next time',
        ' it will be quarantined, and groups will avoid it for a while.');
}

/** @type {(node: ClusterNode) => View} */
const troubleView = ({ state, why, trouble, exposed, drain, fencing }) => [
    trouble && note('warning', prose(sentence(trouble))),
    exposed && note('notice', h('strong', {}, 'Services could run twice. '),
        'They would survive if all Holdfast processes on this node were killed: ',
        prose(ended(exposed)),
        state === 'Down' && why?.cause !== 'node-stopped' &&
        ' Unless the machine is off, check it now.'),
    drain === 'in-progress' && note('busy', 'It is being drained.'),
    fencing === 'under-way' && note('busy', 'It is being fenced.'),
];

/** @type {(node: ClusterNode) => View} */
function lapseView({ lapse, state }) {
    const unexplained = state !== 'Down' &&
        'The cause is unknown: Holdfast or the machine was restarted.';

    return lapse && h('p', {}, 'It was last lost without notice ',
        ago(lapse.down_ms || lapse.why?.stamp_ms),
        lapse.unheard_ms && `, when it had been silent for ${duration(lapse.unheard_ms)}`, '. ',
        lapse.why ? `It reports that ${ended(lapse.why.cause_text)}` : unexplained);
}

/** @type {(attributes?: answers.Attribute[]) => View} */
const attributesView = attributes => attributes?.length && [
    h('h3', {}, 'Attributes'),
    cutTable(['Attribute', 'Value', 'Lifetime', 'Written by'], attributes, one => [
        one.name,
        [one.value, !one.in_effect && h('span.quiet', {}, ' (overridden)')],
        one.lifetime === 'reboot' ? 'until the node is down' : one.lifetime,
        [one.writer ?? 'an operator', one.since_ms && `, ${ago(one.since_ms)}`],
    ]),
];

/** @type {(name: string) => Promise<WhyAnswer & Partial<answers.Attributes>>} */
async function load(name) {
    const answer = await askWhy('node', name);
    const listed = isOld(answer) ? null :
        await read(path`/attributes?node=${name}`).catch(error => problemOf(error) && null);

    return { ...answer, ...listed };
}

/** @type {(answer: WhyAnswer & Partial<answers.Attributes>) => View} */
function body(answer) {
    const { node } = answer, groups = answer.groups ?? [];

    if (!node)
        return null;
    // The item of a node that is lost tells the cause already, and for how long it was silent.
    const isLost = node.state === 'Down' && node.lapse?.down_index === node.why?.index;
    // The overview knows the age of a pause that has outlasted a reboot.
    const sinceMs = shown().nodes?.find(n => n.name === node.name)?.since_ms || node.since_ms;
    const isPlain = isLost || PLAIN_CAUSES.includes(node.why?.cause ?? '');
    return [
        clusterNotes(answer),
        h('p', {}, stateWord(answer, node.state), !isOld(answer) && lasting(sinceMs), '.',
            !isOld(answer) && standingView(node)),
        !isOld(answer) && !isPlain && because(`It is ${node.state}`, node.why),
        itemNotes(shown(), item => item.object === 'node' && !hasTrait(item, 'repeats-object'),
            node.name),
        !isOld(answer) && [quarantineView(node), troubleView(node)],
        !isOld(answer) && groups.filter(group => group.stays).slice(0, STAYING_TOLD).map(group =>
            note('warning', `The drain has left ${group.name} here: ${ended(group.stays)}`)),
        !isLost && lapseView(node),
        node.fencing_why && h('p', {}, `Fencing, ${ago(node.fencing_why.stamp_ms)}: `,
            ended(node.fencing_why.cause_text)),
        groups.length > 0 && h('h3', {}, 'Its groups, and those that a drain moved away'),
        cutTable(['Group', 'State', 'Placed there because'], groups, group => [
            button(group.name, () => showGroup(group.name), 'link'),
            [stateWord(answer, group.state), stateRemark(group),
            group.owner && ` on ${group.owner}`],
            group.placed?.cause_text,
        ]),
        attributesView(answer.attributes),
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
        !witness && (isUp || held) && maintenanceButton(name, held, 'Drain'),
        isUp && isLive() && button('If it fails now…', () => showNodeLoss(name),
            '', { key: 'loss' }),
        isUp && !witness && !held && drillButton(name),
        nodeEditButton(name),
        fenceable && actionButton('Fence', { method: 'fence.node', params }, 'danger'),
        actionButton('Evict', { method: 'node.evict', params }, 'danger'),
    ];
}

/** @type {(name: string) => void} */
export function showNode(name) {
    openDialog({
        subject: `node:${name}`,
        title: answer => [
            nodeMark(shown().nodes?.find(node => node.name === name)),
            name,
            h('span.quiet', {}, ' ', answer?.node?.address),
        ],
        load: () => load(name),
        body,
        buttons: answer => answer?.node && buttons(answer.node),
        bottom: () => commandLine('why', name),
    });
}
