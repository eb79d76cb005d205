// Fields with labels, help and errors. A Form holds what was typed, so no redraw loses it.
import { h } from './dom.js';
import { note, prose, sentence } from './parts.js';
import { redraw } from './state.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {object} Field
 * @property {string} name The key of its value and of its error.
 * @property {string} label
 * @property {'text'|'password'|'lines'|'select'|'check'|'list'} [kind] The value of "check" is a
 *     boolean, that of "list" the ticked choices in the order of ticking, all others a string.
 * @property {(string|[value: string, label: string])[]} [choices] For "text": suggestions.
 * @property {boolean} [ordered] A "list" shows the rank of each ticked choice.
 * @property {boolean} [required]
 * @property {string} [missing] The error of a required field that is empty.
 * @property {string} [help]
 * @property {string} [placeholder]
 * @property {number} [rows]
 * @property {(value: any) => string} [check] Returns what is wrong with a filled field, or "".
 * @property {() => void} [changed]
 */

let made = 0;

/** @type {(field: Field) => [string, string][]} */
const choicesOf = ({ choices = [] }) => choices.map(c => typeof c === 'string' ? [c, c] : c);

/** @type {(value: any) => boolean} */
export const isEmpty = value => !value || value.length === 0;

export class Form {
    /** @param {Record<string, any>} [initial] The values at first, by the name of the field. */
    constructor(initial = {}) {
        this.id = `form-${++made}`;
        this.initial = initial;
        this.values = { ...initial };
        /** @type {Map<string, string>} By the name of the field; "" stands for the whole form. */
        this.errors = new Map();
        /** The form is being submitted. */
        this.busy = false;
    }

    /** @type {(name: string) => boolean} */
    isChanged(name) {
        const [before, now] = [this.initial[name], this.values[name]];
        return !(isEmpty(before) && isEmpty(now)) && JSON.stringify(before) !== JSON.stringify(now);
    }

    hasChanges() {
        return Object.keys(this.values).some(name => this.isChanged(name));
    }

    /**
     * Shows an error at the field `name`, or else below all fields, and moves the focus there.
     * @type {(message: string, name?: string) => void}
     */
    fail(message, name = '') {
        redraw();
        this.errors.set(document.getElementById(idOf(this, name)) ? name : '', message);
        showFirstError(this);
    }

    /**
     * Returns whether the fields are filled in correctly; shows the errors if not.
     * @type {(fields: Field[]) => boolean}
     */
    validate(fields) {
        this.errors.clear();
        for (const { name, label, required, missing = `${label} is required.`, check } of fields) {
            const value = this.values[name];
            const error = isEmpty(value) ? required && missing : check?.(value);
            if (error)
                this.errors.set(name, error);
        }
        showFirstError(this);
        return this.errors.size === 0;
    }

    /** @type {(fields: Field[]) => View} */
    fields(fields) {
        return fields.map(field => fieldView(this, field));
    }

    /**
     * The form around `content`. Enter and the submit button call `submit`, never twice at once.
     * @type {(submit: () => unknown, ...content: View[]) => View}
     */
    view(submit, ...content) {
        const error = this.errors.get('');
        /** @type {(event: Event) => Promise<void>} */
        const onsubmit = async event => {
            event.preventDefault();
            if (this.busy)
                return;
            this.busy = true;
            this.errors.clear();
            redraw();
            try {
                await submit();
            } finally {
                this.busy = false;
                redraw();
            }
        };

        return h('form.fields', { id: this.id, key: this.id, novalidate: true, onsubmit }, content,
            error && h('div.failure', { role: 'alert', tabindex: '-1' },
                note('critical', prose(sentence(error)))));
    }

    /**
     * It may stand outside of the form, among the buttons of a dialog.
     * @type {(label: string, look?: string, disabled?: boolean) => View}
     */
    submitButton(label, look = 'main', disabled = false) {
        const props = { type: 'submit', form: this.id, key: 'submit', class: look, disabled };
        return h('button', { ...props, 'aria-disabled': this.busy && 'true' }, label);
    }

    /** Moves the focus to the first field, once the form is drawn. */
    focus() {
        focusFirst(this, 'input, select, textarea');
    }
}

