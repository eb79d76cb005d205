// Every button that changes something leads here: the dialog shows the dry run first, and only its
// own button makes the call. Options begin switched off each time.
import { actionOf, commandOf, isOffered, requestOf, warningOf } from './actions.js';
import { problemOf } from './api.js';
import { askCaution, rebootWarning } from './cautions.js';
import { closeDialogs, openDialog } from './dialog.js';
import { h } from './dom.js';
import { carryOut } from './outcome.js';
import { button, note } from './parts.js';
import { forecastView, refusalOf, rehearser } from './rehearsal.js';
import { checkStarts, startCheckView } from './start_check.js';
import { isLive, redraw, state } from './state.js';
import { askWhy } from './why.js';

/** @typedef {import('./dom.js').View} View */

const STARTS = ['group.online', 'group.move', 'resource.online', 'resource.restart'];

/**
 * Returns a view that follows the check of what `call` would start.
 * @type {(call: Call) => Promise<View>}
 */
async function askStartCheck({ method, params }) {
    const kind = method.startsWith('group.') ? 'group' : 'resource';
    const answer = STARTS.includes(method) &&
        await askWhy(kind, params.name).catch(error => problemOf(error) && null);

    return answer && (() => startCheckView(answer.group));
}

/** @type {(params: Params, changed: () => void) => View} */
function targetView(params, changed) {
    const others = (state.overview?.nodes ?? [])
        .filter(node => !node.witness && !node.groups?.some(g => g.name === params.name));
    /** @type {(event: {target: HTMLSelectElement}) => void} */
    const onchange = ({ target }) => {
        params.node = target.value || undefined;
        changed();
    };
    /** @type {(node: NodeBrief) => View} */
    const option = ({ name, mark, word }) =>
        h('option', { key: name, value: name, selected: name === params.node }, name,
            mark !== 'ok' && word && ` (${word})`);

    return h('label.choice', {}, 'To',
        h('select', { onchange }, h('option', { value: '' }, 'the node that suits it best'),
            others.map(option)));
}

/** @type {(call: Call, changed: () => void) => View} */
function optionsView(call, changed) {
    const { params } = call;

    return actionOf(call).options?.map(({ flag, text }) => {
        const onchange = () => {
            params.flags = (params.flags ?? 0) ^ flag;
            changed();
        };
        const checked = ((params.flags ?? 0) & flag) !== 0;
        return h('label.choice', {}, h('input', { type: 'checkbox', checked, onchange }), text);
    });
}

/**
 * Returns the request that rehearses a call. A rehearsal fences only a node that it takes down,
 * so further steps stand for the success of the devices.
 * @type {(call: Call) => [string, object]}
 */
function rehearsalOf(call) {
    const { target, body } = requestOf(call), { name } = call.params;
    const isDown = state.overview?.nodes?.some(node => node.name === name && node.down);

    if (call.method !== 'fence.node')
        return [`${target}?dry_run=true`, body];
    const methods = ['fence.node', ...isDown ? [] : ['node.down'], 'fence.confirm'];
    return ['/whatif', { steps: methods.map(method => ({ method, name })) }];
}

/** @type {(losses: string[]) => View} */
const lossesView = losses => h('div.irreversible', {},
    h('strong', {}, 'This cannot be undone.'), h('ul', {}, losses.map(text => h('li', {}, text))));

/** @type {(name: string, typed: {text: string}) => View} */
function typedView(name, typed) {
    /** @type {(event: {target: HTMLInputElement}) => void} */
    const oninput = ({ target }) => {
        typed.text = target.value.trim();
        redraw();
    };

    return h('label.typed', {}, h('span', {}, 'To confirm, type ', h('strong', {}, name)),
        h('input', { oninput, autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' }));
}

/** @type {(offered: Call) => void} */
export function showPreview(offered) {
    const call = { method: offered.method, params: { ...offered.params } },
        { params } = call;
    const { says, means, dangerous, destroys, options } = actionOf(call);
    const rehearse = rehearser(true);
    const typed = { text: '' };
    const isDangerous = () =>
        dangerous || options?.some(option => option.dangerous && (params.flags ?? 0) & option.flag);

    async function load() {
        const [forecast, caution, check] = await Promise.all(
            [rehearse(...rehearsalOf(call)), askCaution(call), askStartCheck(call)]);
        return { ...forecast, replies: forecast.replies?.slice(0, 1), caution, check };
    }

    function confirm() {
        closeDialogs();
        carryOut(call);
    }

    function reload() {
        dialog.reload();
    }

    const dialog = openDialog({
        title: () => `${says(params)}?`,
        load,
        top: () => [
            destroys && lossesView(destroys(params)),
            means && h('p', {}, means(params)),
            call.method === 'node.pause' && rebootWarning(params.name),
            call.method === 'group.move' && targetView(params, reload),
            optionsView(call, reload),
        ],
        body: forecast => [
            !refusalOf(forecast) && forecast.check,
            isLive() && forecastView(forecast, params.drain ? params.name : undefined),
            isLive() && forecast.replies?.map(warningOf).map(text => text && note('warning', text)),
            isLive() && !refusalOf(forecast) && forecast.caution,
            !isOffered(call) && note('warning', isLive() ?
                'Your role does not allow this any more.' :
                'Actions are disabled while the page is not live.'),
        ],
        buttons: forecast => [
            destroys && typedView(params.name, typed),
            button(says(params), confirm, isDangerous() ? 'danger' : 'main', {
                key: 'confirm',
                disabled: !forecast || !!refusalOf(forecast) || !isOffered(call) ||
                    (!!destroys && typed.text !== params.name.trim()),
            }),
        ],
        leave: 'Leave it as it is',
        bottom: () => commandOf(call),
    });
    if (STARTS.includes(call.method))
        checkStarts();
}

/**
 * A button that opens the preview of a call; nothing if the visitor may not make that call now.
 * @type {(label: string, call: Call, look?: string) => View}
 */
export const actionButton = (label, call, look) => isOffered(call) &&
    button(label.replace(/(…|\.\.\.)?$/, '…'), () => showPreview(call),
        look, { key: label, title: actionOf(call).says(call.params) });

/** @type {(on: boolean) => View} */
export function clusterMaintenanceButton(on) {
    const call = { method: 'cluster.maintenance', params: { name: '', on } };

    return actionButton(on ? 'Suspend recovery' : 'Resume recovery', call, 'link');
}
