// The dialog of one story: all of its effects, the nodes that were considered, the raw events.
import { path, read } from './api.js';
import { ago, localTime, timeOfDay } from './clock.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import {
    author,
    button,
    candidateTable,
    commandLine,
    counted,
    cutTable,
    mark,
    prose,
    sentence,
} from './parts.js';
import { showMoment } from './past.js';
import { showGroup } from './why_group.js';

/** @typedef {import('./dom.js').View} View */

const CHOICES_SHOWN = 20;
const CHOICES_OPEN = 2;
const EVENTS_SHOWN = 500;

/**
 * The text of an effect, in which the time of absence stands out.
 * @type {(effect: Effect) => View}
 */
export function effectText({ text, away_text: away }) {
    const what = away ? text?.slice(0, -away.length) : text;
    return [what, away && h('strong', {}, away.replace(' ', '\u00a0'))];
}

/** @type {(events: ClusterEvent[]) => View} */
function choicesView(events) {
    // A group that has waited was placed more than once: its last placement counts.
    const placements = events.filter(event => event.candidates?.length);
    const choices = [...new Map(placements.map(event => [event.name, event])).values()];

    return choices.length > 0 && [
        h('h3', {}, 'The nodes that were considered'),
        choices.slice(0, CHOICES_SHOWN).map((event, i) => h(
            'details', { open: i < CHOICES_OPEN }, h('summary', {}, `For ${event.name}`),
            candidateTable(event.candidates))),
    ];
}

/** @type {(event: ClusterEvent) => View[]} */
const eventRow = ({ stamp_ms, object, name, node, from, to, cause_text, text }) => [
    stamp_ms && localTime(stamp_ms).slice(11),
    [object, ' ', name, node && node !== name && ` on ${node}`],
    from && to && from !== to ? `${from} → ${to}` : to,
    [cause_text, text && `: ${text}`],
];

/** @type {(story: Story) => View} */
function body({ stamp_ms, latest_ms, text, by, effects, events, more_events }) {
    /** @type {(effect: Effect) => View[]} */
    const effectRow = effect => [
        [mark(effect.mark), button(effect.group, () => showGroup(effect.group), 'link')],
        effectText(effect)
    ];

    return [
        h('p.quiet', {}, `${timeOfDay(stamp_ms)}, ${ago(stamp_ms)}`,
            latest_ms - stamp_ms >= 1000 && `; last at ${timeOfDay(latest_ms)}, ${ago(latest_ms)}`,
            by?.address && `, by ${author(by)}`),
        h('p', {}, prose(sentence(text))),
        cutTable(['Group', 'Effect'], effects ?? [], effectRow),
        choicesView(events ?? []),
        events?.length && h('details.events', { key: 'events' },
            h('summary', {}, more_events && 'The first ', counted(events.length, 'event')),
            cutTable(['Time', 'Object', 'Change', 'Cause'], events, eventRow, EVENTS_SHOWN)),
    ];
}

/** @type {(brief: Story) => void} */
export function showStory(brief) {
    openDialog({
        title: story => [mark((story ?? brief).mark), (story ?? brief).title],
        load: /** @returns {Promise<Story>} */ () => read(path`/stories/${brief.id}`),
        body,
        buttons: () => [
            button('The page just before', () => showMoment(brief.latest_ms - 1)),
            button('The page at that moment', () => showMoment(brief.latest_ms)),
        ],
        bottom: () => commandLine('events --verbose --since', String(brief.index - 1)),
    });
}
