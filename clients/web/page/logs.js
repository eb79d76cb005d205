// The log of a service, followed as it grows.
import { path, read } from './api.js';
import { ago } from './clock.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { button, commandLine } from './parts.js';
import { hasRoleFor } from './rights.js';
import { on, state } from './state.js';

/** @typedef {import('./dom.js').View} View */

const FIRST_LINES = 200;
const KEPT_CHARACTERS = 200000;
const ASK_EVERY_MS = 1000;

/**
 * Appends what is new to `log`. A log that begins on another node starts over.
 * @type {(name: string, log: Log, node?: string) => Promise<Log>}
 */
async function readOn(name, log, node) {
    const from = node ? path`&node=${node}` : '';
    const after = log.node ? path`&after=${log.next ?? 0}&after_node=${log.node}` : '';
    /** @type {Log} */
    const more = await read(path`/resources/${name}/logs?lines=${FIRST_LINES}` + from + after);
    const before = more.node === log.node ? log.text ?? '' : '';

    return { ...more, text: (before + (more.text ?? '')).slice(-KEPT_CHARACTERS) };
}

/**
 * Keeps the end of the log in view, unless the reader has scrolled up.
 * @type {(closed: AbortSignal) => void}
 */
function stayAtEnd(closed) {
    let height = 0;

    on('draw', () => {
        const pane = document.querySelector('dialog:last-of-type .log');
        if (!pane || pane.scrollHeight === height)
            return;
        if (pane.scrollTop + pane.clientHeight >= height - 4)
            pane.scrollTop = pane.scrollHeight;
        height = pane.scrollHeight;
    }, closed);
}

/**
 * `node` left out: where the resource runs or ran last.
 * @param {string} name
 * @param {string} [node]
 */
function showLog(name, node) {
    /** @type {Log} */
    let log = {};
    const { refresh, closed } = openDialog({
        title: () => [`The log of ${name}`, log.node && h('span.quiet', {}, ` on ${log.node}`)],
        load: async () => log = await readOn(name, log, node),
        body: ({ text, failed_on: failed }) => [
            !node && failed && h('p', {}, `It failed on ${failed.node} ${ago(failed.stamp_ms)}. `,
                button('Show the log there', () => showLog(name, failed.node), 'link')),
            h('pre.log', { 'tabindex': 0, 'role': 'group', 'aria-label': 'Log' },
                text || 'The log is empty.'),
            h('p.quiet', {}, 'New lines appear as they are written.'),
        ],
        bottom: () => commandLine('resource logs', name, '--follow',
            ...node ? ['--node', node] : []),
    });
    const timer = setInterval(refresh, ASK_EVERY_MS);

    closed.addEventListener('abort', () => clearInterval(timer));
    stayAtEnd(closed);
}

/** @type {(resource: string, look?: string) => View} */
export const logButton = (resource, look) => state.atMs === null &&
    hasRoleFor('operate', 'resource', resource) &&
    button('Show log', () => showLog(resource), look, { key: 'log' });
