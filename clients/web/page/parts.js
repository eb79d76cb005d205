// Small views and phrases that several parts of the page use.
import { ago, timeOfDay } from './clock.js';
import { h } from './dom.js';

/** @typedef {import('./dom.js').View} View */

/** Each mark has a shape and a word, so that no meaning rests on colour. Worst first. */
export const MARKS = {
    critical: { shape: '✖\ufe0e', word: 'broken' },
    warning: { shape: '▲', word: 'needs attention' },
    busy: { shape: '↻', word: 'changing' },
    unknown: { shape: '?', word: 'not known' },
    notice: { shape: 'i', word: 'good to know' },
    ok: { shape: '✓', word: 'well' },
    off: { shape: '–', word: 'offline' },
};

/** @type {(name?: Mark) => Mark} */
export const knownMark = name => name && name in MARKS ? name : 'unknown';

/** @type {(severity?: string) => Mark} */
export const severityMark = severity =>
    severity === 'critical' || severity === 'warning' ? severity : 'notice';

/** @type {(name?: Mark) => View} */
export function mark(name) {
    const known = knownMark(name),
        { shape, word } = MARKS[known];
    return h('span.mark', { 'data-mark': known, 'role': 'img', 'aria-label': word }, shape);
}

/**
 * A node that is down has the same mark as its item and the verdict. A group that does not run
 * because of it has a worse mark of its own.
 * @type {(node?: NodeBrief) => View}
 */
export const nodeMark = node => mark(node?.word === 'Down' ? 'warning' : node?.mark);

/**
 * `look` is "", "main", "danger", or "link".
 * @type {(label: View, onclick: () => void, look?: string, props?: object) => View}
 */
export const button = (label, onclick, look = '', props = {}) =>
    h('button', { type: 'button', class: look || null, onclick, ...props }, label);

/**
 * Writes 8000 as "8,000". Intl would delay the first paint, since it loads its tables first.
 * @type {(count: number) => string}
 */
export const figure = count => String(count).replace(/\B(?=(\d{3})+$)/g, ',');

/** @type {(count: number, noun: string) => string} */
export const counted = (count, noun) => `${figure(count)} ${noun}${count === 1 ? '' : 's'}`;

/** @type {Record<string, string>} */
const STATE_WORDS = {
    PartialOnline: 'Partly online',
    OnlinePending: 'Starting',
    OfflinePending: 'Stopping',
};

/** @type {(state?: string) => string} */
export const stateText = (state = '') => STATE_WORDS[state] ?? state;

/**
 * What the state Offline does not tell: a lost node may still run the thing, or it is saved.
 * @type {(thing: {may_still_run?: boolean, saved?: boolean}) => string}
 */
export const stateRemark = thing =>
    thing.may_still_run ? ' (unconfirmed)' : thing.saved ? ' (saved)' : '';

/** @type {(text?: string) => string} */
export const ended = text => text ? text.replace(/([^.!?…])$/, '$1.') : '';

/**
 * Makes a sentence of a phrase. Only a word that cannot be a name gets a capital letter.
 * @type {(text?: string) => string}
 */
export const sentence = text => ended(text).replace(
    /^(a|an|the|it|its|no|if|this|there|that|one|all|nothing) /,
    word => word[0].toUpperCase() + word.slice(1));

/** How the commands, options, roles and configuration keys in the daemon's texts begin. */
const OPENINGS = 'holdfast|systemctl|journalctl|timedatectl|sysctl |modprobe |drbdadm |virsh |' +
    'mount -|rm -f |fence |--\\w|\\[\\w+\\]|peers|join|operate';
/** A command between backquotes. Its quoted words may contain backquotes of their own. */
const COMMAND = new RegExp(`\`((?:${OPENINGS})(?:\\\\.|'[^']*'|[^\`'\\\\])*)\``);

