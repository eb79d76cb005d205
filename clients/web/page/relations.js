// The parts of a group's dialog about its copies, its dependencies and its conditions.
import { h } from './dom.js';
import { button, cutTable, mark, prose, table } from './parts.js';
import { shownGroup } from './shown.js';
import { isOld, stateWord } from './why.js';
import { showGroup } from './why_group.js';

/** @typedef {import('./dom.js').View} View */

const ALL_NODES = 0xffffffff;

/** @type {Record<string, string>} */
const KIND_WORDS = {
    'any-node': 'on any node',
    'same-node': 'on the same node',
    'start-only': 'only to start first',
};

/** @type {(name: string) => View} */
const link = name => button(name, () => showGroup(name), 'link', { key: name });

/** @type {(name: string) => View} */
const markedLink = name => [mark(shownGroup(name)?.group.mark), link(name)];

/** @type {(answer: WhyAnswer, roles?: Resource['roles']) => View} */
export const rolesView = (answer, roles = []) => !isOld(answer) &&
    table(['Copy', 'Role', 'Score', 'Replication'], roles.map(
        one => [one.name, one.role, one.score, prose(one.replication_text ?? '')]));

/** @type {(answer: WhyAnswer, group: Group) => View} */
export const copiesView = (answer, { set, copies, members, roles }) => [
    set && h('p', {}, 'It is a copy of ', link(set), ', and never moves.'),
    members && h('h3', {}, `Copies: ${copies === ALL_NODES ? 'one on each node' : copies}`),
    members && table(['Copy', 'State', 'Reason'], members.map(
        one => [markedLink(one.name), stateWord(answer, one.state), !isOld(answer) && one.reason])),
    rolesView(answer, roles),
];

/** @type {(answer: WhyAnswer, group: Group) => View} */
export const dependenciesView = (answer, { providers, dependents }) => [
    (providers || dependents) && h('h3', {}, 'Dependencies between groups'),
    cutTable(['It needs', 'How', 'Met'], providers ?? [], ({ name, kind, implied, met }) => [
        markedLink(name),
        [KIND_WORDS[kind] ?? kind, implied && ', to promote its copy'],
        isOld(answer) ? 'not known' : met ? 'yes' : h('strong', {}, 'no'),
    ]),
    dependents && h('p', {}, 'Needed by ', dependents.map((name, i) => [i > 0 && ', ', link(name)]),
        '.'),
];

/** @type {(verb: string, conditions?: string[]) => View} */
const conditionList = (verb, conditions) => conditions?.length &&
    h('p', {}, `It ${verb} a node with `, h('code', {}, conditions.join(', ')), '.');

/** @type {(group: Group) => View} */
export const conditionsView = ({ properties, unmet, tracked }) => [
    conditionList('prefers', /** @type {string[]} */(properties?.Prefers)),
    conditionList('requires', /** @type {string[]} */(properties?.Requires)),
    table(['Excluded node', 'Does not meet', 'The attribute is'], (unmet ?? []).map(
        ({ node, condition, value }) => [node, h('code', {}, condition), value ?? 'missing'])),
    table(['Node', 'Tracked check', 'Reason'], (tracked ?? []).map(
        ({ node, result, reason }) => [node, result, reason ?? ''])),
];
