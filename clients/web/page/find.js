// Finding a group: `/` leads to the field, what does not fit is dimmed, Enter opens the first hit.
import { byId, h } from './dom.js';
import { isFound } from './groups.js';
import { button, counted, mark } from './parts.js';
import { placedGroups, shown } from './shown.js';
import { redraw, state } from './state.js';
import { showGroup } from './why_group.js';

const HITS_NAMED = 6;

/**
 * Returns the groups that fit; one of exactly that name comes first.
 * @type {(overview: Overview) => {group: GroupBrief, where: string}[]}
 */
function hits(overview) {
    const all = placedGroups(overview).filter(({ group }) => isFound(group));
    const exact = all.findIndex(({ group }) => group.name.toLowerCase() === state.query);

    return exact > 0 ? [...all.splice(exact, 1), ...all] : all;
}

/** @type {(overview: Overview) => import('./dom.js').View} */
export function foundView(overview) {
    if (state.query === '')
        return null;
    const found = hits(overview);
    return [
        h('span', {}, found.length === 0 ? 'No group has such a name.' :
            `${counted(found.length, 'group')} found:`),
        found.slice(0, HITS_NAMED).map(({ group, where }) => h(
            'span', { key: group.name }, mark(group.mark),
            state.atMs === null ? button(group.name, () => showGroup(group.name), 'link') :
                group.name, ` on ${where}`)),
    ];
}

export function startFinding() {
    const field = /** @type {HTMLInputElement} */ (byId('find'));

    field.addEventListener('input', () => {
        state.query = field.value.trim().toLowerCase();
        redraw();
    });
    field.addEventListener('keydown', event => {
        const first = event.key === 'Enter' && state.query && state.atMs === null &&
            hits(shown())[0];
        if (first) {
            event.preventDefault(); // The key would go on to press the dialog's button.
            showGroup(first.group.name);
        }
    });
    document.addEventListener('keydown', event => {
        const typing = event.target instanceof Element && event.target.closest('input, dialog');
        if (event.key === '/' && !typing && !event.ctrlKey && !event.metaKey) {
            event.preventDefault();
            field.select();
            field.focus();
        }
    });
}
