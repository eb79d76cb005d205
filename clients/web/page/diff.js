// Shows the hunks of a unified diff. The sign of each line says what its colour says.
import { h } from './dom.js';

/** @type {Record<string, string>} */
const TAGS = { '+': 'ins', '-': 'del', '@': 'span.quiet' };

/** @type {(hunks: string) => import('./dom.js').View} */
export const diffView = hunks => h('pre.diff', { same: hunks },
    hunks.split('\n').slice(0, -1).map(line => h(TAGS[line[0]] ?? 'span', {}, `${line}\n`)));
