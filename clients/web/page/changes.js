// Follows the stream that tells when the cluster has changed. The stream carries no state of the
// cluster: the page asks again each time, so nothing can drift.
import { open, sleep } from './api.js';
import { hasRole } from './state.js';

/** @typedef {(daemonGone?: boolean) => void} Changed */

const RETRY_MS = 1000;

/** @type {AbortController|null} */
let following = null;

/** @type {(signal: AbortSignal, changed: Changed) => Promise<void>} */
async function listen(signal, changed) {
    const response = await open('GET', '/changes', null, signal);
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    let unread = '';

    for (let piece = await reader?.read(); piece?.done === false; piece = await reader?.read()) {
        const lines = (unread + piece.value).split('\n');
        unread = lines.pop() ?? '';
        const last = lines.filter(line => line.startsWith('data:')).at(-1);
        if (last)
            changed(JSON.parse(last.slice('data:'.length)).daemon === false);
    }
}

/**
 * Calls `changed` for each change, and when the stream breaks. Call this again when the session or
 * the tab's visibility changes: a browser has six connections to a host for all of its tabs, so a
 * hidden tab gives its stream up.
 * @type {(changed: Changed) => Promise<void>}
 */
export async function followChanges(changed) {
    following?.abort();
    following = new AbortController();
    const { signal } = following;

    while (!signal.aborted && !document.hidden && hasRole('read')) {
        // Whatever has ended the stream, the next request for the overview tells of it.
        await listen(signal, changed).catch(() => {});
        if (!signal.aborted)
            changed();
        await sleep(RETRY_MS);
    }
}
