// A drill moves a group, or those of a node, away and back. The page follows the server's report
// besides its request, since the drill may move the floating IP by which the page is reached.
import { path, problemOf, request, sleep } from './api.js';
import { duration, presentMs } from './clock.js';
import { report } from './outcome.js';
import { ended, sentence } from './parts.js';
import { offer, ROUTINE_MS, WAIT_FOR_LOCKS, warningText } from './routines.js';
import { hasRole, redraw } from './state.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {import('./outcome.js').Outcome} Outcome
 */

const ASK_EVERY_MS = 500;
/** The page gives up when the request has failed, and no report has come for so long. */
const SILENCE_MS = 120000;
const CLOCK_ERROR_MS = 1000;
const GROUPS_TOLD = 5;
const NODE_PAUSED = 'cluster-node-paused';

/** @type {(ms: unknown) => string} */
const downtime = ms => typeof ms !== 'number' ? 'unknown' : ms > 0 ? duration(ms) : 'none';

/** @type {(group: Record<string, unknown>) => string} */
const groupText = ({ name, text, downtime_away_ms: away, downtime_back_ms: back }) => text ?
    ended(`${name}: ${text}`) :
    `Downtime of ${name}: ${downtime(away)} away, ${downtime(back)} back.`;

/** @type {(result: answers.Routine) => Partial<Outcome>} */
function resultOutcome({ outcome, text, warnings, groups = [] }) {
    const failed = outcome === 'failed' ? groups.filter(group => !group.ok) : [];
    const told = outcome === 'done' ? groups : failed;
    const more = told.length > GROUPS_TOLD ? [`And ${told.length - GROUPS_TOLD} more.`] : [];

    return {
        mark: outcome === 'done' ? 'ok' : outcome === 'failed' ? 'critical' : 'warning',
        text: [
            outcome === 'done' ? `Done: ${ended(text)}` : sentence(text),
            ...told.slice(0, GROUPS_TOLD).map(groupText), ...more,
        ].join(' '),
        warning: warningText(warnings),
    };
}

/** @type {(routine: {says: string, target: string}, body: object) => Promise<void>} */
async function runDrill({ says, target }, body) {
    const outcome = report(says, 'busy', 'In progress… This goes on if you leave the page.');
    const askedMs = presentMs() - CLOCK_ERROR_MS;
    /** @type {{end?: Partial<Outcome>, lost?: Partial<Outcome>}} */
    const answer = {};
    let heardMs = Date.now();

    request('POST', target, { ...body, unattended: true }, ROUTINE_MS).then(
        result => answer.end = resultOutcome(result),
        error => {
            const { status, reason, message, result } = problemOf(error);
            // A browser repeats a broken request, and another node then finds the node paused.
            const isRefusal = status >= 400 && status < 500 && reason !== NODE_PAUSED;
            if (result)
                answer.end = resultOutcome(result);
            else if (isRefusal)
                answer.end = { mark: 'critical', text: sentence(message) };
            else
                answer.lost = { mark: 'warning', text: `The outcome is not known: ${message}` };
        });
    while (!answer.end && !(answer.lost && Date.now() - heardMs > SILENCE_MS)) {
        await sleep(ASK_EVERY_MS);
        /** @type {answers.Routine|null} */
        const now = await request('GET', target).catch(error => problemOf(error) && null);
        // Each node's server keeps its own last drill, which may be an earlier one.
        if (!now?.begun_ms || now.begun_ms < askedMs)
            continue;
        heardMs = Date.now();
        if (now.outcome !== 'running')
            answer.end = resultOutcome(now);
        outcome.text = `In progress: ${now.text}`;
        outcome.cancel = () => request('POST', `${target}/cancel`, {}).catch(error => {
            outcome.warning = `The drill was not cancelled: ${problemOf(error).message}`;
        });
        redraw();
    }
    Object.assign(outcome, answer.end ?? answer.lost, { cancel: undefined });
    redraw();
}

/** @type {(name: string) => View} */
export const drillButton = name => offer('Drill', '', {
    target: path`/nodes/${name}/drill`,
    role: 'operate',
    says: `Drill ${name}`,
    means: 'Its groups move to other nodes, are watched there for ten seconds, and move back. ' +
        'Each is interrupted twice. If you cancel the drill, the node stays paused.',
    command: ['cluster drill', name],
    options: [WAIT_FOR_LOCKS],
    costly: true,
    begin: runDrill,
});

/**
 * A grant for certain groups is not enough for a drill.
 * @type {(name: string) => View}
 */
export const drillGroupButton = name => hasRole('operate') && offer('Drill', '', {
    target: path`/groups/${name}/drill`,
    role: 'operate',
    says: `Drill ${name}`,
    means: 'The group moves to another node, is tested there as by a client, and moves back. ' +
        'It is interrupted twice. If you cancel the drill, the group stays where it is.',
    command: ['group drill', name],
    options: [],
    costly: true,
    begin: runDrill,
});
