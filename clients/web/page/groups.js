// The groups on one card: as rows with their resources, or in a large cluster as tiles, where only
// trouble keeps its name.
import { age } from './clock.js';
import { h } from './dom.js';
import { knownMark, mark, MARKS, prose } from './parts.js';
import { state } from './state.js';
import { showGroup } from './why_group.js';

/** @typedef {import('./dom.js').View} View */

const NAMED_AMONG_TILES = 4;
const RESOURCES_SHOWN = 8;
const WORST_FIRST = Object.keys(MARKS);

/** @type {WeakMap<GroupBrief[], {sorted: GroupBrief[], digest: string}>} */
const prepared = new WeakMap();

/**
 * Sorts a list once for each answer, not for each second; equal digests mean equal tiles.
 * @type {(groups: GroupBrief[]) => {sorted: GroupBrief[], digest: string}}
 */
function prepare(groups) {
    /** @type {(group: GroupBrief) => number} */
    const rank = group => WORST_FIRST.indexOf(knownMark(group.mark));
    const result = prepared.get(groups) ?? {
        sorted: [...groups].sort((a, b) => rank(a) - rank(b)),
        digest: groups.map(group => `${group.name}\n${group.mark}\n${group.word}`).join('\n'),
    };

    prepared.set(groups, result);
    return result;
}

/** @type {(group: GroupBrief) => boolean} */
export const isFound = ({ name, resources }) => [{ name }, ...resources ?? []].some(
    thing => thing.name?.toLowerCase().includes(state.query));

/**
 * Handles the clicks of a whole list: a handler on each of 8,000 tiles delays the first paint.
 * @type {(event: {target: HTMLElement}) => void}
 */
function open({ target }) {
    const name = target.closest('button')?.dataset.focus;

    if (name !== undefined)
        showGroup(name);
}

/**
 * A group is a button, but not in the past: the dialog would tell of the present.
 * @type {(look: string, group: GroupBrief, props: object, ...content: View[]) => View}
 */
function groupElement(look, group, props, ...content) {
    const common = {
        'key': group.name,
        'data-focus': group.name,
        'data-mark': knownMark(group.mark),
        'data-dimmed': state.query === '' ? undefined : !isFound(group),
    };

    return state.atMs === null ? h(`button.${look}`, { ...common, ...props }, content) :
        h(`div.${look}`, { ...common, ...props, tabindex: null }, content);
}

/** @type {(resources: GroupBrief['resources'], group: GroupBrief) => View} */
const resourcesView = (resources, group) => resources?.length && h(
    'span.resources', {},
    resources.slice(0, RESOURCES_SHOWN).map(resource => h('span', {},
        resource.mark !== 'ok' && (resource.mark !== 'off' || group.mark !== 'off') &&
        mark(resource.mark), resource.name, resource.maintenance && ' (maintenance)',
        resource.locked && ' (locked)',
        resource.promoted && h('strong', {}, ' (promoted)'),
        resource.replication_text && [' · ', prose(resource.replication_text)], ' ')),
    resources.length > RESOURCES_SHOWN && `and ${resources.length - RESOURCES_SHOWN} more`);

/** @type {(group: GroupBrief, withResources: boolean) => View} */
const row = (group, withResources) => groupElement(
    'group', group, {}, mark(group.mark), h('span.name', {}, group.name),
    h('span.word', {}, group.word,
        group.mark === 'ok' && group.since_ms && ` ${age(group.since_ms)}`),
    withResources && resourcesView(group.resources, group));

/**
 * Only the first tile of a card is a stop of the Tab key; the arrow keys lead on from there.
 * @type {(group: GroupBrief, i: number) => View}
 */
const tile = (group, i) => groupElement(
    'tile', group, { title: `${group.name}: ${group.word ?? ''}`, tabindex: i === 0 ? 0 : -1 });

/** @type {(event: KeyboardEvent) => void} */
function moveFocus(event) {
    const all = [... /** @type {HTMLElement} */ (event.currentTarget).querySelectorAll('button')];
    const at = all.indexOf(/** @type {HTMLButtonElement} */(event.target));
    const perRow = all.filter(element => element.offsetTop === all[0].offsetTop).length;
    /** @type {Record<string, number>} */
    const goals = {
        ArrowLeft: at - 1,
        ArrowRight: at + 1,
        ArrowUp: at - perRow,
        ArrowDown: at + perRow,
        Home: 0,
        End: all.length - 1,
    };

    if (event.key in goals && !event.altKey) {
        event.preventDefault();
        all[goals[event.key]]?.focus();
    }
}

/** @type {(groups: GroupBrief[], where: string, asTiles: boolean) => View} */
export function groupsView(groups, where, asTiles) {
    const { sorted, digest } = prepare(groups);
    const named = !asTiles ? sorted :
        sorted.slice(0, NAMED_AMONG_TILES).filter(group =>
            group.mark === 'critical' || group.mark === 'warning');
    const tiles = {
        'same': `${state.atMs === null} ${state.query}\n${digest}`,
        'role': 'toolbar',
        'aria-label': `Groups ${where}`,
        'onclick': open,
        'onkeydown': moveFocus,
    };

    return [
        named.length > 0 && h('div.rows', { onclick: open, onkeydown: moveFocus },
            named.map(group => row(group, !asTiles))),
        named.length < sorted.length &&
        h('div.tiles', tiles, () => sorted.slice(named.length).map(tile)),
    ];
}
