// The dialog "why" at a moment of the past. The daemon explains only the present, so this one
// gathers what the overview of that moment has about the object.
import { addressWith } from './address.js';
import { lasting, timeOfDay } from './clock.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { button, mark, nodeMark, prose, sentence } from './parts.js';
import { placedGroups, shown } from './shown.js';
import { state } from './state.js';
import { itemNotes } from './why.js';

/** @typedef {import('./dom.js').View} View */

/** @type {(overview: Overview, kind: string, name: string) => View} */
function stateView(overview, kind, name) {
    const node = kind === 'node' && overview.nodes?.find(n => n.name === name);
    const placed = kind !== 'node' && placedGroups(overview).find(({ group }) => kind === 'group' ?
        group.name === name : group.resources?.some(r => r.name === name));

    if (node)
        return h('p', {}, nodeMark(node), node.word, lasting(node.since_ms), '.');
    if (!placed)
        return h('p', {}, 'The overview of that moment does not list it.');
    const { group, where } = placed;
    return h('p', {}, mark(group.mark), kind === 'resource' && `Its group ${group.name}: `,
        `${group.word} on ${where}`, lasting(group.since_ms), '.');
}

/** @type {(overview: Overview, name: string) => View} */
function storiesView({ stories }, name) {
    const own = (stories ?? []).filter(story =>
        story.name === name || story.effects?.some(effect => effect.group === name));

    return own.length > 0 && [
        h('h3', {}, 'What had happened last'),
        own.map(story => h('p', {}, mark(story.mark), `${timeOfDay(story.stamp_ms)}: `,
            h('strong', {}, sentence(story.title)), ' ', prose(sentence(story.text)))),
    ];
}

/** @type {(kind: string, name: string) => void} */
export function showAsItWas(kind, name) {
    openDialog({
        subject: `${kind}:${name}`,
        title: () => `${name}, as it was at ${timeOfDay(state.atMs ?? 0)}`,
        load: async () => shown(),
        body: overview => overview.nodes ? [
            stateView(overview, kind, name),
            itemNotes(overview, item => item.object === kind, name),
            storiesView(overview, name),
        ] : h('p.quiet', {}, overview.verdict?.text ?? 'Asking…'),
        buttons: () => button('As it is now', () => location.assign(addressWith('at', null))),
    });
}
