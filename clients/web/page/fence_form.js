// The form of a fence device, made from the metadata of its agent.
import { path, problemOf, read, request } from './api.js';
import { h } from './dom.js';
import { Form } from './form.js';
import { changeSince, showChange } from './manage.js';
import { note, sentence } from './parts.js';

/**
 * @typedef {import('./form.js').Field} Field
 * @typedef {{name: string, agent: string, parameters: Record<string, string>}} Device
 */

/** Holdfast passes these itself, or they make an agent print something instead of fencing. */
const UNUSED = ['action', 'nodename', 'port', 'plug', 'help', 'version'];
/** Many agents mark these as optional, although nearly every device needs them. */
const USUAL = ['ip', 'ipaddr', 'username', 'login', 'password', 'passwd', 'lanplus'];
const SECRET = /(pass(wd|word|phrase)?|secret(_key)?|token|community)$/i;
const MASK = '********';
const OTHERS = ' others';

/** @type {(text: string) => string} */
const checkNumber = text => /^\d+$/.test(text) ? '' : 'Enter a whole number.';

/** @type {Field[]} */
const OWN_FIELDS = [
    ['FenceTimeout', 'Milliseconds before a call of the agent is killed.', 'computed'],
    ['FenceRetries', 'Additional attempts.', '1'],
    ['FenceDelay', 'Milliseconds to wait before the device is used.', '0'],
].map(([name, help, placeholder]) => ({
    name, label: name, help, placeholder, check: checkNumber,
}));

/** @type {(text?: string) => string[]} */
const linesOf = (text = '') => text.split('\n').map(line => line.trim()).filter(Boolean);

/** @type {Field} */
const OTHERS_FIELD = {
    name: OTHERS,
    label: 'Other parameters',
    kind: 'lines',
    help: 'One NAME=VALUE on each line.',
    check: text => linesOf(text).every(line => /^[\w.-]+=/.test(line)) ? '' : 'Use NAME=VALUE.',
};

/** @type {(parameter: Element, set: Record<string, string>) => Field} */
function fieldOf(parameter, set) {
    const former = parameter.getAttribute('obsoletes') ?? '';
    const name = former in set ? former : parameter.getAttribute('name') ?? '';
    const content = parameter.querySelector('content');
    const placeholder = content?.getAttribute('default') ?? '';
    const help = parameter.querySelector('shortdesc')?.textContent?.trim();
    const required = parameter.getAttribute('required') === '1' && !placeholder;
    const field = { name, label: name, help, placeholder, required };
    /** @type {Map<string, string>} */
    const choices = new Map([
        ['', 'not set']
    ]);

    if (content?.getAttribute('type') === 'boolean')
        choices.set('1', 'yes').set('0', 'no');
    for (const option of Array.from(parameter.querySelectorAll('option')))
        choices.set(option.getAttribute('value') ?? '', option.getAttribute('value') ?? '');
    if (placeholder)
        choices.set('', `default: ${choices.get(placeholder) ?? placeholder}`);
    if (choices.size === 1)
        return field;
    if (name in set && !choices.has(set[name]))
        choices.set(set[name], set[name] === MASK ? 'unchanged (hidden)' : set[name]);
    return { ...field, kind: 'select', choices: [...choices] };
}

/** @type {(field: Field, value?: string) => Field} */
const hideSecret = (field, value) => field.kind || !SECRET.test(field.name) ? field : {
    ...field,
    kind: value?.startsWith('file:') ? 'text' : 'password',
    help: `${sentence(field.help)} Enter file:/PATH to read it from a file on each node.`,
};

/** @type {(agent: string) => Promise<Document|null>} */
async function describe(agent) {
    const { metadata } = await request('POST', '/fencing/describe', { agent });
    const xml = metadata && new DOMParser().parseFromString(metadata.trim(), 'text/xml');

    return xml && !xml.querySelector('parsererror') ? xml : null;
}

/** @type {(device: Device, xml: Document|null, index?: number, trouble?: string) => void} */
function showForm({ name, agent, parameters }, xml, index, trouble = '') {
    const isNew = Object.keys(parameters).length === 0;
    const described = Array.from(xml?.querySelectorAll('parameter:not([deprecated="1"])') ?? [])
        .map(parameter => fieldOf(parameter, parameters)).filter(f => !UNUSED.includes(f.name));
    const known = [...described, ...OWN_FIELDS];
    const all = known.concat(Object.keys(parameters)
        .filter(key => key !== 'agent' && !known.some(field => field.name === key))
        .map(key => ({ name: key, label: key }))).map(f => hideSecret(f, parameters[f.name]));
    /** @type {(field: Field) => number} */
    const rank = field => USUAL.includes(field.name) ? USUAL.indexOf(field.name) : USUAL.length;
    const first = all.filter(f => f.required || USUAL.includes(f.name) || f.name in parameters)
        .sort((a, b) => rank(a) - rank(b)).concat(xml ? [] : OTHERS_FIELD);
    const form = new Form(parameters);

    function make() {
        const properties = Object.fromEntries([
            ...isNew ? [
                ['agent', agent]
            ] : [],
            ...all.filter(f => form.isChanged(f.name)).map(f => [f.name, form.values[f.name]]),
            ...linesOf(form.values[OTHERS]).map(line => line.split(/=(.*)/)),
        ]);
        return changeSince('PUT', path`/fencing/devices/${name}`, { properties }, index);
    }

    showChange({
        title: `${isNew ? 'Add' : 'Change'} the fence device ${name}`,
        label: isNew ? 'Add' : 'Save',
        form,
        above: [
            h('p.quiet', {}, h('code', {}, agent), ': ',
                sentence(xml?.documentElement.getAttribute('shortdesc') ?? ''),
                isNew ? ' Outlets come next, in the levels of each node.' :
                    ' Hidden values stay unless you change them. An emptied field is removed.'),
            !xml && note('warning', sentence(trouble || 'The agent lists no parameters')),
        ],
        fields: () => first,
        moreFields: () => [...all, OTHERS_FIELD].filter(field => !first.includes(field)),
        make: async () => isNew || form.hasChanges() ? make() : null,
    });
}

/**
 * `index` is the cluster's `changed_index` from before the device was read.
 * @type {(device: Device, index?: number) => Promise<void>}
 */
export const changeDevice = (device, index) => describe(device.agent).then(
    xml => showForm(device, xml, index),
    error => showForm(device, null, index, problemOf(error).message));

/** @type {(devices: Device[], index?: number) => Promise<void>} */
export async function addDevice(devices, index) {
    /** @type {{name: string}[]} */
    const agents = await read('/fencing/agents').catch(error => problemOf(error) && []);
    const form = new Form(),
        { values } = form;
    /** @type {Document|null} */
    let xml = null;
    /** @type {(name: string) => string} */
    const check = name => /[\s:,=]/.test(name) ? 'A name has no spaces, and none of ":,=".' :
        devices.some(d => d.name.toLowerCase() === name.toLowerCase()) ? 'This name is taken.' : '';
    const choices = agents.map(agent => agent.name);
    const help = agents.length > 0 ? 'Choose an installed agent, or enter an absolute path.' :
        'This node has no agents. Install the package fence-agents, or enter an absolute path.';

    showChange({
        title: 'Add a fence device',
        label: 'Continue',
        form,
        fields: () => [
            { name: 'name', label: 'Name', required: true, check },
            { name: 'agent', label: 'Agent', required: true, help, choices },
        ],
        make: async () => {
            xml = await describe(values.agent);
        },
        after: () =>
            showForm({ name: values.name, agent: values.agent, parameters: {} }, xml, index),
    });
}
