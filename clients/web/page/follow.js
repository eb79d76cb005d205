// Keeps `state` equal to the cluster: fetches the overview when it has changed, and the risk after
// that, so that rehearsals never hold up the news.
import { oneAtATime, path, peek, problemOf, read } from './api.js';
import { followChanges } from './changes.js';
import { presentMs, setClock } from './clock.js';
import { learnPeers } from './peers.js';
import { isLive, on, redraw, send, state } from './state.js';

/** @typedef {import('./api.js').Problem} Problem */

/** A machine that loses its power breaks no stream: only a question without an answer shows it. */
const ASK_EVERY_MS = 5000;
const PATIENCE_MS = 8000;
/** An awake page has had an answer or a failure within this time. */
const ASLEEP_MS = 20000;

let answeredMs = Date.now();

const fetchRisk = oneAtATime(async () => {
    if (!isLive() || document.hidden)
        return;
    const nodesUp = state.overview?.counts?.nodes_up;
    const risk = await read('/risk').catch(error => ({ text: problemOf(error).message }));

    if (nodesUp === state.overview?.counts?.nodes_up)
        state.risk = risk;
    redraw();
}, 3);

/** @type {(overview: Overview) => void} */
function take(overview) {
    if (overview.counts?.nodes_up !== state.overview?.counts?.nodes_up)
        state.risk = null;
    if (state.atMs === null && overview.now_ms && overview.quorum)
        setClock(overview.now_ms);
    Object.assign(state, { overview, link: 'live', trouble: '', heardMs: presentMs() });
    if (state.atMs === null)
        learnPeers(overview);
}

/**
 * A node that has reached no majority since its start cannot tell who may read, and refuses all.
 * @type {(problem: Problem) => Promise<typeof state.link>}
 */
async function diagnose(problem) {
    if (problem.status === 0)
        return 'no-server';
    if (problem.daemonGone)
        return 'no-daemon';
    return problem.notReady && (await peek('health'))?.quorum === false ? 'no-majority' : 'live';
}

/** @type {(problem: Problem, link: typeof state.link) => void} */
function miss(problem, link) {
    state.risk = null;
    if (state.atMs !== null)
        state.overview = null; // Another moment's cluster must not pass for this one's.
    state.link = link;
    state.keptFromMs = problem.keptFromMs || state.keptFromMs;
    state.trouble = state.link === 'live' && problem.status !== 401 ? problem.message : '';
}

/**
 * Reads the present. The node leaves out the groups of the cards that the page has already.
 * @type {() => Promise<Overview>}
 */
async function readPresent() {
    const had = new Map(state.overview?.nodes?.filter(node => node.digest && node.groups)
        .map(node => [node.digest, node.groups]));
    /** @type {Overview} */
    const overview = await read(path`/overview?known=${[...had.keys()].join('.')}`, PATIENCE_MS);

    for (const node of overview.nodes ?? [])
        node.groups ??= had.get(node.digest);
    return overview;
}

const fetchOverview = oneAtATime(async () => {
    const { atMs } = state;

    if (state.login !== null)
        return;
    const asked = atMs === null ? readPresent() : read(path`/overview?at=${atMs}`);
    const answer = await asked.then(overview => () => take(overview),
        error => diagnose(problemOf(error)).then(link => () => miss(error, link)));
    if (atMs !== state.atMs || state.login !== null)
        return;
    answeredMs = Date.now();
    answer();
    redraw();
    send('changed');
});

/** The past does not change, so only the present is fetched again. */
function refresh() {
    if (state.atMs === null)
        fetchOverview();
}

/**
 * A question that a hanging daemon has taken holds up the next: the stream's word counts at once.
 * @type {(daemonGone?: boolean) => void}
 */
function hear(daemonGone) {
    if (daemonGone && isLive()) {
        Object.assign(state, { link: 'no-daemon', risk: null });
        redraw();
        send('changed');
    }
    refresh();
}

/** Starts or ends the stream, as the session and the tab's visibility ask. */
export const follow = () => void followChanges(hear);

/** After the computer or the tab has slept, the last answer is old although nothing has failed. */
function noticeSleep() {
    if (document.hidden || !state.overview || !isLive() || Date.now() - answeredMs < ASLEEP_MS)
        return;
    Object.assign(state, { trouble: 'This page was asleep, and is asking again.', risk: null });
    redraw();
    send('changed');
    refresh();
}

export function startFollowing() {
    setInterval(noticeSleep, 1000);
    on('ask', fetchOverview);
    on('changed', fetchRisk);
    document.addEventListener('visibilitychange', follow);
    // A hidden tab goes on asking, too: its title tells the verdict.
    setInterval(refresh, ASK_EVERY_MS);
}
