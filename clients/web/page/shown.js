// The overview as the page may show it. When its node falls silent, the last answer is no longer
// true: then no group or node keeps its mark, and the page says what is wrong instead.
import { knownPeers } from './peers.js';
import { state } from './state.js';
import { hasTrait } from './traits.js';

/** @type {WeakMap<Overview, Pick<Overview, 'nodes'|'unplaced'|'sets'>>} */
const doubted = new WeakMap();

/** @type {<T extends {mark?: Mark, word?: string}>(thing: T) => T} */
const doubt = thing => ({
    ...thing,
    mark: 'unknown',
    since_ms: 0,
    word: thing.word?.replace(/^(was )?/, 'was '),
});

/** @type {(groups?: GroupBrief[]) => GroupBrief[]} */
const doubtGroups = groups => (groups ?? []).map(group => ({ ...doubt(group), resources: [] }));

/**
 * An effect without an end tells how its group stands now.
 * @type {(effect: Effect) => boolean}
 */
const isOpen = effect => effect.away_ms === null;

/** @type {(effect: Effect) => Effect} */
const doubtEffect = effect =>
    isOpen(effect) ? { ...effect, mark: 'unknown', text: `(last known) ${effect.text}` } : effect;

/** @type {(story: Story) => Story} */
export function doubtStory(story) {
    if (!story.effects?.some(isOpen))
        return story;
    return { ...story, mark: 'unknown', effects: story.effects.map(doubtEffect) };
}

/**
 * A node without quorum keeps its items, although the others may have resolved them.
 * @type {(item: Item) => Item}
 */
function doubtItem(item) {
    if (hasTrait(item, 'first-hand'))
        return item;
    return { ...item, since_ms: 0, title: `Last known: ${item.title ?? item.text}` };
}

/** @type {(node: string) => Item} */
function silence(node) {
    const item = { key: 'silence', severity: 'critical', since_ms: state.heardMs };
    const elsewhere = 'open this page on another node to see the cluster';

    if (state.link === 'no-majority') {
        return {
            ...item,
            title: 'There is no quorum',
            text: `${node} has started, and waits for enough of the other nodes. Its data is ` +
                'kept, and nothing is lost. No service runs here until then.',
            advice: 'start holdfastd on the other nodes; if it runs, fix the network between ' +
                'the nodes; only if too many are permanently lost, see `holdfast cluster recover ' +
                `--help\`. Root on ${node} can use \`holdfast watch\``,
        };
    }
    if (state.link === 'no-daemon') {
        return {
            ...item,
            title: `The daemon of ${node} does not answer`,
            text: 'It has failed, was stopped, or its node was evicted. If the node still has ' +
                'groups, the others take them over, unless the daemon comes back at once.',
            advice: `${elsewhere}. On ${node}, look at \`systemctl status holdfastd\``,
        };
    }
    if (state.link === 'no-server') {
        return {
            ...item,
            title: `This page has lost its connection to ${node}`,
            text: 'The machine, the network or only holdfast-web may be down; the cluster may be ' +
                'healthy. The page keeps retrying.',
            advice: elsewhere,
        };
    }
    const title = state.atMs === null ? 'The state cannot be read' : 'This moment cannot be shown';
    return { ...item, since_ms: 0, title, text: state.trouble };
}

export const isSilent = () => state.link.startsWith('no-') || state.trouble !== '';

/** @type {() => Overview} */
export function shown() {
    const last = state.overview ?? {};

    if (!isSilent() && last.quorum === false && state.atMs === null)
        return { ...last, attention: last.attention?.map(doubtItem) };
    if (!isSilent())
        return last;
    if (!doubted.has(last)) {
        const nodes = last.nodes?.map(
            node => ({ ...doubt(node), leader: false, groups: doubtGroups(node.groups) }));
        const [unplaced, sets] = [last.unplaced, last.sets].map(doubtGroups);
        doubted.set(last, { nodes, unplaced, sets });
    }
    const node = state.session?.node ?? last.node ?? knownPeers().node;
    const item = silence(node ?? location.host);
    return {
        ...doubted.get(last),
        name: last.name ?? knownPeers().cluster,
        node: last.node,
        stories: last.stories,
        verdict: { mark: 'critical', text: item.title },
        attention: [item],
    };
}

/** @type {(overview: Overview) => {group: GroupBrief, where: string}[]} */
export function placedGroups({ nodes, unplaced, sets }) {
    const places = [
        { name: 'its nodes', groups: sets }, ...nodes ?? [], { name: 'no node', groups: unplaced },
    ];
    return places.flatMap(
        ({ name, groups }) => groups?.map(group => ({ group, where: name })) ?? []);
}

/**
 * Returns a group as the page shows it, so that a dialog or a note agrees with that.
 * @type {(name?: string) => {group: GroupBrief, where: string}|undefined}
 */
export const shownGroup = name => placedGroups(shown()).find(({ group }) => group.name === name);

/** Returns the sorted names of the groups and sets, without the members of sets. */
export function groupNames() {
    const { sets } = shown();

    return placedGroups(shown()).map(({ group }) => group.name)
        .filter(name => !sets?.some(set => name.startsWith(`${set.name}@`))).sort();
}
