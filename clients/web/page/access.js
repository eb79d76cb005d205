// The pages Users and Tokens: the two halves of the access list.
import { path, Problem, request } from './api.js';
import { duration } from './clock.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { Form } from './form.js';
import { listView, openPage, pageButton, readLatest, rowButton, showChange } from './manage.js';
import { button, mark, note, prose } from './parts.js';
import { namesSetting } from './settings.js';
import { groupNames } from './shown.js';
import { isLive, redraw } from './state.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {import('./form.js').Field} Field
 * @typedef {{name: string, kind: string, access: Role, denied: boolean, by?: string,
 *     groups?: string[], yours: boolean, account?: string,
 *     last_seen?: {ago_ms: number, node: string}}} Entry
 * @typedef {{secured: boolean, own_role: Role, entries: Entry[], unanswered: string[]}} AccessList
 * @typedef {{id: string, name: string, role: string, groups?: string[], state: string,
 *     left_ms: number}} Invitation
 */

/** @type {Record<string, string>} */
const KINDS = {
    uid: 'Unix account',
    gid: 'Unix group',
    key: 'Command-line user',
    subject: 'Certificate subject',
};

/** @type {Record<string, string>} */
const NAME_HELP = {
    uid: 'The name or uid of an account. It must have the same uid on every node.',
    gid: 'The name or gid of a group. It must have the same gid on every node.',
    key: 'You get a single-use invitation, with which this person logs in from another machine.',
    subject: 'The subject of a certificate from your CA, such as CN=ops,O=Example.',
};

/** @type {Record<string, string>} */
const ROLES = {
    read: 'read: look, but change nothing',
    operate: 'operate: also start, stop and move',
    limited: 'operate, but only some groups',
    full: 'full: equals root on every node',
};

/** The fields of a form for a role, and their values as the body of a request. */
class RoleFields {
    /**
     * A limit is a choice of its own, so that an empty list can never stand for all groups.
     * @param {Form} form
     * @param {{access: Role, groups?: string[]}} present
     */
    constructor(form, { access, groups }) {
        this.form = form;
        this.groups = namesSetting('groups', 'Groups',
            [...new Set([...groupNames(), ...groups ?? []])],
            'The others can only be read. An action that would stop one of them is refused.');
        const shown = this.groups.show?.(groups ?? []);
        const values = { access: groups ? 'limited' : access, groups: shown };
        Object.assign(form.initial, values);
        Object.assign(form.values, values);
    }

    /** @type {() => Field[]} */
    fields() {
        return [
            { name: 'access', label: 'Role', kind: 'select', choices: Object.entries(ROLES) },
            ...this.form.values.access === 'limited' ? [{ ...this.groups, required: true }] : [],
        ];
    }

    /** @type {() => {access: Role, groups?: string[]}} */
    body() {
        const { access, groups } = this.form.values;

        if (access !== 'limited')
            return { access };
        return { access: 'operate', groups: this.groups.take?.(groups) ?? groups };
    }
}

/** @type {(role: string, groups?: string[]) => View} */
const roleView = (role, groups) => [
    role, groups && h('div.quiet', {}, `only ${groups.join(', ')}`),
];

/** @type {(entry: Entry) => string} */
const nameOf = ({ name, account }) => account ?? name.replace(/^(token|subject):/, '');

/**
 * Returns the warning for a change that takes full access from the user who makes it; or "".
 * @type {(list: AccessList, entry: Entry, access: Role|'denied') => string}
 */
function lockout({ entries, own_role: own }, { name, yours }, access) {
    const others = entries.filter(e => e.yours && e.name !== name).map(e => e.access);

    if (!yours || (access !== 'denied' && [own, access, ...others].includes('full')))
        return '';
    return 'This locks you out: your own login depends on this entry, and you cannot undo the ' +
        'change. Only another administrator, or root on a node, can give you full access again.';
}

