// What a visitor may operate: everything, by the role, or only the groups and sets of a grant.
// These answers only decide what the page offers. The daemon checks each call itself.
import { path, problemOf, read } from './api.js';
import { hasRole, redraw, state } from './state.js';

/** A resource may be moved to another group. */
const ASK_AGAIN_MS = 5000;

/** @type {Map<string, {group?: string, askedMs: number}>} By the name of the resource. */
const owners = new Map();

/**
 * Returns the group of a resource, which the overview of a large cluster does not tell. The first
 * call returns nothing, and has the page drawn again when the answer has come.
 * @type {(resource: string) => string|undefined}
 */
function groupOf(resource) {
    const known = owners.get(resource) ?? { askedMs: -Infinity };

    if (performance.now() - known.askedMs >= ASK_AGAIN_MS) {
        owners.set(resource, Object.assign(known, { askedMs: performance.now() }));
        read(path`/resources/${resource}`).then(({ group }) => {
            known.group = group;
            redraw();
        }, problemOf);
    }
    return known.group;
}

/** @type {(group: string|undefined, granted: string) => boolean} */
const isCovered = (group, granted) => group === granted ||
    (!!group?.startsWith(`${granted}@`) && !!state.overview?.sets?.some(s => s.name === granted));

/**
 * Tells whether the visitor has `role` for the object `name`, whose kind is the first word of the
 * daemon's methods: "group", "resource", "node"…
 * @type {(role: Role, kind: string, name: string) => boolean}
 */
export function hasRoleFor(role, kind, name) {
    const granted = state.session?.operates ?? [];

    if (hasRole(role))
        return true;
    if (role !== 'operate' || granted.length === 0 || (kind !== 'group' && kind !== 'resource'))
        return false;
    const group = kind === 'group' ? name : groupOf(name);
    return granted.some(one => isCovered(group, one));
}