/** @type {(form: Form, name: string) => string} */
const idOf = (form, name) => `${form.id}-${encodeURIComponent(name)}`;

/** @type {(form: Form, selector: string) => void} */
function focusFirst(form, selector) {
    const element = document.getElementById(form.id)?.querySelector(selector);

    if (!(element instanceof HTMLElement))
        return;
    element.closest('details')?.setAttribute('open', '');
    element.focus();
    element.closest('.field')?.scrollIntoView({ block: 'nearest' });
}

/** @type {(form: Form) => void} */
function showFirstError(form) {
    redraw();
    focusFirst(form, '[aria-invalid], .failure');
}

/** @type {(form: Form, field: Field, value: unknown) => void} */
function enter(form, field, value) {
    form.values[field.name] = value;
    form.errors.delete(field.name);
    field.changed?.();
    redraw();
}

/** @type {(form: Form, field: Field) => View} */
function listView(form, field) {
    /** @type {string[]} */
    const ticked = form.values[field.name] ?? [];

    return h('div.ticks', {}, choicesOf(field).map(([value, label]) => {
        const rank = ticked.indexOf(value) + 1;
        const onchange = () =>
            enter(form, field, rank ? ticked.filter(v => v !== value) : [...ticked, value]);

        return h('label.choice', { key: value },
            h('input', { type: 'checkbox', checked: rank > 0, onchange }), label,
            field.ordered && rank && h('span.rank', {}, `#${rank}`));
    }));
}

/**
 * A menu that fills in a text field. Firefox would give no sign of a datalist.
 * @type {(form: Form, field: Field) => View}
 */
function suggestionsView(form, field) {
    const choices = choicesOf(field),
        typed = form.values[field.name];
    const value = choices.some(([choice]) => choice === typed) ? typed : '';
    /** @type {(event: {target: HTMLSelectElement}) => void} */
    const onchange = ({ target }) => enter(form, field, target.value);

    return h('select', { 'aria-label': `Choices for ${field.label}`, value, onchange },
        h('option', { value: '' }, 'Choose…'), choices.map(([choice, label]) =>
            h('option', { key: choice, value: choice, selected: choice === value }, label)));
}

/** @type {(form: Form, field: Field, common: import('./dom.js').Props) => View} */
function controlView(form, field, common) {
    const { kind = 'text', placeholder, required, rows = 3 } = field;
    const value = form.values[field.name] ?? '';
    /** @type {(event: {target: HTMLInputElement}) => void} */
    const oninput = ({ target }) =>
        enter(form, field, kind === 'check' ? target.checked : target.value);
    const options = choicesOf(field).map(([choice, label]) =>
        h('option', { key: choice, value: choice, selected: choice === value }, label));
    const plain = { autocapitalize: 'none', spellcheck: 'false' };
    const text = { ...common, ...plain, value, oninput, placeholder, required };

    if (kind === 'check')
        return h('input', { ...common, type: 'checkbox', checked: !!value, onchange: oninput });
    if (kind === 'select')
        return h('select', { ...common, required, onchange: oninput }, options);
    if (kind === 'lines')
        return h('textarea', { ...text, rows });
    const autocomplete = kind === 'password' ? 'new-password' : 'off';
    const input = h('input', { ...text, type: kind, autocomplete });
    return options.length > 0 ? h('div.suggested', {}, input, suggestionsView(form, field)) : input;
}

/** @type {(form: Form, field: Field) => View} */
function fieldView(form, field) {
    const { name: key, kind, help } = field, id = idOf(form, key), error = form.errors.get(key);
    const common = { id, 'aria-invalid': !!error && 'true', 'aria-describedby': `${id}:notes` };
    const label = [field.label, field.required && h('span.quiet', {}, ' (required)')];
    const notes = h('div', { id: `${id}:notes` },
        error && h('p.error', { role: 'alert' }, prose(sentence(error))),
        help && h('p.help', {}, prose(help)));

    if (kind === 'list') {
        return h('fieldset.field', { ...common, key, tabindex: '-1' }, h('legend', {}, label),
            listView(form, field), notes);
    }
    const control = controlView(form, field, common);
    return h('div.field', { key },
        kind === 'check' ? h('label.choice', {}, control, label) : //
            [h('label', { for: id }, label), control], notes);
}
