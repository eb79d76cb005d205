// Opens the dialog that the address names, as #why=KIND:NAME.
import { addressed, addressWith } from './address.js';
import { dropDialogs } from './dialog.js';
import { showPage } from './navigation.js';
import { state } from './state.js';
import { showGroup } from './why_group.js';
import { showNode } from './why_node.js';
import { showAsItWas } from './why_past.js';
import { showResource } from './why_resource.js';

/** The function that opens the dialog "why", by the kind of object. */
export const SHOW = new Map([
    ['group', showGroup],
    ['node', showNode],
    ['resource', showResource]
]);

/** Before a login this does nothing, and the address keeps its wish. */
export function readSubject() {
    const [, kind, name] = addressed('why')?.match(/^(\w+):(.+)$/s) ?? [];
    const show = kind === 'page' && state.atMs === null ? showPage : SHOW.get(kind);

    if (!state.session)
        return;
    dropDialogs();
    if (!show)
        history.replaceState(null, '', addressWith('why', null));
    else if (state.atMs === null)
        show(name);
    else
        showAsItWas(kind, name);
}
