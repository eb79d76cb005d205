// Creates a group for a service that runs on a node already, from the proposal of `holdfast init`.
// The daemon asks the questions and writes the definition and the steps. This file shows them.
import { exchange, path, problemOf, request } from './api.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { openEditor } from './editing.js';
import { Form } from './form.js';
import { commandLine, note, prose } from './parts.js';
import { mayDefine, offlineNote } from './plan.js';
import { ownerNames } from './settings.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {import('./form.js').Field} Field
 * @typedef {Record<string, string|string[]>} Params
 */

/** The daemon tries health checks for up to half a minute. */
const PROPOSAL_MS = 40000;
/** How long the node watches a service, unless the form is submitted earlier. */
const WATCH_MS = 900000;

/** @type {Record<string, string>} */
const PLACEHOLDER_LABELS = {
    'mirror:DISKS': 'Disks, as NODE:DISK,NODE:DISK',
    'DEVICE': 'Device',
    'HOST:/PATH': 'Export',
    'DIRECTORY': 'Directory',
    'ADDRESS': 'Address',
};

/** @type {Field} */
const HANDED_OVER = {
    name: 'handedOver',
    label: 'I have done these steps',
    kind: 'check',
    required: true,
    missing: 'Do the steps first: the service cannot start in the cluster without them.',
};

/** @type {(params: Params, watches: boolean) => Promise<answers.Proposal>} */
const propose = (params, watches) => request('POST', '/definition/propose',
    watches ? { ...params, watch_ms: WATCH_MS } : params, PROPOSAL_MS);

/**
 * The resources for an existing group are applied together with its export.
 * @type {(proposal: answers.Proposal) => Promise<import('./plan.js').Change>}
 */
async function changeOf({ service, group, group_exists: exists, definition }) {
    if (!exists)
        return { says: `Create ${group}`, definition: definition ?? '' };
    const { text, headers } = await exchange('GET', path`/definition?group=${group}`, null,
        { Accept: 'application/toml' });

    return {
        says: `Add ${service} to ${group}`,
        definition: `${text}\n${definition}`,
        tag: headers.get('ETag') ?? '',
    };
}

/** @type {(proposal: answers.Proposal) => View} */
const findingsView = ({ findings, notes, gaps }) => [
    h('ul.findings', {}, findings.map(text => h('li', {}, prose(text)))),
    notes.map(text => note('notice', text)),
    gaps.map(text => note('warning', `Not found out: ${text}`)),
];

/** @type {(steps: answers.HandOverStep[]) => View} */
const stepsView = steps => h('ol.steps', {}, steps.map(({ text, commands }) =>
    h('li', {}, prose(text), commands.length > 0 && h('pre', {}, commands.join('\n')))));

/** @type {(params: Params) => View} */
const sameInShell = ({ service, services = [], ...options }) => commandLine('init',
    String(service), ...services,
    ...Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]));

/**
 * Shows the steps that only root can take on the nodes, and then leads to the plan.
 * @type {(proposal: answers.Proposal, params: Params, created: (name: string) => void) => void}
 */
function handOver(proposal, params, created) {
    const { group, steps, definition } = proposal, form = new Form();

    openEditor({
        title: `Hand ${proposal.service} over`,
        form,
        fields: () => [HANDED_OVER],
        view: () => [
            findingsView(proposal),
            h('h3', {}, 'First, as root on the nodes'),
            stepsView(steps.filter(({ phase }) => phase === 'prepare')),
            form.fields([HANDED_OVER]),
            h('h3', {}, 'Once the group runs'),
            stepsView(steps.filter(({ phase }) => phase === 'check')),
            h('details', {}, h('summary', {}, 'The definition'), h('pre.proposed', {}, definition)),
            sameInShell(params),
        ],
        change: () => changeOf(proposal),
        refused: problem => form.fail(problem.explanation),
        applied: () => created(group),
    });
}

/**
 * A choice in upper case gets a second field for what it stands for.
 * @type {(form: Form, question: answers.Question) => Field[]}
 */
function questionFields(form, { name, text, choices }) {
    const label = PLACEHOLDER_LABELS[form.values[name]];
    /** @type {[string, string][]} */
    const options = choices.map(choice => [choice.answer, choice.text]);

    return [{
        name,
        label: text,
        kind: 'select',
        required: true,
        missing: 'Choose an answer.',
        choices: [
            ['', 'Choose…'], ...options
        ],
    }, ...label ? [{ name: `${name}-text`, label, required: true }] : []];
}

