// Leads from the form of a group or resource to its plan.
//
// Invariant: an edit replaces no value that its author has not seen. Each preview exports the group
// again, and puts only the changed fields into that export. A field that somebody else has changed,
// too, is refused once, with their value. The export's ETag then guards the apply, so the cluster
// refuses it after any later change of the group.
import { exchange, path, Problem, problemOf } from './api.js';
import { openDialog } from './dialog.js';
import { askPlan, mayDefine, offlineNote, showPlan } from './plan.js';
import { MASK, shownIn, storedIn } from './settings.js';

/**
 * @typedef {import('./form.js').Form} Form
 * @typedef {import('./settings.js').Setting} Setting
 * @typedef {import('./settings.js').Table} Table
 */

/**
 * Exports a group. Its table has no desired states, so applying it starts and stops nothing.
 * Nor has it the definitions of guests, which libvirt may change at any time.
 * @type {(name: string) => Promise<{table: Table, tag: string, isOnline: boolean}>}
 */
export async function readGroup(name) {
    const { text, headers } = await exchange('GET', path`/definition?group=${name}`);
    /** @type {Table} */
    const { state, ...table } = { resource: {}, ...Object.values(JSON.parse(text).group)[0] };

    for (const resource of Object.values(table.resource)) {
        delete resource.state;
        if (resource.type === 'vm')
            delete resource.definition;
    }
    return { table, tag: headers.get('ETag') ?? '', isOnline: state === 'online' };
}

/**
 * Throws if the user and somebody else have changed the same field, and notes the value as seen.
 * `touched`: the object was changed in some way, which may be behind the mask of a secret.
 * @type {(form: Form, settings: Setting[], now: Table, touched?: boolean) => void}
 */
export function refuseConflicts(form, settings, now, touched = false) {
    /** @type {(a: unknown, b: unknown) => boolean} */
    const same = (a, b) => JSON.stringify(a ?? '') === JSON.stringify(b ?? '');
    /** @type {Problem|undefined} */
    let first;

    for (const setting of settings.filter(({ name }) => form.isChanged(name))) {
        const { name, key } = setting, theirs = shownIn(now, setting);
        const text = [storedIn(now, setting) ?? 'its default'].flat().join(', ');
        const differs = !same(theirs, form.initial[name]) && !same(theirs, form.values[name]);

        if (!differs && !(touched && text.includes(MASK)))
            continue;
        const what = differs ? `this to “${text}”` : 'the resource, and perhaps this secret,';
        const detail = `Somebody else has changed ${what} meanwhile. ` +
            'Choose Preview again to replace it with your value.';
        form.initial[name] = theirs;
        form.errors.set(name, detail);
        first = first ?? new Problem({ key, detail });
    }
    if (first)
        throw first;
}

/**
 * @typedef {object} Editor
 * @property {string} title
 * @property {Form} form
 * @property {() => Promise<unknown>} [load]
 * @property {() => (import('./form.js').Field & {key?: string})[]} fields
 * @property {() => import('./dom.js').View} view
 * @property {() => Promise<import('./plan.js').Change>} change
 * @property {(problem: Problem) => void} [refused] By default the error goes to its key's field.
 * @property {() => void} [applied]
 */

/** @type {(editor: Editor, problem: Problem) => void} */
function showAtField({ form, fields }, { key, explanation }) {
    const field = fields().filter(f => f.key === key).at(-1);
    const isName = key === form.values.name?.trim();

    form.fail(explanation, field?.name ?? (isName ? 'name' : ''));
}

/**
 * Opens a form. It stays open below its preview, and closes when the change has been applied.
 * @type {(editor: Editor) => void}
 */
export function openEditor(editor) {
    const { form } = editor;

    function applied() {
        dialog.close();
        editor.applied?.();
    }

    async function preview() {
        if (!form.validate(editor.fields()))
            return;
        const typed = JSON.stringify(form.values);
        try {
            const planned = await askPlan(await editor.change());
            if (dialog.closed.aborted)
                return;
            if (typed !== JSON.stringify(form.values))
                await preview();
            else
                showPlan(planned.says, async () => planned, applied, 'Back');
        } catch (error) {
            if (editor.refused)
                editor.refused(problemOf(error));
            else
                showAtField(editor, problemOf(error));
        }
    }

    const dialog = openDialog({
        title: () => editor.title,
        load: async () => [await editor.load?.()],
        once: true,
        drawn: () => form.focus(),
        hasInput: () => form.hasChanges(),
        body: () => form.view(preview, editor.view()),
        buttons: loaded => form.submitButton('Preview', 'main', !loaded || !mayDefine()),
        leave: 'Cancel',
        bottom: offlineNote,
    });
    const until = { signal: dialog.closed };
    addEventListener('beforeunload', event => form.hasChanges() && event.preventDefault(), until);
}
