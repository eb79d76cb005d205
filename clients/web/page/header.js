// The first question: is everything all right?
import { ago } from './clock.js';
import { h } from './dom.js';
import { visitorView } from './login.js';
import { navigationView } from './navigation.js';
import { button, counted, figure, knownMark, mark, MARKS, prose } from './parts.js';
import { showMoment } from './past.js';
import { isSilent } from './shown.js';
import { isLive, state } from './state.js';

/** @typedef {import('./dom.js').View} View */

/** @type {(overview: Overview) => string} */
export function tabTitle({ verdict, name }) {
    const past = state.atMs === null ? '' : 'As it was: ';
    const said = verdict?.text && `${MARKS[knownMark(verdict.mark)].shape} ${past}${verdict.text}`;

    return [said, name, 'Holdfast'].filter(Boolean).join(' · ');
}

/** @type {(overview: Overview) => View} */
export function barView({ name, node, leader }) {
    const present = state.atMs === null && state.link !== 'connecting';

    return [
        h('strong', {}, name ?? 'Holdfast'),
        h('span.quiet.speaker', {}, node && `as ${node} sees it`,
            h('span.wide', {}, leader && ` · ${leader} leads`)),
        present && state.session && navigationView(),
        present && h('span.quiet', { id: 'live' },
            isLive() ? [mark('ok'), 'live'] : [mark('warning'), 'not live']),
        present && !isSilent() && button('History…', () => showMoment(state.heardMs)),
        visitorView(),
    ];
}

/** @type {(overview: Overview) => View} */
export const verdictView = ({ verdict }) =>
    verdict ? [mark(verdict.mark), h('span', {}, verdict.text)] :
        h('span.quiet', {}, state.overview ? 'The node reported no status' : 'Asking the cluster…');

/** @type {(part: number|undefined, all: number|undefined, noun: string) => string} */
const share = (part, all, noun) =>
    `${typeof part === 'number' ? figure(part) : '?'} of ${counted(all ?? 0, noun)}`;

/** @type {() => View} */
function riskView() {
    const { risk } = state;

    if (!risk?.text)
        return h('li.quiet', {}, 'Working out what one more failure would do…');
    return h('li', { id: 'risk' }, mark(risk.mark),
        h(risk.mark === 'ok' ? 'span' : 'strong', {}, prose(risk.text)));
}

/** @type {(tiebreaker: Overview['tiebreaker']) => View} */
const witnessView = tiebreaker => tiebreaker && h('li', { id: 'witness' },
    `Witness: ${tiebreaker.text}`);

/** @type {(overview: Overview) => View} */
export function factsView({ counts, quorum, node, copy, tiebreaker }) {
    if (isSilent())
        return state.overview && h('li', {},
            `Showing the last state received, ${ago(state.heardMs)}`);
    if (quorum === false) {
        return [
            h('li', {}, `Below is what ${node ?? 'this node'} last knew`,
                copy?.as_of_ms && `, ${ago(copy.as_of_ms)}`),
            witnessView(tiebreaker),
        ];
    }
    return counts && [
        counts.groups === 0 ? h('li', {}, 'No groups') :
            h('li', {}, share(counts.groups_as_wanted, counts.groups, 'group'), ' healthy'),
        h('li', {}, share(counts.nodes_up, counts.nodes, 'node'), ' up'),
        witnessView(tiebreaker),
        isLive() && riskView(),
    ];
}