/** @type {(form: Form, proposal: answers.Proposal|null) => Field[]} */
function answerFields(form, proposal) {
    if (!proposal)
        return [];
    const asked = proposal.questions.map(({ name }) => name);
    const takesDirectories = asked.includes('data') && !asked.includes('directories');

    return [
        ...proposal.questions.flatMap(question => questionFields(form, question)),
        ...takesDirectories && proposal.type === 'systemd' ? [{
            name: 'directories',
            label: 'Data directories',
            placeholder: proposal.directories.join(', ') || 'None was found',
            help: 'To correct what was found, name all of them, with commas between them.',
        }] : [],
        ...(proposal.services ?? []).length > 1 ? [{
            name: 'without',
            label: 'Units to leave out',
            help: 'Name them with commas between them.',
        }] : [],
        {
            name: 'group',
            label: 'Name of the group',
            placeholder: proposal.group,
            help: 'If a group has that name, the service is added to it.',
        },
    ];
}

/** @type {(form: Form, proposal: answers.Proposal|null) => Params} */
function paramsOf({ values }, proposal) {
    /** @type {(name: string) => string} */
    const typed = name => (values[name] ?? '').trim();
    const [service, ...services] = typed('service').split(/\s+/);
    /** @type {Params} */
    const params = { service, ...services.length > 0 && { services }, node: values.node };

    for (const { name } of proposal?.questions ?? [])
        params[name] = values[name] in PLACEHOLDER_LABELS ? typed(`${name}-text`) : values[name];
    if (values.data === 'mirror:DISKS')
        params.data = `mirror:${typed('data-text').replace(/^mirror:/, '')}`;
    for (const name of ['directories', 'without'].filter(list => proposal && typed(list)))
        params[name] = typed(name).split(/\s*,\s*/).filter(Boolean);
    if (typed('group'))
        params.group = typed('group');
    return params;
}

/**
 * Opens the form. `name` is the name of the group if the user has chosen one already.
 * @type {(name: string, created: (name: string) => void) => void}
 */
export function proposeGroup(name, created) {
    const form = new Form({ node: ownerNames()[0], group: name });
    /** @type {answers.Proposal|null} What the node has found, before any answer. */
    let found = null;
    const changed = () => { found = null; };
    /** @type {() => Field[]} */
    const subject = () => [{
        name: 'service',
        label: 'Service',
        required: true,
        help: 'The name of a systemd unit, a container or a guest, such as redis-server. ' +
            'Put spaces between several units.',
        changed,
    }, { name: 'node', label: 'Runs on', kind: 'select', choices: ownerNames(), changed }];

    async function submit() {
        if (!form.validate([...subject(), ...answerFields(form, found)]))
            return;
        const params = paramsOf(form, found);
        try {
            const proposal = await propose(params, !found);
            const isCurrent = JSON.stringify(params) === JSON.stringify(paramsOf(form, found));

            if (dialog.closed.aborted || !isCurrent)
                return;
            if (!found || proposal.questions.length > 0)
                found = proposal;
            else
                handOver(proposal, params, group => {
                    dialog.close();
                    created(group);
                });
        } catch (error) {
            form.fail(problemOf(error).explanation);
        }
    }

    const dialog = openDialog({
        title: () => 'New group for a running service',
        load: async () => true,
        once: true,
        drawn: () => form.focus(),
        hasInput: () => form.hasChanges(),
        body: () => form.view(submit,
            h('p', {}, 'Holdfast looks for the ports and the data of the service, and tries ',
                'health checks on it. That changes nothing.'),
            form.fields(subject()),
            found && [
                findingsView(found),
                found.is_watched && note('notice', 'Holdfast now watches what the service ' +
                    'writes. Use it as its clients do, and store something, before you go on.'),
                form.fields(answerFields(form, found)),
            ],
            form.busy && note('busy', 'Looking at the service…')),
        buttons: () =>
            form.submitButton(found ? 'Propose a group' : 'Look at it', 'main', !mayDefine()),
        leave: 'Cancel',
        bottom: offlineNote,
    });
}
