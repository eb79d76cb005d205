// The actions that holdfast-web carries out in several calls: the stop and the start of the
// cluster, the restart of a group, and a rolling restart. Each dialog shows the dry run first, as
// in preview.js.
import { path, problemOf, request } from './api.js';
import { closeDialogs, openDialog } from './dialog.js';
import { h } from './dom.js';
import { report } from './outcome.js';
import { button, commandLine, ended, note, prose, sentence } from './parts.js';
import { hasRoleFor } from './rights.js';
import { isLive, redraw, state } from './state.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {{key: string, text: string, word: string}} Option
 * @typedef {object} Routine
 * @property {string} target
 * @property {Role} role
 * @property {string} says An order, as on the button that does it.
 * @property {string} means
 * @property {[string, string, ...string[]]} command Its verb, its operand, and fixed options.
 * @property {Option[]} options At most one can be chosen.
 * @property {boolean} [dangerous]
 * @property {string[]} [rest] The words that end the command, after its options.
 * @property {boolean} [costly] The dry run is not repeated when the cluster changes.
 * @property {(routine: Routine, body: object) => void} [begin] Replaces carryOut().
 */

/** The answer comes when the last service has stopped or started, which has no time limit. */
export const ROUTINE_MS = 24 * 3600000;

/** @type {Option} */
const IGNORE_LOCKED = {
    key: 'ignore_locked',
    text: 'Proceed even if a resource is locked, and interrupt its work',
    word: '--ignore-locked',
};

/** @type {Option} */
export const WAIT_FOR_LOCKS = {
    key: 'wait_for_locks',
    text: 'Move each locked group when its lock has ended',
    word: '--wait-for-locks',
};

/** @type {(routine: Routine) => boolean} */
const isOffered = ({ role, command: [verb, name] }) =>
    isLive() && hasRoleFor(role, verb.split(' ')[0], name);

/** @type {(warnings?: string[]) => string} */
export const warningText = (warnings = []) => warnings.map(sentence).join(' ');

/** @type {(routine: {says: string, target: string}, body: object) => Promise<void>} */
export async function carryOut({ says, target }, body) {
    const outcome = report(says, 'busy', 'In progress… This goes on if you leave the page.');

    try {
        /** @type {answers.Routine} */
        const { text, warnings } = await request('POST', target, body, ROUTINE_MS);
        const warning = warningText(warnings);
        Object.assign(outcome, { mark: 'ok', text: `Done: ${text}`, warning });
    } catch (error) {
        const { status, message, result } = problemOf(error);
        const isKnown = status >= 400 && status < 500;
        Object.assign(outcome, {
            mark: isKnown ? 'critical' : 'warning',
            text: isKnown ? sentence(message) : `The outcome is not known: ${message}`,
            warning: warningText(result?.warnings),
        });
    }
    redraw();
}

/** @type {(plan: answers.Routine) => View} */
const planView = ({ lines, warnings }) => [
    warnings.map(text => note('warning', sentence(text))),
    h('h3', {}, 'This would happen'),
    lines.length > 0 ? h('ul', {}, lines.map(line => h('li', {}, prose(ended(line))))) :
        h('p.quiet', {}, 'No group starts or stops.'),
];

/** @type {(routine: Routine) => void} */
function showRoutine(routine) {
    const { says, target, options } = routine;
    /** @type {Option|null} */
    let chosen = null;
    const body = () => chosen ? {
        [chosen.key]: true
    } : {};

    /** @type {(option: Option) => View} */
    function optionView(option) {
        const onchange = () => {
            chosen = chosen === option ? null : option;
            dialog.reload();
        };
        return h('label.choice', {},
            h('input', { type: 'checkbox', checked: chosen === option, onchange }), option.text);
    }

    function confirm() {
        closeDialogs();
        (routine.begin ?? carryOut)(routine, body());
    }

    const dialog = openDialog({
        title: () => `${says}?`,
        load: () => request('POST', `${target}?dry_run=true`, body()),
        once: routine.costly,
        top: () => [h('p', {}, routine.means), options.map(optionView)],
        body: planView,
        buttons: plan => button(says, confirm,
            routine.dangerous || chosen === IGNORE_LOCKED ? 'danger' : 'main', {
            key: 'confirm',
            disabled: !plan || !isOffered(routine),
        }),
        leave: 'Leave it as it is',
        bottom: () => commandLine(...routine.command, ...chosen ? [chosen.word] : [],
            ...routine.rest ?? []),
    });
}

/** @type {(label: string, look: string, routine: Routine) => View} */
export const offer = (label, look, routine) => isOffered(routine) &&
    button(`${label}…`, () => showRoutine(routine), look, { key: label, title: routine.says });

/** @type {() => View} */
export const stopClusterButton = () => offer('Stop the cluster', 'link', {
    target: '/cluster/stop',
    role: 'full',
    says: 'Stop the cluster',
    means: 'All groups stop, dependents first. They stay offline, also after a reboot, until ' +
        'somebody starts the cluster. If you reach this page at a floating IP, that stops, too.',
    command: ['cluster stop', ''],
    options: [
        { key: 'wait_for_locks', text: 'Wait until no lock is left', word: '--wait-for-locks' },
        IGNORE_LOCKED,
    ],
    dangerous: true,
});

/** @type {() => View} */
export const startClusterButton = () => offer('Start the cluster', 'main', {
    target: '/cluster/start',
    role: 'full',
    says: 'Start the cluster',
    means: 'The groups that were stopped with the cluster start on their former nodes. Nodes ' +
        'that are still booting get two minutes to come up.',
    command: ['cluster start', ''],
    options: !state.overview?.nodes?.some(node => node.down && !node.witness) ? [] : [
        { key: 'with_nodes_down', text: 'Start with nodes down', word: '--yes' },
    ],
});

/** @type {() => View} */
export const adoptButton = () => offer('Take the services over', 'main', {
    target: '/cluster/adopt',
    role: 'full',
    says: 'Take the services over',
    means: 'Each service is adopted where it runs, and released ones that run nowhere start. ' +
        'Stop their other manager first.',
    command: ['cluster adopt', ''],
    options: [],
});

/** @type {(name: string) => View} */
export const restartGroupButton = name => offer('Restart', '', {
    target: path`/groups/${name}/restart`,
    role: 'operate',
    says: `Restart ${name}`,
    means: 'Its running resources stop, and start again in place with their current settings.',
    command: ['group restart', name],
    options: [IGNORE_LOCKED],
});

/**
 * Nothing unless `resource` belongs to a set, and several of its copies run.
 * @type {(resource: Resource, label?: string) => View}
 */
export const rollingRestartButton = ({ name, runs_on: nodes = [] }, label = 'Rolling restart') =>
    nodes.length > 1 && offer(label, '', {
        target: path`/resources/${name}/rolling-restart`,
        role: 'operate',
        says: `Restart ${name} one copy at a time`,
        means: 'Each copy restarts with its dependents, and must pass its checks before the next ' +
            'one stops. The first failure ends the restart, and leaves the other copies running.',
        command: ['resource restart', name, '--rolling'],
        options: [IGNORE_LOCKED],
    });
