// The page as it was. The moment stands in the address, as #at=MILLISECONDS or in ISO 8601, so a
// link shows it to a colleague, and the browser's Back leads to the present.
import { problemOf, read } from './api.js';
import { localTime, presentMs, timeOfDay } from './clock.js';
import { closeDialogs } from './dialog.js';
import { byId, h } from './dom.js';
import { button } from './parts.js';
import { on, redraw, send, state } from './state.js';

/** @typedef {import('./dom.js').View} View */

const TEN_MINUTES_MS = 600000;
const STORIES_KEPT = 500;
const YEAR_10000_MS = Date.UTC(10000, 0);
/** The row of marks below the slider has so many places. */
const MARK_PLACES = 60;

/** The span of the slider. */
let span = { fromMs: 0, toMs: 0 };
/** @type {Story[]} The stories that are trouble, the newest first. */
let troubles = [];
let storiesAsked = false;

/** Lets the slider reach back to the oldest story that the node has, and gives it its marks. */
async function readStories() {
    /** @type {Story[]} */
    const all = await read(`/stories?limit=${STORIES_KEPT}`).catch(error => problemOf(error) && []);

    span.fromMs = Math.min(span.fromMs, ...all.map(story => story.stamp_ms));
    troubles = all.filter(story => story.mark === 'warning' || story.mark === 'critical');
    redraw();
}

/** Takes the moment from the address. The node refuses one that it cannot show. */
export function readMoment() {
    const text = new URLSearchParams(location.hash.slice(1)).get('at') ?? '';
    const asked = text.includes('T') ? Date.parse(text) : Number(text);
    const atMs = asked > 0 && asked < YEAR_10000_MS ? Math.round(asked) : null;

    if (atMs !== null && state.atMs === null) {
        const oldestMs = state.overview?.stories?.at(-1)?.stamp_ms;
        span = { fromMs: oldestMs ?? presentMs() - TEN_MINUTES_MS, toMs: presentMs() };
        state.keptFromMs = 0;
        storiesAsked = false;
    }
    if (atMs !== null && atMs > span.toMs)
        span.toMs = presentMs();
    // Past and present must not be taken for each other while the answer is on its way.
    if ((atMs === null) !== (state.atMs === null))
        state.overview = null;
    state.atMs = atMs;
    redraw();
    send('ask');
}

/**
 * Shows the page as it was at `ms`; null leads back to the present.
 * @type {(ms: number|null) => void}
 */
export function showMoment(ms) {
    const address = ms === null ? location.pathname : `#at=${Math.round(ms)}`;
    const withinPast = ms !== null && state.atMs !== null;

    closeDialogs();
    history[withinPast ? 'replaceState' : 'pushState'](null, '', address);
    readMoment();
    if (!withinPast)
        byId(ms === null ? 'main' : 'slider').focus();
}

/** @type {(event: {target: HTMLInputElement}) => void} */
function pick({ target }) {
    const ms = target.type === 'range' ? target.valueAsNumber : Date.parse(target.value);

    if (ms > 0)
        showMoment(Math.min(ms, presentMs()));
}

// The stories are read after the first answer: a link to a moment is opened before any login.
on('changed', () => {
    if (state.atMs === null)
        return;
    if (state.trouble === '')
        span.fromMs = Math.min(span.fromMs, state.atMs);
    if (!storiesAsked && state.link === 'live') {
        storiesAsked = true;
        readStories();
    }
    redraw();
});

/**
 * The marks are for the eye and the mouse; the list of stories leads to the same moments.
 * @type {(fromMs: number) => View}
 */
function marksView(fromMs) {
    /** @type {(story: Story) => number} */
    const placeOf = story =>
        Math.round((MARK_PLACES - 1) * (story.latest_ms - fromMs) / (span.toMs - fromMs));
    const byPlace = new Map(troubles.map(story => [placeOf(story), story]));

    return h('div.marks', { 'aria-hidden': 'true' }, Array.from({ length: MARK_PLACES }, (_, i) => {
        const story = byPlace.get(i);
        return !story ? h('i') : h('i.trouble', {
            title: `${timeOfDay(story.latest_ms)}: ${story.title}`,
            onclick: () => showMoment(story.latest_ms),
        });
    }));
}

/** @type {(atMs: number) => View} */
function sliderView(atMs) {
    const fromMs = Math.max(span.fromMs, state.keptFromMs);

    return h('div.timeline', {}, h('small', {}, timeOfDay(fromMs)),
        h('div', {}, h('input', {
            'id': 'slider',
            'type': 'range',
            'min': fromMs,
            'max': span.toMs,
            'step': 100,
            'value': atMs,
            'aria-label': 'Moment',
            'aria-valuetext': timeOfDay(atMs),
            'oninput': pick,
        }), marksView(fromMs)),
        h('small', {}, timeOfDay(span.toMs)));
}

/** @type {(atMs: number) => View} */
function headline(atMs) {
    const time = timeOfDay(atMs);

    if (state.trouble === '')
        return [h('strong', {}, `As it was at ${time}.`), ' Nothing can be changed here.'];
    if (atMs < state.keptFromMs) {
        return [
            h('strong', {}, `${time} is no longer in the history. `),
            button(`Go to ${timeOfDay(state.keptFromMs)}`,
                () => showMoment(state.keptFromMs), 'link'),
        ];
    }
    return h('strong', {}, time, atMs > presentMs() ? ' is in the future.' : ' cannot be shown.');
}

/** @type {() => View} */
export function pastView() {
    const { atMs } = state;

    if (atMs === null)
        return null;
    const exact = { type: 'datetime-local', step: 1, value: localTime(atMs).slice(0, 19) };
    return [
        h('p', {}, headline(atMs)),
        sliderView(atMs),
        h('input', { ...exact, 'aria-label': 'Date and time', 'onchange': pick }),
        button('Back to now', () => showMoment(null), 'main'),
    ];
}