/** @type {(title: string, text: string, secret: string) => void} */
function showSecret(title, text, secret) {
    let copied = '';
    const copy = async () => {
        copied = await navigator.clipboard.writeText(secret)
            .then(() => 'Copied.', () => 'The browser has refused. Select the text, and copy it.');
        redraw();
    };

    openDialog({
        title: () => title,
        load: async () => true,
        once: true,
        body: () => [
            note('warning', 'Copy it now. It is shown only once.'),
            h('p', {}, text),
            h('p.command', {}, h('code', {}, secret)),
            h('p', { role: 'status' }, copied),
        ],
        // A second press of Enter must not close the dialog.
        buttons: () => button('Copy', copy, 'main', { autofocus: true }),
    });
}

/** @type {(list: AccessList, entry: Entry) => void} */
function changeRole(list, entry) {
    const form = new Form(),
        role = new RoleFields(form, entry);

    showChange({
        title: `Change the role of ${nameOf(entry)}`,
        label: 'Save',
        form,
        fields: () => role.fields(),
        danger: () => lockout(list, entry, role.body().access),
        make: async () => form.hasChanges() ?
            request('PUT', path`/access/${entry.name}`, role.body()) : null,
    });
}

/** @type {(list: AccessList, entry: Entry) => void} */
function toggleBlock(list, entry) {
    const { name, denied } = entry, label = `${denied ? 'Unblock' : 'Block'} ${nameOf(entry)}`;

    showChange({
        title: `${label}?`,
        label,
        above: h('p', {}, denied ? 'The roles that were granted apply again.' :
            'A block overrides every role, on all nodes at once, until you unblock the entry.'),
        destructive: !denied,
        danger: () => denied ? '' : lockout(list, entry, 'denied'),
        make: () => request('POST', path`/access/${name}/${denied ? 'undeny' : 'deny'}`, {}),
    });
}

/** @type {(entry: Entry) => string} */
const removalVerb = ({ kind }) => kind === 'token' ? 'Revoke' : 'Remove';

/** @type {(list: AccessList, entry: Entry) => void} */
function remove(list, entry) {
    const { name, kind, denied } = entry, label = `${removalVerb(entry)} ${nameOf(entry)}`;
    const isUnix = kind === 'uid' || kind === 'gid';

    showChange({
        title: `${label}?`,
        label,
        above: h('p', {}, 'The role of this entry is withdrawn on all nodes at once. ',
            isUnix && 'Roles from Unix groups and from other entries stay. ',
            isUnix && denied && h('strong', {}, 'This also lifts the block.'),
            (kind === 'token' || kind === 'key') && `The ${kind} cannot be restored.`),
        destructive: true,
        danger: () => lockout(list, entry, 'none'),
        make: () => request('DELETE', path`/access/${name}`),
    });
}

/** @type {(list: AccessList) => void} */
function addUser({ entries }) {
    const form = new Form({ kind: 'uid' }),
        { values } = form;
    const role = new RoleFields(form, { access: 'read' });
    const entryName = () => (values.kind === 'key' ? '' : `${values.kind}:`) + values.name.trim();
    const check = () => entries.some(e => e.name.toLowerCase() === entryName().toLowerCase() ||
        `${e.kind}:${e.account}` === entryName()) ? 'The list has this entry.' : '';
    let token = '';

    showChange({
        title: 'Add a user',
        label: 'Add',
        form,
        fields: () => [
            { name: 'kind', label: 'Kind', kind: 'select', choices: Object.entries(KINDS) },
            { name: 'name', label: 'Name', required: true, help: NAME_HELP[values.kind], check },
            ...role.fields(),
        ],
        make: async () => {
            const name = entryName();
            if (values.kind === 'key')
                token = (await request('POST', '/invitations', { name, ...role.body() })).token;
            else
                await request('PUT', path`/access/${name}`, role.body());
        },
        after: () => token && showSecret(`The invitation for ${entryName()}`,
            'The user runs this command within three hours:', `holdfast login '${token}'`),
    });
}

/** @type {(bytes: Uint8Array) => string} */
const hex = bytes => [...bytes].map(byte => byte.toString(16).padStart(2, '0')).join('');

