// Keeps `state` equal to the cluster: fetches the overview when it has changed, and the risk after
// that, so that rehearsals never hold up the news.
import { oneAtATime, path, problemOf, read } from './api.js';
import { followChanges } from './changes.js';
import { presentMs, setClock } from './clock.js';
import { hasRole, isLive, on, redraw, send, state } from './state.js';

/** A machine that loses its power breaks no stream: only a question without an answer shows it. */
const ASK_EVERY_MS = 5000;
const PATIENCE_MS = 8000;

const fetchRisk = oneAtATime(async () => {
    if (!isLive() || document.hidden)
        return;
    state.risk = await read('/risk').catch(error => ({ text: problemOf(error).message }));
    redraw();
}, 3);

/** @type {(overview: Overview) => void} */
function take(overview) {
    if (overview.counts?.nodes_up !== state.overview?.counts?.nodes_up)
        state.risk = null;
    if (state.atMs === null && overview.now_ms && overview.quorum)
        setClock(overview.now_ms);
    Object.assign(state, { overview, link: 'live', trouble: '', heardMs: presentMs() });
}

/** @type {(problem: import('./api.js').Problem) => void} */
function miss(problem) {
    state.risk = null;
    if (state.atMs !== null)
        state.overview = null; // Another moment's cluster must not pass for this one's.
    state.link = problem.status === 0 ? 'no-server' : problem.daemonGone ? 'no-daemon' : 'live';
    state.trouble = state.link === 'live' && problem.status !== 401 ? problem.message : '';
}

const fetchOverview = oneAtATime(async () => {
    const { atMs } = state;

    if (state.login !== null)
        return;
    const asked = atMs === null ? read('/overview', PATIENCE_MS) : read(path`/overview?at=${atMs}`);
    const answer = await asked.then(overview => () => take(overview),
        error => () => miss(problemOf(error)));
    if (atMs !== state.atMs || state.login !== null)
        return;
    answer();
    redraw();
    send('changed');
});

/** The past does not change, so only the present is fetched again. */
function refresh() {
    if (state.atMs === null && hasRole('read'))
        fetchOverview();
}

/** Starts or ends the stream, as the session and the tab's visibility ask. */
export const follow = () => void followChanges(refresh);

export function startFollowing() {
    on('ask', fetchOverview);
    on('changed', fetchRisk);
    document.addEventListener('visibilitychange', follow);
    // A hidden tab goes on asking, too: its title tells the verdict.
    setInterval(refresh, ASK_EVERY_MS);
}