/** The name of a page of the manual, perhaps with an anchor. */
const MANUAL_PAGE = /(^|[^\w/.-])(docs\/[\w/-]+\.md(?:#[\w-]+)?)/;

/**
 * Links to a page of the manual, whose address is as packaging/site/layout.py chooses it. The page
 * opens beside the console, which may have a half-filled form.
 * @type {(label: string, page?: string) => View}
 */
export function manualLink(label, page = 'docs/README.md') {
    const href = page.replace(/^docs/, 'manual').replace('/README.md', '/index.md')
        .replace('.md', '.html');

    return h('a', { href, target: '_blank' }, label);
}

/** @type {(text: string) => View[]} */
function withManualLinks(text) {
    const parts = text.split(MANUAL_PAGE);

    return parts.map((part, i) => i % 3 === 2 ? manualLink(part, part) : part);
}

/**
 * Shows a text of the daemon with its commands marked, and with links to the pages of the manual
 * that it names. Other backquotes stay, since they may be part of a name or of a service's output.
 * @type {(text?: string) => View}
 */
export const prose = text =>
    text?.split(COMMAND).flatMap((part, i) => i % 2 ? h('code', {}, part) : withManualLinks(part));

/** @type {(name: Mark, ...content: View[]) => View} */
export const note = (name, ...content) => h('p.note', { 'data-mark': name }, mark(name),
    h('span', {}, content.map(part => typeof part === 'string' ? prose(part) : part)));

/**
 * The first cell of each row is its heading.
 * @type {(titles: string[], rows: View[][]) => View}
 */
export function table(titles, rows) {
    /** @type {(cells: View[]) => View} */
    const row = ([first, ...others]) =>
        h('tr', {}, h('th', { scope: 'row' }, first), others.map(cell => h('td', {}, cell)));
    const head = h('tr', {}, titles.map(title => h('th', { scope: 'col' }, title)));

    return rows.length > 0 && h('table', {}, h('thead', {}, head), h('tbody', {}, rows.map(row)));
}

/**
 * Returns the first `most` of a long list as a table, and says how many are left out.
 * @type {<T>(titles: string[], items: T[], row: (item: T) => View[], most?: number) => View}
 */
export const cutTable = (titles, items, row, most = 100) => [
    table(titles, items.slice(0, most).map(row)),
    items.length > most && h('p.quiet', {}, `And ${items.length - most} more.`),
];

/** The rules of placement that count groups. Other rules' numbers add nothing to the text. */
const COUNTING_RULES = [
    'anti-affinity', 'anti-affinity-rack', 'anti-affinity-site', 'affinity', 'more-loaded',
    'more-active', 'lower-score',
];

/** @type {(candidates?: Candidate[]) => View} */
export function candidateTable(candidates) {
    /** @type {(c: Candidate) => View[]} */
    const row = c => [
        c.node,
        [
            c.rule === 'chosen' ? h('strong', {}, c.text) : c.text,
            COUNTING_RULES.includes(c.rule ?? '') &&
            h('span.quiet', {}, ` (${c.value} against ${c.best})`),
        ],
    ];
    return table(['Node', 'At that time'], (candidates ?? []).map(row));
}

/**
 * A heading that names a cause, and when that was.
 * @type {(subject: string, why?: Why, link?: string) => View}
 */
export const because = (subject, why, link = 'because') => why?.cause_text && [
    h('h3', {}, `${subject} ${link} ${why.cause_text}`),
    why.stamp_ms && h('p.quiet', {}, `${timeOfDay(why.stamp_ms)}, ${ago(why.stamp_ms)}`),
];

/** @type {(by: Author) => string} */
export const author = by => `${by.name ?? 'somebody'}${by.address ? ` at ${by.address}` : ''}`;

/** @type {(word: string) => string} */
const quoted = word => /^[\w@%+=:,./-]+$/.test(word) ? word :
    `'${word.replaceAll('\'', '\'\\\'\'')}'`;

/**
 * The command that does the same, ready for a shell.
 * @type {(verb: string, name: string, ...more: string[]) => View}
 */
export function commandLine(verb, name, ...more) {
    const options = more.findIndex(word => word.startsWith('--'));
    const operands = [name || [], more.splice(0, options < 0 ? more.length : options)].flat();
    const words = name.startsWith('-') ? [...more, '--', ...operands] : [...operands, ...more];

    return h('p.command', {}, h('small.quiet', {}, 'The same in a shell: '),
        h('code', {}, ['holdfast', verb, ...words.map(quoted)].join(' ')));
}
