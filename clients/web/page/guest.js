// A guest that the cluster holds: its definition with all versions, and the ways in and out.
import { path, problemOf, read, request } from './api.js';
import { ago, timeOfDay } from './clock.js';
import { closeDialogs, openDialog } from './dialog.js';
import { diffView } from './diff.js';
import { h } from './dom.js';
import { Form } from './form.js';
import { report } from './outcome.js';
import { button, commandLine, ended, note, table } from './parts.js';
import { mayDefine, offlineNote } from './plan.js';
import { showPreview } from './preview.js';
import { ownerNames } from './settings.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {import('./form.js').Field} Field
 */

/** The nodes may need several answers of libvirt, each of which may take a minute. */
const LIBVIRT_MS = 200000;
const NO_STATE_PATH =
    'It has no StatePath, so it cannot be saved, and its snapshots stay on one node';

/** @type {Field} */
const XML = {
    name: 'xml',
    label: 'Definition',
    kind: 'lines',
    rows: 20,
    required: true,
    help: 'Each possible owner checks the XML before it is stored. It takes effect at the next ' +
        'boot. A masked password keeps its value.',
};

/** @type {Field} */
const FORCE = {
    name: 'force',
    label: 'Accept it even if some nodes reject it',
    kind: 'check',
    help: 'The guest cannot run on those nodes.',
};

/** @type {(resource: Resource) => View} */
export const heldGuestView = ({ definition_version: version }) =>
    version && h('p', {}, `The cluster holds its definition, at version ${version}.`);

/** @type {(name: string, from: number, to?: number) => Promise<string>} */
const readDiff = async (name, from, to) =>
    (await read(path`/guests/${name}/diff?from=${from}` + (to ? `&to=${to}` : ''))).diff;

/** @type {(title: string, text: string, warnings?: string[]) => void} */
function reportDone(title, text, warnings = []) {
    report(title, warnings.length > 0 ? 'warning' : 'ok', [text, ...warnings].map(ended).join(' '));
}

/**
 * An edit replaces no version that its author has not seen: after a conflict, the form shows the
 * other change, and only then moves its base to the newest version.
 * @type {(name: string) => void}
 */
function editDefinition(name) {
    const form = new Form();
    let base = 0,
        theirs = '';

    async function load() {
        const { xml, version } = await request('GET', path`/guests/${name}`);

        form.initial.xml = form.values.xml = xml;
        base = version;
        return true;
    }

    async function showConflict() {
        const { version } = await request('GET', path`/guests/${name}`);

        theirs += await readDiff(name, base, version);
        base = version;
        form.fail(`Somebody has stored version ${version} meanwhile. Add that change to your ` +
            'text, or choose Save again to replace it.', 'xml');
    }

    async function store() {
        const body = { xml: form.values.xml, base, force: !!form.values.force };
        const { version, warnings } = await request('PUT', path`/guests/${name}`, body, LIBVIRT_MS);

        dialog.close();
        reportDone(`Edit ${name}`, version === base ? 'Nothing has changed' :
            `Version ${version} is stored, and takes effect at the next boot`, warnings);
    }

    const save = () => form.validate([XML]) && store()
        .catch(error => problemOf(error).isOutdated ? showConflict() : Promise.reject(error))
        .catch(error => form.fail(problemOf(error).message, 'xml'));
    const dialog = openDialog({
        title: () => `Edit the definition of ${name}`,
        load,
        once: true,
        drawn: () => form.focus(),
        hasInput: () => form.hasChanges(),
        body: () => form.view(save, h('div.fields.wide', {}, form.fields([XML, FORCE])),
            theirs && [h('h3', {}, 'Changed meanwhile'), diffView(theirs)],
            form.busy && note('busy', 'The nodes are checking the definition…')),
        buttons: loaded => form.submitButton('Save', 'main', !loaded || !mayDefine()),
        leave: 'Cancel',
        bottom: () => [offlineNote(), commandLine('guest edit', name)],
    });
    const until = { signal: dialog.closed };
    addEventListener('beforeunload', event => form.hasChanges() && event.preventDefault(), until);
}

/** @type {(name: string, from: number, to: number) => void} */
function showChanges(name, from, to) {
    openDialog({
        title: () => `${name}, from version ${from} to version ${to}`,
        load: async () => ({ diff: await readDiff(name, from, to) }),
        once: true,
        body: ({ diff }) => h('div.wide', {}, diff ? diffView(diff) :
            note('notice', 'The versions are equal, except perhaps in their masked passwords.')),
        bottom: () => commandLine('guest diff', name, `${from}`, `${to}`),
    });
}

