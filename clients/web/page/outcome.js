// Makes a call that was confirmed, follows it to its end, and tells how it went.
import { actionOf, requestOf, warningOf } from './actions.js';
import { path, problemOf, request, sleep } from './api.js';
import { timeOfDay } from './clock.js';
import { h } from './dom.js';
import { button, counted, ended, mark, prose, sentence } from './parts.js';
import { shown, shownGroup } from './shown.js';
import { isLive, redraw } from './state.js';

/**
 * @typedef {{mark: Mark, text: string, group?: string, doneMs?: number, drained?: string}} Progress
 * @typedef {Progress & {id: number, title: string, warning?: string, cancel?: () => void}} Outcome
 */

const ASK_EVERY_MS = 400;
const GOING_ON = [997, 5959];
const HAS_OUTCOME = /^(group\.(online|offline|move)|resource\.(online|offline|restart))$/;

/** @type {Set<Outcome>} */
const outcomes = new Set();
let made = 0;

/** @type {(op: Operation, where: string) => Progress} */
function notDone({ outcome, message, end_text }, where) {
    const text = `${ended(message ?? `Outcome: ${outcome}. ${end_text ?? ''}`)} ${where}`;
    return { mark: outcome === 'failed' ? 'critical' : 'warning', text };
}

/** @type {(id: number) => Promise<Progress>} */
async function operationProgress(id) {
    /** @type {Operation} */
    const op = await request('GET', path`/operations/${id}`);
    const where = `${op.group} is ${op.state}${op.owner ? ` on ${op.owner}` : ''}`;

    if (!op.ended && op.cancelled)
        return { mark: 'busy', text: 'It was cancelled, and is being undone…' };
    if (op.watched)
        return { mark: 'busy', text: 'Started. Checking that it stays online…' };
    if (!op.ended)
        return { mark: 'busy', text: op.queued ? `Queued: ${op.wait_text}` : 'In progress…' };
    if (op.outcome === 'done')
        return { mark: 'ok', text: `Done: ${where}`, group: op.group, doneMs: op.ended_ms };
    return { ...notDone(op, where), group: op.group, doneMs: op.ended_ms };
}

/** @type {(id: number, name: string) => Promise<Progress>} */
async function drainProgress(id, name) {
    /** @type {Operation} */
    const op = await request('GET', path`/operations/${id}`);
    /** @type {ClusterNode} */
    const { groups } = await request('GET', path`/nodes/${name}`);
    const left = `${counted(groups ?? 0, 'group')} left on ${name}`;

    if (!op.ended)
        return { mark: 'busy', text: `In progress: ${left}` };
    if (op.outcome !== 'done')
        return notDone(op, left);
    const text = `Done: ${name} is drained. Resume it when the work is over`;
    return { mark: 'ok', text, drained: name };
}

/** @type {(name: string) => Promise<Progress>} */
async function fencingProgress(name) {
    /** @type {ClusterNode} */
    const { fencing } = await request('GET', path`/nodes/${name}`);

    if (fencing === 'under-way')
        return { mark: 'busy', text: 'In progress…' };
    if (fencing === 'failed')
        return { mark: 'critical', text: `${name} could not be fenced` };
    return { mark: 'ok', text: `Done: ${name} was fenced` };
}

/** @type {(name: string) => Promise<Progress>} */
async function jobProgress(name) {
    /** @type {Resource} */
    const { job } = await request('GET', path`/resources/${name}`);

    if (job?.request === 'waiting' || job?.request === 'running')
        return { mark: 'busy', text: 'The job is running…' };
    if (job?.request === 'succeeded')
        return { mark: 'ok', text: 'Done: the job has succeeded' };
    if (job?.request === 'failed')
        return { mark: 'critical', text: sentence(job.failure ?? 'The job has failed') };
    return { mark: 'warning', text: `The run has no result, because ${name} was stopped first` };
}

/** @type {(on?: boolean) => Promise<Progress>} */
async function maintenanceProgress(on) {
    /** @type {answers.Cluster} */
    const { cluster_maintenance: now } = await request('GET', '/cluster');

    if (!on && now?.probing)
        return { mark: 'busy', text: 'Checking all resources…' };
    if (!on && now)
        return { mark: 'warning', text: 'Recovery was suspended again' };
    return { mark: 'ok', text: 'Done' };
}

/** @type {(call: Call, answer: {code: number, index: number}) => Promise<Progress>} */
async function progress({ method, params }, { code, index }) {
    if (method === 'fence.node')
        return fencingProgress(params.name);
    if (method === 'cluster.maintenance')
        return maintenanceProgress(params.on);
    if (method === 'resource.run')
        return jobProgress(params.name);
    if (params.drain)
        return drainProgress(index, params.name);
    if (HAS_OUTCOME.test(method))
        return operationProgress(index);
    if (GOING_ON.includes(code) && !method.startsWith('node.') && method !== 'group.cancel')
        return operationProgress(index);
    return { mark: 'ok', text: 'Done' };
}

/**
 * A drain is complete when its groups have left. Its story tells how they have fared since.
 * @type {(outcome: Outcome) => Outcome}
 */
