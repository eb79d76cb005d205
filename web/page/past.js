// The page as it was. The moment stands in the address, as #at=MILLISECONDS, so a link shows it to
// a colleague, and the browser's Back leads to the present.
import { problemOf, read } from './api.js';
import { localTime, presentMs, timeOfDay } from './clock.js';
import { closeDialogs } from './dialog.js';
import { byId, h } from './dom.js';
import { button } from './parts.js';
import { hasRole, redraw, send, state } from './state.js';

/** @typedef {import('./dom.js').View} View */

const TEN_MINUTES_MS = 600000;
const STORIES_KEPT = 500;

/** The span of the slider. */
let span = { fromMs: 0, toMs: 0 };

/** Lets the slider reach back to the oldest story that the node has. */
async function widenSpan() {
    /** @type {Story[]} */
    const all = await read(`/stories?limit=${STORIES_KEPT}`).catch(error => problemOf(error) && []);

    span.fromMs = Math.min(span.fromMs, all.at(-1)?.stamp_ms || span.fromMs);
    redraw();
}

/** Takes the moment from the address. One in the future means the present. */
export function readMoment() {
    const asked = Number(new URLSearchParams(location.hash.slice(1)).get('at'));
    const atMs = asked > 0 && asked < presentMs() + TEN_MINUTES_MS ? Math.round(asked) : null;

    if (atMs !== null && state.atMs === null) {
        const oldestMs = state.overview?.stories?.at(-1)?.stamp_ms ?? atMs - TEN_MINUTES_MS;
        span = { fromMs: oldestMs, toMs: presentMs() };
        if (hasRole('read'))
            widenSpan();
    }
    if (atMs !== null)
        span = { fromMs: Math.min(span.fromMs, atMs), toMs: Math.max(span.toMs, atMs) };
    // The past must not be taken for the present while the answer is on its way.
    if (atMs === null && state.atMs !== null)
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

/** @type {() => View} */
export function pastView() {
    const { atMs } = state;

    if (atMs === null)
        return null;
    const slider = { type: 'range', min: span.fromMs, max: span.toMs, step: 100, value: atMs };
    const exact = { type: 'datetime-local', step: 1, value: localTime(atMs).slice(0, 19) };
    return [
        h('p', {}, h('strong', {}, `As it was at ${timeOfDay(atMs)}.`),
            ' Nothing can be changed here.'),
        h('input', {
            ...slider,
            'id': 'slider',
            'aria-label': 'Moment',
            'aria-valuetext': timeOfDay(atMs),
            'oninput': pick,
        }),
        h('input', { ...exact, 'aria-label': 'Date and time', 'onchange': pick }),
        button('Back to now', () => showMoment(null), 'main'),
    ];
}
