// Shared by the three dialogs "why": their question, and how they tell a state.
import { path, read } from './api.js';
import { ago } from './clock.js';
import { h } from './dom.js';
import { author, note } from './parts.js';

/** @typedef {import('./dom.js').View} View */

/** @type {(kind: Kind, name: string) => Promise<WhyAnswer>} */
export const askWhy = (kind, name) => read(path`/why/${kind}/${name}`);

/** @type {(answer: WhyAnswer) => boolean} */
export const isOld = answer => answer.copy?.quorum === false;

/**
 * Without a majority a state is only the last one that was known.
 * @type {(answer: WhyAnswer, state?: string) => string}
 */
export const stateWord = (answer, state = 'not known') => isOld(answer) ? `was ${state}` : state;

/** @type {(answer: WhyAnswer) => View} */
export const oldNote = answer => isOld(answer) &&
    note('critical', 'There is no majority: this is the last that the node knew.');

/** @type {(answer: WhyAnswer) => View} */
export const askedView = ({ asked }) => asked &&
    h('p.quiet', {}, `The last request came from ${author(asked)}, ${ago(asked.stamp_ms)}.`);
