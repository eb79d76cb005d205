// Shared by the pages of the navigation: a page with lists, and the dialog that makes one change.
import { exchange, problemOf, read, request } from './api.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { Form } from './form.js';
import { button, note, prose, sentence } from './parts.js';
import { hasRole, isLive, send } from './state.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {import('./form.js').Field} Field
 */

/** Drops the answer of the open page, so that no further form begins with outdated values. */
let reloadPage = () => {};

export const mayChange = () => isLive() && hasRole('full');

/**
 * Behind a load balancer, another node's replica may lack the change that was just made.
 * @type {(target: string) => Promise<any>}
 */
export const readLatest = target => isLive() ? request('GET', target) : read(target);

/**
 * Makes a change unless somebody else has changed its object since `index`.
 * @type {(method: string, target: string, body: object, index?: number) =>
 *     Promise<answers.Change>}
 */
export const changeSince = async (method, target, body, index) => JSON.parse(
    (await exchange(method, target, body, index ? { 'If-Match': `"${index}"` } : {})).text);

/** @type {(label: string, open: () => void, look?: string) => View} */
export const pageButton = (label, open, look = '') =>
    mayChange() && button(`${label}…`, open, look, { key: label });

/** @type {(verb: string, name: string, open: () => void, dangerous?: boolean) => View} */
export const rowButton = (verb, name, open, dangerous) => mayChange() && button(`${verb}…`, open,
    dangerous ? 'link final' : 'link', { 'key': verb, 'aria-label': `${verb} ${name}` });

/**
 * A table whose rows become cards on a phone. The first cell of a row is its heading.
 * @type {(titles: string[], rows: {name: string, cells: View[], buttons?: View}[],
 *     empty: string) => View}
 */
export function listView(titles, rows, empty) {
    if (rows.length === 0)
        return empty && h('p.nothing', {}, empty);
    return h('table.list', {},
        h('thead', {}, h('tr', {}, titles.map(title => h('th', { scope: 'col' }, title)), h('td'))),
        h('tbody', {}, rows.map(({ name, cells: [first, ...others], buttons }) =>
            h('tr', { 'key': name, 'data-name': name }, h('th', { scope: 'row' }, first),
                others.map((cell, i) =>
                    h('td', { 'data-title': titles[i + 1] }, h('div', {}, cell))),
                h('td.row-buttons', {}, buttons)))));
}

/** @type {() => View} */
export const notLiveNote = () => !isLive() && note('critical',
    h('strong', {}, 'This may be out of date. '),
    'The page is not live, so nothing can be changed now.');

/**
 * @type {<T>(name: string, title: string, about: string,
 *     content: Omit<import('./dialog.js').Content<T>, 'title'>) => void}
 */
export function openPage(name, title, about, content) {
    const top = () => [
        h('p.quiet.about', {}, prose(about), !hasRole('full') && ' Your role allows no changes.'),
        notLiveNote(),
    ];

    const subject = `page:${name}`;
    reloadPage = openDialog({ subject, title: () => title, top, ...content }).reload;
}

/** @type {(title: string, ...body: View[]) => void} */
export const showMessage = (title, ...body) =>
    void openDialog({ title: () => title, load: async () => true, once: true, body: () => body });

/**
 * @typedef {object} Change
 * @property {string} title
 * @property {string} label Of the button that makes the change.
 * @property {Form} [form]
 * @property {() => Field[]} [fields]
 * @property {() => Field[]} [moreFields] They are folded away.
 * @property {View} [above]
 * @property {() => string} [danger] A consequence that must be ticked off first; or "".
 * @property {boolean} [destructive]
 * @property {() => Promise<answers.Change|null|void>} make Throws a Problem to keep the dialog.
 * @property {() => void} [after]
 */

/** @type {(change: Change) => void} */
export function showChange({ form = new Form(), fields, moreFields, danger, ...change }) {
    /** @type {() => Field[]} */
    const consent = () =>
        danger?.() ? [{ name: danger(), label: 'Do it anyway', kind: 'check' }] : [];
    const isBlocked = () => !mayChange() || consent().some(({ name }) => !form.values[name]);

    async function submit() {
        if (isBlocked() || !form.validate([...fields?.() ?? [], ...moreFields?.() ?? []]))
            return;
        try {
            const answer = await change.make();
            dialog.close();
            reloadPage();
            change.after?.();
            if (answer?.warning)
                showMessage('Saved', note('warning', prose(sentence(answer.warning))));
        } catch (error) {
            const { status, message } = problemOf(error);
            form.fail(status === 412 ?
                'Somebody else has changed the settings meanwhile. Cancel, and begin again.' :
                status === 0 ? `The outcome is not known: ${message}` : message);
        }
        send('ask');
    }

    const dialog = openDialog({
        title: () => change.title,
        load: async () => true,
        once: true,
        drawn: () => form.focus(),
        hasInput: () => form.hasChanges(),
        top: notLiveNote,
        body: () => form.view(submit, change.above, form.fields(fields?.() ?? []),
            moreFields && h('details', {}, h('summary', {}, 'More settings'),
                h('div.fields', {}, form.fields(moreFields()))),
            danger?.() && note('critical', prose(danger())), form.fields(consent())),
        buttons: () => form.submitButton(change.label,
            change.destructive || danger?.() ? 'danger' : 'main', isBlocked()),
        leave: 'Cancel',
    });
}
