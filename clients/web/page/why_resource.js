// The dialog of a resource: its state and the cause, what was done about a failure, its buttons.
import { path, problemOf, read } from './api.js';
import { lasting, until } from './clock.js';
import { openDialog } from './dialog.js';
import { diskGuardsView } from './disk_guard.js';
import { h } from './dom.js';
import { resourceEditButtons } from './edit_buttons.js';
import { guestButtons, heldGuestView } from './guest.js';
import { lockButton, locksView } from './locks.js';
import { logButton } from './logs.js';
import { because, commandLine, stateRemark, ended, mark, note, prose } from './parts.js';
import { actionButton } from './preview.js';
import { rolesView } from './relations.js';
import { rollingRestartButton } from './routines.js';
import { startCheckView } from './start_check.js';
import { typeName, valueText } from './types.js';
import { askWhyWithTypes, clusterNotes, isOld, stateWord } from './why.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {WhyAnswer & {settings: Pick<Resource, 'properties'>|null}} Answer
 */

/** @type {Record<string, Mark>} */
const MARK_OF_STATE = {
    Online: 'ok',
    Offline: 'off',
    Failed: 'critical',
    OnlinePending: 'busy',
    OfflinePending: 'busy',
};

/** @type {(answer: WhyAnswer, resource?: Resource) => View} */
export const resourceMark = (answer, resource) =>
    mark(isOld(answer) || resource?.may_still_run ? 'unknown' :
        resource?.state === 'Online' && resource.notice?.warning ? 'warning' :
            MARK_OF_STATE[resource?.state ?? '']);

/** @type {(answer: WhyAnswer) => Resource|undefined} */
const resourceOf = answer => answer.group?.resources?.find(({ name }) => name === answer.resource);

/**
 * What a resource has failed with, what was done about that, and what comes next by itself.
 * @type {(resource: Resource, remedy?: View) => View}
 */
export function failureView(resource, remedy = null) {
    const { name, state, text, code, verdict, restart_at_ms, retry_at_ms } = resource;
    const nextMs = restart_at_ms || retry_at_ms;

    return state === 'Failed' &&
        note('critical', h('strong', {}, name), ' has failed', text ? `: ${text}` :
            code && ` with error ${code}`, '. ',
            verdict?.cause_text && `Recovery: ${ended(verdict.cause_text)} `,
            nextMs && `Holdfast tries again in ${until(nextMs)}. `, remedy);
}

/** @type {(resource: Resource) => View} */
export const noticeView = ({ name, notice }) => notice &&
    note(notice.warning ? 'warning' : 'notice', h('strong', {}, name), `: ${ended(notice.text)}`);

/** @type {(resource: Resource) => View} */
export function pendingView({ name, state, pending_properties }) {
    const changed = Object.keys(pending_properties ?? {}).join(', ');

    return state === 'Online' && changed && note('warning', h('strong', {}, name),
        ` still runs with its former settings (${changed}). Restart it to apply the change.`);
}

/** @type {(resource: Resource, set?: Resource['properties']) => View} */
function propertiesView(resource, set) {
    const pending = h('span.quiet', {}, ' from the next start');
    const pairs = Object.entries(set ?? {}).map(([name, value]) => [
        h('dt', {}, name),
        h('dd', {}, h('code', {}, valueText(resource, name, value)),
            name in (resource.pending_properties ?? {}) && pending),
    ]);

    return pairs.length > 0 && [h('h3', {}, 'Configured properties'), h('dl', {}, pairs)];
}

/** @type {(answer: Answer) => View} */
function body(answer) {
    const resource = resourceOf(answer);

    if (!resource)
        return null;
    const { state, owner, since_ms, why, providers, possible, maintenance } = resource;
    const hosts = resource.runs_on?.join(', ') ?? owner;
    const word = stateWord(answer, state);
    return [
        clusterNotes(answer),
        h('p', {}, word, stateRemark(resource), hosts && ` on ${hosts}`,
            !isOld(answer) && lasting(since_ms),
            `, in group ${answer.group?.name}.`,
            resource.unused && ` This alternative is ${resource.unused}.`,
            providers?.length && ` It depends on ${providers.join(', ')}.`,
            possible && ` It may run only on ${possible.join(', ') || 'no node'}.`),
        resource.data_places?.map(({ path, node, source }) =>
            h('p', {}, `It has data in ${path}, on ${node ? `the own disk of ${node}` : source}.`)),
        !isOld(answer) && resource.role_text &&
        h('p', {}, resource.role ? 'Role: ' : 'Promotion: ', prose(ended(resource.role_text))),
        rolesView(answer, resource.roles),
        !isOld(answer) && maintenance &&
        note('warning', 'It is in maintenance: Holdfast does not act if it fails.'),
        !isOld(answer) && [noticeView(resource), pendingView(resource)],
        startCheckView(answer.group, resource.name),
        !isOld(answer) && locksView(resource),
        state === 'Failed' && !isOld(answer) ? failureView(resource) :
            why?.cause !== 'reported' && because(`It ${isOld(answer) ? word : `is ${word}`}`, why),
        !isOld(answer) && diskGuardsView([resource.disk_guard]),
        heldGuestView(resource),
        propertiesView(resource, answer.settings?.properties),
    ];
}

/** @type {(resource?: Resource) => View} */
function buttons(resource) {
    if (!resource)
        return null;
    const { name, state, maintenance } = resource, params = { name };
    return [
        state === 'Online' && resource.job && !resource.runs_on &&
        actionButton('Run now', { method: 'resource.run', params }),
        !state?.endsWith('Pending') && rollingRestartButton(resource),
        state === 'Online' ? actionButton('Restart', { method: 'resource.restart', params }) :
            actionButton('Start', { method: 'resource.online', params }),
        state !== 'Offline' && actionButton('Stop', { method: 'resource.offline', params }),
        actionButton(maintenance ? 'End maintenance' :
            'Maintenance', { method: 'resource.maintenance', params: { name, on: !maintenance } }),
        !state?.endsWith('Pending') && lockButton(resource),
        !resource.runs_on && logButton(name),
    ];
}

/** @type {(name: string) => Promise<Answer>} */
async function load(name) {
    const answer = await askWhyWithTypes('resource', name);
    const settings = await read(path`/resources/${resourceOf(answer)?.original ?? name}/settings`)
        .catch(error => problemOf(error) && null);

    return { ...answer, settings };
}

/** @type {(name: string) => void} */
export function showResource(name) {
    openDialog({
        subject: `resource:${name}`,
        title: answer => [
            answer && resourceMark(answer, resourceOf(answer)),
            name,
            answer && h('span.quiet', {}, ' ', typeName(resourceOf(answer))),
        ],
        load: () => load(name),
        body,
        buttons: answer => answer && [
            buttons(resourceOf(answer)),
            guestButtons(resourceOf(answer)),
            resourceEditButtons(answer),
        ],
        bottom: () => commandLine('resource show', name),
    });
}
