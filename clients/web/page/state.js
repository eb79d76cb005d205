// The page's state. Code that changes it calls redraw(); views only read it.

export const state = {
    /** @type {Session|null} Null: nobody is logged in, or the answer has yet to come. */
    session: null,
    /** @type {string|null} While the login form is shown: what it has to tell, or "". */
    login: null,
    /** The server's explanation if the session is valid only on another node; or "". */
    elsewhere: '',
    /** @type {Role} The role of a visitor who has not logged in. */
    anybody: 'none',
    /** @type {'connecting'|'live'|'no-majority'|'no-daemon'|'no-server'} */
    link: 'connecting',
    /** @type {Overview|null} The last answer; see shown.js for what is made of it. */
    overview: null,
    /** When that answer came, by the cluster's clock. */
    heardMs: 0,
    /** Why there is no newer answer, although the daemon runs; or "". */
    trouble: '',
    /** When the node's history begins; 0 until the node has refused an earlier moment. */
    keptFromMs: 0,
    /** @type {Risk|null} */
    risk: null,
    /** @type {number|null} The moment of the past that is shown; null: the present. */
    atMs: null,
    /** The text in the field that finds groups, in lower case. */
    query: '',
};

const ROLES = ['none', 'read', 'operate', 'full'];

/** Tells whether the page shows the present, of a cluster that can decide. */
export const isLive = () => state.link === 'live' && state.atMs === null && !state.trouble &&
    state.overview?.quorum !== false;

/** @type {(role: Role) => boolean} */
export const hasRole = role => ROLES.indexOf(state.session?.role ?? 'none') >= ROLES.indexOf(role);

/**
 * Signals between the parts of the page. "draw": the state has changed; "ask": fetch the overview
 * again; "changed": the cluster has changed; "refused": the session is not valid; "entered": a
 * session has begun.
 * @typedef {'draw'|'ask'|'changed'|'refused'|'entered'} Signal
 */
const signals = new EventTarget();

/** @type {(signal: Signal) => void} */
export const send = signal => void signals.dispatchEvent(new Event(signal));

/** @type {(signal: Signal, listener: () => void, until?: AbortSignal) => void} */
export const on = (signal, listener, until) =>
    signals.addEventListener(signal, listener, { signal: until });

export const redraw = () => send('draw');
