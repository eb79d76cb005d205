// Times and durations, by the cluster's clock: that of the browser's machine may be wrong.
import { state } from './state.js';

/** An answer is late by up to so much; a greater difference means that a clock was set. */
const JITTER_MS = 2000;

let offsetMs = 0;

/** @type {(clusterMs: number) => void} */
export function setClock(clusterMs) {
    const measuredMs = clusterMs - Date.now();

    if (measuredMs > offsetMs || measuredMs < offsetMs - JITTER_MS)
        offsetMs = measuredMs;
}

export const presentMs = () => Date.now() + offsetMs;

/** The moment that the page shows, which stands still in the past. */
const shownMs = () => state.atMs ?? presentMs();

/** @type {(ms: number) => string} */
function roughly(ms) {
    const seconds = Math.floor(Math.max(ms, 0) / 1000);

    if (seconds < 120)
        return `${seconds}\u00a0s`;
    if (seconds < 7200)
        return `${Math.floor(seconds / 60)}\u00a0min`;
    if (seconds < 172800)
        return `${Math.floor(seconds / 3600)}\u00a0h`;
    return `${Math.floor(seconds / 86400)}\u00a0days`;
}

/**
 * A measured time: "2.6 s", "14 s", "3 min".
 * @type {(ms: number) => string}
 */
export const duration = ms =>
    ms < 9950 ? `${(Math.max(ms, 100) / 1000).toFixed(1)}\u00a0s` : roughly(ms);

/**
 * "14 s" since a moment; "" if that is not known, as with the next two.
 * @type {(ms?: number) => string}
 */
export const age = ms => ms ? roughly(shownMs() - ms) : '';

/** @type {(ms?: number) => string} */
export const lasting = ms => ms ? ` for ${age(ms)}` : '';

/** @type {(ms?: number) => string} */
export const ago = ms => ms ? `${age(ms)} ago` : '';

/** @type {(ms: number) => string} */
export const until = ms => roughly(ms - shownMs());

/**
 * "2026-03-01T15:45:47.120" in the browser's time zone.
 * @type {(ms: number) => string}
 */
export const localTime = ms =>
    new Date(ms - new Date(ms).getTimezoneOffset() * 60000).toISOString().slice(0, -1);

/**
 * "UTC" or "UTC+05:30": the browser's time zone at that moment.
 * @type {(ms: number) => string}
 */
function zone(ms) {
    const west = new Date(ms).getTimezoneOffset();
    const offset = new Date(Math.abs(west) * 60000).toISOString().slice(11, 16);

    return west === 0 ? 'UTC' : `UTC${west > 0 ? '-' : '+'}${offset}`;
}

/**
 * "15:45:47 UTC+01:00", with the date unless that is today.
 * @type {(ms: number) => string}
 */
export function timeOfDay(ms) {
    const [day, time] = localTime(ms).slice(0, 19).split('T');
    return `${localTime(presentMs()).startsWith(day) ? '' : `${day} `}${time} ${zone(ms)}`;
}