/** The browser makes the token, as net/auth/api_token.h describes it, and sends only its digest. */
function createToken() {
    const form = new Form(),
        { values } = form;
    const role = new RoleFields(form, { access: 'read' });
    const token = `hft_${hex(crypto.getRandomValues(new Uint8Array(20)))}`;

    showChange({
        title: 'Create a token',
        label: 'Create',
        form,
        fields: () => [
            { name: 'name', label: 'Name', required: true, help: 'Events show it as the author.' },
            ...role.fields(),
        ],
        make: async () => {
            if (!crypto.subtle)
                throw new Problem({ status: 400, detail: 'Creating a token needs HTTPS.' });
            const hash = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(token));
            const digest = `sha256:${hex(new Uint8Array(hash))}`;
            return request('POST', '/tokens', { ...role.body(), name: values.name.trim(), digest });
        },
        after: () => showSecret(`The token ${values.name}`,
            'Send it in the header "Authorization: Bearer", or log in here with it.', token),
    });
}

/** @type {(list: AccessList, entry: Entry) => string} */
function lastSeen({ unanswered }, { last_seen: seen }) {
    if (!isLive() || (!seen && unanswered.length > 0))
        return 'not known';
    return seen ? `${duration(Math.max(seen.ago_ms, 1000))} ago on ${seen.node}` : 'not recently';
}

/** @type {(list: AccessList, tokens: boolean, empty: string) => View} */
const entriesView = (list, tokens, empty) => listView(['Name', 'Role', 'Granted by', 'Last seen'],
    list.entries.filter(entry => (entry.kind === 'token') === tokens).map(entry => ({
        name: entry.name,
        cells: [
            [
                nameOf(entry), entry.yours && h('span.you', {}, 'you'),
                h('div.quiet', {}, KINDS[entry.kind], entry.account && `, ${entry.name}`),
            ],
            entry.denied ? [mark('warning'), 'blocked'] : roleView(entry.access, entry.groups),
            entry.by,
            lastSeen(list, entry),
        ],
        buttons: [
            !entry.denied && rowButton('Change', nameOf(entry), () => changeRole(list, entry)),
            rowButton(entry.denied ? 'Unblock' : 'Block', nameOf(entry),
                () => toggleBlock(list, entry)),
            rowButton(removalVerb(entry), nameOf(entry), () => remove(list, entry), true),
        ],
    })), empty);

/** @type {(invitation: Invitation) => void} */
const revokeInvitation = ({ id, name }) => showChange({
    title: `Revoke the invitation for ${name}?`,
    label: 'Revoke the invitation',
    destructive: true,
    make: () => request('DELETE', path`/invitations/${id}`),
});

/** @type {(open: Invitation[]) => View} */
const invitationsView = open => open.length > 0 && [
    h('h3', {}, 'Open invitations'),
    listView(['Name', 'Role', 'Expires in'], open.map(one => ({
        name: one.id,
        cells: [
            one.name, roleView(one.role, one.groups),
            isLive() ? duration(one.left_ms) : 'not known',
        ],
        buttons: rowButton('Revoke', one.name, () => revokeInvitation(one), true),
    })), ''),
];

const ABOUT_USERS = 'Root and the members of the Unix groups holdfast-admin, holdfast-operator ' +
    'and holdfast-reader can log in to this page without being listed here.';
const OPEN_CLUSTER = 'The cluster is open: anybody who reaches its port has full access, ' +
    'whatever this list says. To change that, run `holdfast cluster secure`.';

export function showUsers() {
    /** @type {() => Promise<[AccessList, Invitation[]]>} */
    const load = () => Promise.all([readLatest('/access'), readLatest('/invitations')]);

    openPage('users', 'Users', ABOUT_USERS, {
        load,
        body: ([list, invitations]) => [
            !list.secured && note('warning', prose(OPEN_CLUSTER)),
            entriesView(list, false, 'No user is listed.'),
            invitationsView(invitations.filter(({ state }) => state === 'open')),
        ],
        buttons: answer => answer && pageButton('Add a user', () => addUser(answer[0]), 'main'),
    });
}

export function showTokens() {
    openPage('tokens', 'Tokens', 'A token lets a program use the REST API, until you revoke it.', {
        load: () => readLatest('/access'),
        body: list => entriesView(list, true, 'There is no token.'),
        buttons: () => pageButton('Create a token', createToken, 'main'),
    });
}