/** @type {(name: string, guest: answers.GuestDefinition) => View} */
function versionsView(name, { versions = [], newest = 0 }) {
    const numbers = versions.map(({ version = 0 }) => version);
    /** @type {(label: string, from: number, to: number) => View} */
    const compare = (label, from, to) => numbers.includes(from) && from < to &&
        h('div', {}, button(label, () => showChanges(name, from, to), 'link'));
    /** @type {(entry: answers.GuestVersion) => View[]} */
    const row = ({ version = 0, time_ms: timeMs = 0, by }) => [
        button(`Version ${version}`, () => showDefinition(name, version), 'link'),
        `${timeOfDay(timeMs)}, ${ago(timeMs)}`,
        by,
        [
            compare(`Changes in ${version}`, version - 1, version),
            compare(`Changes since ${version}`, version, newest),
        ],
    ];

    return table(['Version', 'Stored', 'By', 'Differences'], [...versions].reverse().map(row));
}

/**
 * `version` left out: the newest one, with the list of all.
 * @param {string} name
 * @param {number} [version]
 */
function showDefinition(name, version) {
    const target = path`/guests/${name}` + (version ? `?version=${version}` : '');

    openDialog({
        title: guest => [
            `The definition of ${name}`, guest && h('span.quiet', {}, ` version ${guest.version}`),
        ],
        load: () => /** @type {Promise<answers.GuestDefinition>} */(read(target)),
        body: guest => [
            h('pre.log', { 'tabindex': 0, 'role': 'group', 'aria-label': 'XML' }, guest.xml),
            !version && versionsView(name, guest),
        ],
        buttons: () => !version && mayDefine() &&
            button('Edit the definition…', () => editDefinition(name), '', { key: 'edit' }),
        bottom: () => commandLine('guest show', name,
            ...version ? ['--version', `${version}`] : []),
    });
}

/**
 * Asks before a call that has no dry run. A refusal stays in the dialog.
 * @type {(question: {says: string, text: string, fields: Field[], verb: string, name: string,
 *     look: string, done: (answer: any) => void}) => void}
 */
function confirmCall({ says, text, fields, verb, name, look, done }) {
    const form = new Form();
    const given = () => Object.fromEntries(Object.entries(form.values).filter(([, v]) => v));
    const send = () => request('POST', path`/guests/${name}/${verb}`, given(), LIBVIRT_MS).then(
        answer => {
            closeDialogs();
            done(answer);
        }, error => form.fail(problemOf(error).message));

    openDialog({
        title: () => `${says}?`,
        load: async () => true,
        once: true,
        body: () => form.view(send, h('p', {}, text), form.fields(fields),
            form.busy && note('busy', 'Waiting for libvirt…')),
        buttons: () => form.submitButton(says, look, !mayDefine()),
        leave: 'Cancel',
        bottom: () => [offlineNote(), commandLine(`guest ${verb}`, name)],
    });
}

/** @type {(resource: Resource) => void} */
function adopt({ name, group = '', state: word, properties }) {
    const says = `Hand ${name} over`;
    const lacksStatePath = properties?.StatePath ? [] : [NO_STATE_PATH];
    /** @type {Field} */
    const node = {
        name: 'node',
        label: 'Take the definition from',
        kind: 'select',
        choices: [
            ['', 'Any node, if all agree'], ...ownerNames()
        ],
        help: 'The definition of a running guest is always taken from the node where it runs.',
    };

    confirmCall({
        says,
        text: 'The cluster will hold the one definition of this guest, and check each change on ' +
            'all possible owners. A running guest is not restarted.',
        fields: [node, FORCE],
        verb: 'adopt',
        name,
        look: 'main',
        done(answer) {
            reportDone(says, `The cluster holds the definition, taken from ${answer.node}`,
                [...answer.warnings, ...lacksStatePath]);
            if (answer.running && word !== 'Online')
                showPreview({ method: 'group.online', params: { name: group, node: answer.node } });
        },
    });
}

/** @type {(resource: Resource) => void} */
function release({ name }) {
    const says = `Release ${name}`;

    confirmCall({
        says,
        text: 'The guest goes back to libvirt on its owner, and keeps running if it runs. It no ' +
            'longer fails over. Its resource is deleted, with all versions of the definition.',
        fields: [],
        verb: 'release',
        name,
        look: 'danger',
        done: ({ node, running }) => reportDone(says,
            `libvirt on ${node} has the guest, which ${running ? 'keeps running' : 'is shut off'}`),
    });
}

/** @type {(resource?: Resource) => View} */
export function guestButtons(resource) {
    /** @type {(label: string, open: () => void) => View} */
    const offer = (label, open) => button(label, open, '', { key: label });

    if (resource?.type !== 'Virtual Machine' || !mayDefine())
        return null;
    if (!resource.definition_version)
        return offer('Hand over…', () => adopt(resource));
    return [
        offer('Show definition', () => showDefinition(resource.name)),
        offer('Release…', () => release(resource)),
    ];
}
