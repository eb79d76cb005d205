// Requests to holdfast-web. Each of them fails with a Problem, and none lasts for ever.
import { send, state } from './state.js';

const PATIENCE_MS = 40000;
const PEEK_MS = 8000;
const SESSION_ELSEWHERE = 6;
/** A load balancer may lead to a node that cannot check the session, and next time to another. */
const ELSEWHERE_TRIES = 8;
const NOT_READY = 21;
const REVISION_MISMATCH = 1306;
const DAEMON_GONE = 1722;
const INVALID_STATE = 5023;

export class Problem extends Error {
    /**
     * @param {{status?: number, code?: number, title?: string, detail?: string, reason?: string,
     *     subject?: string, cause?: string, key?: string, line?: number,
     *     result?: answers.Routine}} details
     */
    constructor(details) {
        super(details.detail ?? details.title ?? 'The request has failed.');
        /** The HTTP status; 0: no answer came. */
        this.status = details.status ?? 0;
        this.reason = details.reason ?? '';
        this.subject = details.subject ?? '';
        /** For a definition: the place at fault, and the message without that place. */
        this.key = details.key ?? '';
        this.line = details.line ?? 0;
        this.explanation = details.cause ?? this.message;
        /** What a routine has done before it failed. */
        this.result = details.result;
        this.daemonGone = details.code === DAEMON_GONE;
        this.elsewhere = details.code === SESSION_ELSEWHERE;
        this.isOutdated = details.code === REVISION_MISMATCH;
        this.isInvalidState = details.code === INVALID_STATE;
        this.notReady = details.code === NOT_READY;
        /** When the history begins, if an earlier moment was asked for; else 0. */
        this.keptFromMs =
            details.reason === 'before-history' ? Date.parse(details.subject ?? '') : 0;
    }
}

/**
 * Returns what was thrown as a Problem; anything else is a fault of the page, and is thrown on.
 * @type {(error: unknown) => Problem}
 */
export function problemOf(error) {
    if (error instanceof Problem)
        return error;
    throw error;
}

/** @type {(error: unknown) => never} */
function unanswered(error) {
    throw error instanceof Problem ? error :
        new Problem({ detail: 'holdfast-web does not answer.' });
}

/**
 * A template tag for paths: names may contain slashes and question marks. A browser would take the
 * names "." and ".." for steps between directories, however they are encoded.
 * @type {(parts: TemplateStringsArray, ...values: (string|number)[]) => string}
 */
export const path = (parts, ...values) => String.raw(parts, ...values.map((value, i) =>
    encodeURIComponent(value).replace(/^\.\.?$/, parts[i].endsWith('/') ? '$&;' : '$&')));

/**
 * Sends a request, and returns the response with its body unread. A browser repeats a request by
 * itself when its connection breaks, so each has a key by which the cluster applies it once.
 * A body that is a string is sent as TOML.
 * @type {(method: string, target: string, body: object|string|null, signal: AbortSignal,
 *     more?: Record<string, string>) => Promise<Response>}
 */
export async function open(method, target, body, signal, more = {}) {
    const isToml = typeof body === 'string';
    const headers = {
        'Content-Type': isToml ? 'application/toml' : 'application/json',
        'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-'),
        // A browser logs each status from 400 on as an error, also one that the page expects.
        'Prefer': 'status=200',
        ...more,
    };
    const options = { method, headers, signal, body: isToml ? body : body && JSON.stringify(body) };
    let problem, tries = 0;

    do {
        const response = await fetch(`api/v1${target}`, options).catch(unanswered);
        if (response.ok && !response.headers.get('Content-Type')?.includes('problem+json'))
            return response;
        problem = new Problem(await response.json().catch(unanswered));
    } while (problem.status === 401 && problem.elsewhere && ++tries < ELSEWHERE_TRIES);
    if (problem.status === 401)
        state.elsewhere = problem.elsewhere ? problem.message : '';
    if (problem.status === 401 && target !== '/session')
        send('refused');
    throw problem;
}

/** @type {<T>(ms: number, work: (signal: AbortSignal) => Promise<T>) => Promise<T>} */
function within(ms, work) {
    const patience = new AbortController(),
        timer = setTimeout(() => patience.abort(), ms);

    return work(patience.signal).finally(() => clearTimeout(timer));
}

/** @type {(method: string, target: string, body?: object|null, ms?: number) => Promise<any>} */
export const request = (method, target, body = null, ms = PATIENCE_MS) =>
    within(ms, async signal => {
        const response = await open(method, target, body, signal);
        return response.status === 204 ? null : response.json().catch(unanswered);
    });

/**
 * A request with further headers. Returns the body as text, and the headers of the response.
 * @type {(method: string, target: string, body?: object|string|null,
 *     headers?: Record<string, string>, ms?: number) => Promise<{text: string, headers: Headers}>}
 */
export const exchange = (method, target, body = null, headers = {}, ms = PATIENCE_MS) =>
    within(ms, async signal => {
        const response = await open(method, target, body, signal, headers);
        return { text: await response.text().catch(unanswered), headers: response.headers };
    });

/**
 * Reads from the node's own copy, which answers at once and also without a majority.
 * @type {(target: string, ms?: number) => Promise<any>}
 */
export const read = (target, ms) =>
    request('GET', `${target}${target.includes('?') ? '&' : '?'}stale=true`, null, ms);

/**
 * Asks as a stranger would, without the session's cookie; null if there is no such answer.
 * @type {(url: string) => Promise<any>}
 */
export const peek = url => within(PEEK_MS, signal =>
    fetch(url, { headers: { Prefer: 'status=200' }, credentials: 'omit', signal })
        .then(response => response.json()).catch(() => null));

/** @type {(ms: number) => Promise<void>} */
export const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));

/**
 * Returns a function that starts `work`. Calls that come while it runs lead to one more run, after
 * a rest of `restTimes` as long as the run took: a costly question then leaves the node its time.
 * @type {(work: () => Promise<void>, restTimes?: number) => () => Promise<void>}
 */
export function oneAtATime(work, restTimes = 0) {
    let running = false,
        wanted = false;

    return async () => {
        wanted = true;
        if (running)
            return;
        running = true;
        try {
            while (wanted) {
                const beganMs = performance.now();
                wanted = false;
                await work();
                if (wanted)
                    await sleep(restTimes * (performance.now() - beganMs));
            }
        } finally {
            running = false;
        }
    };
}
