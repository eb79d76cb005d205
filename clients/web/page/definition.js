// The cluster's definition as a text: paste one, or download it.
import { exchange, problemOf } from './api.js';
import { openEditor } from './editing.js';
import { Form } from './form.js';
import { report } from './outcome.js';
import { shown } from './shown.js';

const KEEP_DOWNLOAD_MS = 60000;

/** @type {import('./form.js').Field[]} */
const FIELDS = [{
    name: 'text',
    label: 'Definition',
    kind: 'lines',
    rows: 14,
    required: true,
    check: text => /^\s*(<|(pcs|crm|primitive) )/.test(text) ?
        'This is not TOML. `holdfast import pacemaker` converts a Pacemaker configuration.' : '',
    placeholder: '[group.web]\nstate = "online"\n\n[group.web.resource.ip]\ntype = "address"\n' +
        'Address = "10.0.0.80"',
    help: 'TOML, as in a downloaded definition. Objects that it omits stay as they are. ' +
        'Settings that it omits from a listed object return to their defaults.',
}, {
    name: 'deletes',
    label: 'Allow deleting',
    kind: 'check',
    help: 'Deletes objects with state = "absent", and the unlisted resources of listed groups.',
}];

/** @type {(form: Form, problem: import('./api.js').Problem) => void} */
function showAtLine(form, { line, explanation }) {
    form.fail(line ? `Line ${line}: ${explanation}` : explanation, 'text');
    const area = document.activeElement;

    if (!line || !(area instanceof HTMLTextAreaElement))
        return;
    const lines = area.value.split('\n'),
        end = lines.slice(0, line).join('\n').length;
    area.setSelectionRange(end, end);
    area.scrollTop = area.scrollHeight * line / lines.length - area.clientHeight / 2;
}

export function pasteDefinition() {
    const form = new Form(),
        says = 'Apply the definition';

    openEditor({
        title: 'Paste a definition',
        form,
        fields: () => FIELDS,
        view: () => form.fields(FIELDS),
        change: async () => ({ says, definition: form.values.text, deletes: form.values.deletes }),
        refused: problem => showAtLine(form, problem),
    });
}

export async function downloadDefinition() {
    const type = 'application/toml';

    try {
        const { text } = await exchange('GET', '/definition', null, { Accept: type });
        const link = document.createElement('a');

        link.href = URL.createObjectURL(new Blob([text], { type }));
        link.download = `${shown().name ?? 'cluster'}.toml`;
        link.click();
        setTimeout(() => URL.revokeObjectURL(link.href), KEEP_DOWNLOAD_MS);
    } catch (error) {
        report('Download the definition', 'critical', problemOf(error).message);
    }
}
