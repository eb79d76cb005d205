// What guards shared storage, and what the loss of a node would mean. The daemon words it.
import { h } from './dom.js';
import { note, prose } from './parts.js';

/** @type {(guards?: (answers.DiskGuard|undefined)[]) => import('./dom.js').View} */
export const diskGuardsView = (guards = []) => guards.some(guard => guard?.cases?.length) && [
    h('h3', {}, 'Disk guard'),
    guards.map(guard => [
        guard?.cases?.map(({ mark, text }) => note(mark ?? 'unknown', prose(text))),
        guard?.notes?.map(text => h('p', {}, prose(text))),
    ]),
];
