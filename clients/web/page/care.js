// The second question: what needs attention, and what do I do?
import { actionOf, isOffered } from './actions.js';
import { ago, lasting } from './clock.js';
import { h } from './dom.js';
import { logButton } from './logs.js';
import { button, counted, ended, mark, prose, sentence, severityMark } from './parts.js';
import { knownPeers, otherPages } from './peers.js';
import { actionButton, clusterMaintenanceButton } from './preview.js';
import { isOfRoll, showRollButton } from './roll.js';
import { adoptButton, startClusterButton } from './routines.js';
import { redraw, state } from './state.js';
import { SHOW } from './subject.js';
import { hasTrait } from './traits.js';

/** @typedef {import('./dom.js').View} View */

/** So many items leave room for the nodes on the first screen. */
const ITEMS_SHOWN = 4;

let unfolded = false;

/** @type {(item: Item) => Mark} */
const markOf = item => severityMark(item.severity);

/** @type {(item: Item) => View} */
function buttons(item) {
    const names = item.names ?? [],
        show = SHOW.get(item.object ?? '');
    const calls = (item.actions ?? []).filter(isOffered);
    /** @type {(call: Call, look: string) => View} */
    const offer = (call, look) =>
        actionButton(call.label ?? actionOf(call).says(call.params), call, look);

    if (state.atMs !== null)
        return null;
    return [
        calls.filter(call => !actionOf(call).dangerous).map((call, i) =>
            offer(call, item.severity === 'critical' && i === 0 ? 'main' : 'link')),
        item.kind === 'cluster-maintenance' && !item.does && clusterMaintenanceButton(false),
        item.kind === 'cluster-stopped' && startClusterButton(),
        hasTrait(item, 'awaits-adoption') && adoptButton(),
        isOfRoll(item) && showRollButton('main'),
        item.resource && logButton(item.resource, 'link'),
        show && names.map(name => button(names.length > 1 ? `Why ${name}?` : 'Why?',
            () => show(name), 'link', { key: name })),
        // An action that cannot be undone comes last, and does not look like the harmless ones.
        calls.filter(call => actionOf(call).dangerous).map(call => offer(call, 'link final')),
    ];
}

/** @type {() => View} */
function peersView() {
    const others = otherPages(knownPeers(), location.href)
        .map(({ name, url }, i) => [i > 0 && ', ', url ? h('a', { href: url }, name) : name]);

    return others.length > 0 && h('p', {}, 'The other nodes: ', others, '.');
}

/** @type {(item: Item) => View} */
function defectsView({ defects, defects_omitted: omitted }) {
    const lines = (defects ?? []).filter(defect => !defect.in_text)
        .map(({ group, resource, node, text, remedy }) =>
            `${group}/${resource} on ${node}: ${text}${remedy ? `: ${remedy}` : ''}`);

    if (omitted)
        lines.push(`And ${omitted} more, which a validation lists`);
    return lines.map(line => h('p.quiet', {}, prose(ended(line))));
}

/** @type {(item: Item) => View} */
function itemView(item) {
    const { title, text, does } = item;
    // A bare command says no more than the buttons beside it.
    const hasButton = item.actions?.length || (item.resource && logButton(item.resource));
    const advice = !(hasButton && /^(read )?`[^`]*`$/.test(item.advice ?? '')) && item.advice;

    return h('li.card.item', { 'key': item.key, 'data-mark': markOf(item) }, mark(markOf(item)),
        h('div.words', {}, h('h3', {}, title ?? text, h('span.quiet', {}, lasting(item.since_ms))),
            h('p.quiet', {}, title && text !== title && prose(sentence(text)),
                does && [' Holdfast ', prose(ended(does))]),
            defectsView(item),
            advice && h('p', {}, h('strong', {}, 'To fix: '), prose(ended(advice))),
            (item.key === 'silence' || item.kind === 'no-quorum') && peersView()),
        h('div.actions', {}, buttons(item)));
}

/** @type {(stories?: Story[]) => View} */
function nothingView(stories) {
    const last = stories?.find(story => story.mark === 'warning' || story.mark === 'critical');

    return h('p.nothing', {}, mark('ok'), 'Nothing.',
        last && ` The last trouble was ${ago(last.stamp_ms)}: ${ended(last.title)}`);
}

function toggle() {
    unfolded = !unfolded;
    redraw();
}

/** @type {(overview: Overview) => View} */
export function careView({ attention, stories }) {
    if (!attention)
        return null;
    if (attention.length === 0)
        return nothingView(stories);
    const urgent = attention.filter(item => markOf(item) !== 'notice').length;
    // Notices step back behind trouble, but for those that offer something to do.
    const first = attention.filter(item =>
        urgent === 0 || markOf(item) !== 'notice' || item.actions?.length).slice(0, ITEMS_SHOWN);
    const folded = attention.length - first.length;
    return [
        h('ul.stack', {}, (unfolded ? attention : first).map(itemView)),
        folded > 0 && button(unfolded ? 'Show less' : `Show ${counted(folded, 'more item')}`,
            toggle, 'link more', { 'aria-expanded': String(unfolded) }),
    ];
}
