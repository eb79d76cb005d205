// Modal dialogs. One may open another; closing that one leads back. A dialog asks its question
// again whenever the cluster has changed, so what it shows is as live as the page behind it.
import { addressed, addressWith } from './address.js';
import { oneAtATime, problemOf } from './api.js';
import { byId, h, patch, rememberFocus } from './dom.js';
import { button, note, sentence } from './parts.js';
import { isLive, on, redraw } from './state.js';

/** @typedef {import('./dom.js').View} View */

/**
 * @template T
 * @typedef {object} Content
 * @property {string} [subject] "KIND:NAME", for the address of the page while this is open.
 * @property {(answer: T|null) => View} title
 * @property {() => Promise<T>} load
 * @property {(answer: T) => View} body
 * @property {(answer: T|null) => View} [buttons] They stand before the one that closes.
 * @property {() => View} [top] Stands above the body, also while there is no answer.
 * @property {() => View} [bottom]
 * @property {string} [leave] The label of the button that closes; it has the focus at first.
 * @property {boolean} [once] The first answer stays, whatever happens in the cluster: for forms.
 * @property {() => void} [drawn] Called when an answer has been drawn.
 * @property {() => boolean} [hasInput] While this holds, Escape does not close the dialog.
 */

/**
 * The lowest first.
 * @type {Map<HTMLDialogElement, {view: () => View, drop: () => void, subject?: string}>}
 */
const dialogs = new Map();
let opened = 0;

export function drawDialogs() {
    dialogs.forEach(({ view }, element) => {
        patch(element, view);
        // A text that scrolls needs a stop of the Tab key, and not every browser gives it one.
        const body = element.querySelector('.body');
        if (body && body.scrollHeight > body.clientHeight)
            body.setAttribute('tabindex', '0');
    });
}

/** Makes the address name the topmost subject; the browser's Back leads to the one before. */
function writeAddress() {
    const subject = [...dialogs.values()].filter(d => d.subject).at(-1)?.subject ?? null;

    if (subject !== addressed('why'))
        history.pushState(null, '', addressWith('why', subject));
}

/** Closes all dialogs, and leaves the address as it is. */
export function dropDialogs() {
    for (const { drop } of [...dialogs.values()].reverse())
        drop();
}

export function closeDialogs() {
    dropDialogs();
    writeAddress();
}

/**
 * @type {<T>(content: Content<T>, answer: T|null, failure: string, id: string, close: () => void)
 *     => View}
 */
function frame(content, answer, failure, id, close) {
    const waiting = failure ? note('critical', sentence(failure)) : h('p.quiet', {}, 'Asking…');

    return [
        h('h2', { id }, content.title(answer)),
        h('div.body', { 'id': `${id}-body`, 'aria-busy': String(!answer && !failure) }, content.top,
            answer ? content.body(answer) : waiting),
        h('div.buttons', {}, content.buttons?.(answer),
            button(content.leave ?? 'Close', close, 'leave', { key: 'leave', autofocus: true })),
        content.bottom,
    ];
}

/**
 * Opens a dialog. `reload` drops its answer and asks again; `closed` tells of its end.
 * @template T
 * @param {Content<T>} content
 * @returns {{reload: () => void, refresh: () => void, close: () => void, closed: AbortSignal}}
 */
export function openDialog(content) {
    const element = document.createElement('dialog'),
        id = `dialog-${++opened}`;
    const life = new AbortController(),
        restoreFocus = rememberFocus();
    /** @type {T|null} */
    let answer = null;
    let failure = '',
        question = 0,
        wasLive = true;

    const refresh = oneAtATime(async () => {
        if (content.once && answer)
            return;
        const asked = question;
        const [got, said] = await content.load().then(
            loaded => /** @type {const} */([loaded, '']),
            error => /** @type {const} */([null, problemOf(error).message]));
        if (asked === question)
            [answer, failure] = [got, said];
        redraw();
        if (answer)
            content.drawn?.();
    }, 1);

    function reload() {
        question++;
        [answer, failure] = [null, ''];
        redraw();
        refresh();
    }

    /** The next answer may hang, and the last one must not say Online meanwhile. */
    function follow() {
        const hasLapsed = wasLive && !isLive();

        wasLive = isLive();
        return hasLapsed && !content.once ? reload() : refresh();
    }

    function drop() {
        life.abort();
        dialogs.delete(element);
        element.close();
        element.remove();
        restoreFocus();
    }

    function close() {
        drop();
        writeAddress();
    }

    const view = () => frame(content, answer, failure, id, close);
    dialogs.set(element, { view, drop, subject: content.subject });
    writeAddress();
    element.setAttribute('aria-labelledby', id);
    element.setAttribute('aria-describedby', `${id}-body`);
    element.addEventListener('close', close, { signal: life.signal });
    element.addEventListener('keydown', event => {
        if (event.key !== 'Escape' || !content.hasInput?.())
            return;
        event.preventDefault();
        /** @type {HTMLElement} */
        (element.querySelector('.leave')).focus();
    });
    byId('dialogs').append(element);
    reload();
    element.showModal();
    on('changed', follow, life.signal);
    return { reload, refresh, close, closed: life.signal };
}