function afterDrain(outcome) {
    if (!isLive()) {
        const text = `${outcome.drained} was drained. The current state is unknown`;
        return { ...outcome, mark: 'notice', text };
    }
    const story = shown().stories?.find(
        ({ kind, name }) => kind === 'node-drained' && name === outcome.drained);
    const worst = story?.effects?.[0];

    if (worst?.mark !== 'critical' && worst?.mark !== 'warning')
        return outcome;
    const text = `${outcome.drained} is drained, but check ${worst.group} ${worst.text}`;
    return { ...outcome, mark: worst.mark, text };
}

/**
 * The state in an outcome holds only until the group changes again, or the majority is lost.
 * @type {(outcome: Outcome) => Outcome}
 */
function current(outcome) {
    const { doneMs } = outcome, now = doneMs && shownGroup(outcome.group);

    if (outcome.mark === 'busy' && !isLive())
        return { ...outcome, mark: 'unknown', text: 'The outcome is not known yet' };
    if (outcome.drained)
        return afterDrain(outcome);
    if (!now || (shown().quorum !== false && now.group.mark !== 'unknown' &&
        (now.group.since_ms ?? 0) <= doneMs))
        return outcome;
    const { word, mark: shape } = now.group;
    const news = shown().quorum === false || shape === 'unknown' ?
        'The current state is unknown' : `Since then: ${word} on ${now.where}`;
    if (outcome.mark !== 'ok')
        return { ...outcome, text: `At ${timeOfDay(doneMs)}: ${ended(outcome.text)} ${news}` };
    return {
        ...outcome,
        mark: shape === 'critical' || shape === 'warning' ? shape : 'notice',
        text: `That was done at ${timeOfDay(doneMs)}. ${news}`,
    };
}

/** @type {(id: number) => void} */
function dismiss(id) {
    for (const outcome of outcomes)
        if (outcome.id === id)
            outcomes.delete(outcome);
    redraw();
}

/**
 * Shows an outcome. Good news makes room for the next; bad news stays until it is dismissed.
 * @type {(title: string, shape: Mark, text: string) => Outcome}
 */
export function report(title, shape, text) {
    const outcome = { id: ++made, title, mark: shape, text };

    for (const older of outcomes)
        if (older.mark === 'ok')
            outcomes.delete(older);
    outcomes.add(outcome);
    redraw();
    return outcome;
}

/**
 * Reports an applied definition. It is done when all of its starts and stops are.
 * @type {(title: string, ids: number[], warning: string) => Promise<void>}
 */
export async function followOperations(title, ids, warning) {
    const outcome = Object.assign(report(title, 'busy', 'In progress…'), { warning });
    /** @type {Progress[]} */
    const ends = [];

    while (ends.length < ids.length && outcomes.has(outcome)) {
        /** @type {Progress} */
        const now = await operationProgress(ids[ends.length]).catch(error => ({
            mark: 'warning', text: `The outcome is not known: ${problemOf(error).message}`,
        }));
        if (now.mark !== 'busy') {
            ends.push(now);
            continue;
        }
        outcome.text = now.text;
        redraw();
        await sleep(ASK_EVERY_MS);
    }
    const [bad, ...more] = ends.filter(end => end.mark !== 'ok');
    Object.assign(outcome, bad ?? (ends.length === 1 ? ends[0] : { mark: 'ok', text: 'Done' }));
    if (bad)
        outcome.text = `The settings were saved. ${ended(bad.text)}`;
    if (more.length > 0)
        outcome.text += ` ${counted(more.length, 'other operation')} did not succeed either.`;
    redraw();
}

/** @type {(call: Call) => Promise<void>} */
export async function carryOut(call) {
    const { target, body } = requestOf(call);
    const outcome = report(actionOf(call).says(call.params), 'busy', 'Asking…');
    let answer = null;

    try {
        answer = await request('POST', target, body);
        outcome.warning = warningOf(answer);
        while (outcomes.has(outcome)) {
            Object.assign(outcome, await progress(call, answer));
            if (outcome.mark !== 'busy')
                break;
            redraw();
            await sleep(ASK_EVERY_MS);
        }
    } catch (error) {
        const { status, message } = problemOf(error);
        const refused = !answer && status >= 400 && status < 500;
        outcome.mark = refused ? 'critical' : 'warning';
        outcome.text = `${refused ? 'Refused' : 'The outcome is not known'}: ${message}`;
    }
    redraw();
}

export const forgetOutcomes = () => outcomes.clear();

/** @type {() => import('./dom.js').View} */
export const outcomesView = () => [...outcomes].map(current).map(
    outcome => h('div.card.outcome', { 'key': outcome.id, 'data-mark': outcome.mark },
        mark(outcome.mark),
        h('div', {}, h('strong', {}, outcome.title), h('p', {}, prose(ended(outcome.text))),
            outcome.warning && h('p', {}, 'Note: ', prose(ended(outcome.warning)))),
        outcome.cancel && button('Cancel', outcome.cancel, 'link', { key: 'cancel' }),
        button('Dismiss', () => dismiss(outcome.id), 'link')));
