// The page Readiness: what each standby has checked, when, and what it could not check.
import { path } from './api.js';
import { duration } from './clock.js';
import { h } from './dom.js';
import { listView, openPage, readLatest } from './manage.js';
import { button, commandLine, counted, mark, note, prose, sentence, stateText } from './parts.js';
import { isLive } from './state.js';

/** @typedef {import('./dom.js').View} View */

const ABOUT = 'Each node keeps checking what a failover will need. The promises of the overview ' +
    'rest on these checks, and on nothing else.';

/** @type {Record<string, [Mark, string]>} */
const OUTCOMES = {
    'passed': ['ok', 'passed'],
    'differs': ['notice', 'differs'],
    'fault': ['warning', 'fault'],
    'not-possible': ['unknown', 'not possible'],
    'not-needed': ['off', 'not needed'],
    'pending': ['busy', 'pending'],
};

/** @type {(check: answers.ReadinessCheck) => View} */
function checkView({ topic, outcome = '', age_ms: ageMs, text }) {
    const [sign, word] = OUTCOMES[outcome] ?? ['unknown', outcome];

    return h('p', {}, mark(isLive() ? sign : 'unknown'), `${topic}: ${word}`,
        h('span.quiet', {}, typeof ageMs === 'number' && ` ${duration(ageMs)} ago`,
            text && [' · ', prose(text)]));
}

/** @type {(node: {text?: string, checks?: answers.ReadinessCheck[]}) => View} */
const checksView = ({ text, checks = [] }) => [
    text && h('p', {}, mark('unknown'), sentence(text)),
    checks.map(checkView),
];

/** @type {(resource: answers.ResourceReadiness) => View} */
const remarksView = ({ name, text, may_differ: differ, may_be_missing: missing, ...rest }) => [
    rest.stays_behind?.map(finding => note('warning', `${name}: ${finding}.`)),
    text && h('p.quiet', {}, prose(`${name}: ${text}.`)),
    differ?.length && h('p.quiet', {}, `${name}: may differ: ${differ.join(', ')}`),
    missing?.length && h('p.quiet', {}, `${name}: may be missing: ${missing.join(', ')}`),
];

/** @type {(group: answers.GroupReadiness) => View} */
const groupView = ({ name, state, owner, resources = [], omitted }) => [
    h('h3', {}, `${name}: ${stateText(state)}`, owner && ` on ${owner}`),
    listView(['Resource', 'Node', 'Checks'], resources.flatMap(({ name, standbys = [] }) =>
        standbys.filter(one => one.text || one.checks?.length).map(one => ({
            name: `${name} on ${one.node}`, cells: [name, one.node, checksView(one)],
        }))), ''),
    resources.map(remarksView),
    omitted && h('p.quiet', {}, `Not shown: ${counted(omitted, 'more resource')}.`),
];

/** @type {(all: answers.Readiness) => View} */
const readinessView = ({ nodes = [], groups = [], omitted, limits }) => [
    listView(['Node', 'Checks'],
        nodes.map(node => ({ name: node.name ?? '', cells: [node.name, checksView(node)] })), ''),
    groups.map(groupView),
    omitted && h('p.quiet', {}, `Not shown: ${counted(omitted, 'more group')}. ` +
        'The details of each group lead to its checks.'),
    note('notice', prose(limits)),
];

/** @type {(group: string) => void} */
function open(group) {
    const target = group ? path`/groups/${group}/readiness` : '/readiness';

    openPage('readiness', group ? `Readiness of ${group}` : 'Readiness', ABOUT, {
        load: () => readLatest(target),
        body: readinessView,
        bottom: () => commandLine('cluster readiness', group),
    });
}

export const showReadiness = () => open('');

/** @type {(group: string) => View} */
export const readinessButton = group => button('What was checked', () => open(group), 'link');
