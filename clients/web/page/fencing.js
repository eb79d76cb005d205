// The page Fencing: the devices, each node's levels, and their test.
import { path, problemOf, request } from './api.js';
import { presentMs, timeOfDay } from './clock.js';
import { openDialog } from './dialog.js';
import { h } from './dom.js';
import { addDevice, changeDevice } from './fence_form.js';
import { Form } from './form.js';
import {
    listView,
    openPage,
    pageButton,
    readLatest,
    rowButton,
    showChange,
    showMessage,
} from './manage.js';
import { button, commandLine, mark, note, prose, sentence, table } from './parts.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {import('./form.js').Field} Field
 * @typedef {import('./fence_form.js').Device} Device
 * @typedef {{name: string, levels: string[], fencing_required: boolean}} FencedNode
 * @typedef {{devices: Device[], nodes: FencedNode[], index?: number}} Fencing
 * @typedef {{level: number, device: string, plug: string, result: string, text: string}} Tested
 */

const LEVELS = [...'123456789'];

/**
 * Returns the items DEVICE or DEVICE:OUTLET of each level.
 * @type {(node: FencedNode) => Map<string, string[]>}
 */
const levelsOf = node => new Map(node.levels.map(text => [text[0], text.slice(2).split(',')]));

/** @type {(item: string) => string} */
const deviceOf = item => item.split(':')[0].toLowerCase();

/** @type {(nodes: FencedNode[], device: string) => string} */
const usersOf = (nodes, device) => nodes
    .filter(node => [...levelsOf(node).values()].flat().map(deviceOf).includes(deviceOf(device)))
    .map(node => node.name).join(', ');

/** @type {(node: FencedNode, devices: Device[]) => void} */
function changeLevel(node, devices) {
    const levels = levelsOf(node),
        names = devices.map(({ name }) => name);
    /** @type {(level: string) => Record<string, unknown>} */
    const valuesOf = level => {
        const items = levels.get(level) ?? [];
        const outlets = names.map(name => [`:${name}`, items
            .filter(item => deviceOf(item) === deviceOf(name))
            .map(item => item.slice(name.length + 1)).join(', ')
        ]);
        const used = items.map(item => names.find(name => deviceOf(name) === deviceOf(item)));
        return { level, devices: [...new Set(used)], ...Object.fromEntries(outlets) };
    };
    const form = new Form(valuesOf([...levels.keys()][0] ?? '1')),
        { values } = form;
    /** @type {(name: string) => Field} */
    const outletField = name => ({
        name: `:${name}`,
        label: `Outlet of ${name}`,
        help: `The port or machine name of ${node.name}, if the device switches several machines.`,
    });
    /** @type {(name: string) => string[]} */
    const itemsOf = name => String(values[`:${name}`]).split(',')
        .map(outlet => outlet.trim() ? `${name}:${outlet.trim()}` : name);

    showChange({
        title: `Set a fence level of ${node.name}`,
        label: 'Save',
        form,
        fields: () => [{
            name: 'level',
            label: 'Level',
            kind: 'select',
            choices: LEVELS,
            help: 'Holdfast tries the next level only if this one fails.',
            changed: () => Object.assign(values, valuesOf(values.level)),
        }, {
            name: 'devices',
            label: 'Devices',
            kind: 'list',
            choices: names,
            help: 'All of them must switch the node off. Tick none to remove the level.',
        }, ...values.devices.map(outletField)],
        danger: () => values.devices.length > 0 || levels.size !== 1 || !levels.has(values.level) ?
            '' : `${node.name} then cannot be fenced.${node.fencing_required ?
                ' If it is lost, its groups wait until you run `holdfast fence confirm`.' : ''}`,
        make: () => request('PUT', path`/nodes/${node.name}/fence-levels/${values.level}`, {
            devices: values.devices.flatMap(itemsOf),
        }),
    });
}

/** @type {(row: Tested) => View} */
function resultView({ result, text }) {
    if (result === 'on')
        return [mark('ok'), 'The power was on.'];
    if (result === 'off')
        return [mark('warning'), 'The power was off. If the node runs, check the outlet.'];
    return [mark('critical'), 'The test has failed: ', prose(sentence(text || result))];
}

/** @type {(row: Tested) => View[]} */
const testedRow = row => [row.device + (row.plug && `:${row.plug}`), row.level, resultView(row)];

/** @type {(name: string) => void} */
function showTest(name) {
    /** A refusal is an answer, too: otherwise each change in the cluster would repeat the test. */
    const load = () => request('POST', path`/nodes/${name}/fence-test`, {}).then(
        rows => [
            table(['Device', 'Level', 'Result'], rows.map(testedRow)),
            h('p.quiet', {}, `Tested at ${timeOfDay(presentMs())}.`),
        ],
        error => note('critical', sentence(problemOf(error).message)));
    /** @type {{reload: () => void}} */
    const dialog = openDialog({
        title: () => `Test the fence devices of ${name}`,
        top: () => h('p.quiet', {}, 'This asks each device for its status, and switches nothing.'),
        load,
        once: true,
        body: view => view,
        buttons: view => view && button('Test again', () => dialog.reload()),
        bottom: () => commandLine('fence test', name),
    });
}

/** @type {(name: string, users: string) => void} */
const deleteDevice = (name, users) => users ?
    showMessage(`${name} is in use`, h('p', {}, `First remove it from the levels of ${users}.`)) :
    showChange({
        title: `Delete the fence device ${name}?`,
        label: `Delete ${name}`,
        above: h('p', {}, 'No node uses it. Its settings and passwords are deleted.'),
        destructive: true,
        make: () => request('DELETE', path`/fencing/devices/${name}`),
    });

/** @type {(fencing: Fencing) => View} */
const devicesView = ({ devices, nodes, index }) => listView(['Device', 'Agent', 'Fences'],
    devices.map(device => {
        const { name, agent } = device, users = usersOf(nodes, name);
        return {
            name,
            cells: [name, h('code', {}, agent), users || [mark('warning'), 'no node yet']],
            buttons: [
                rowButton('Change', name, () => changeDevice(device, index)),
                rowButton('Delete', name, () => deleteDevice(name, users), true),
            ],
        };
    }), 'There is no fence device.');

/** @type {(node: FencedNode) => View} */
function ownLevelsView(node) {
    if (node.levels.length === 0)
        return node.fencing_required ? [mark('warning'), 'none, but fencing is required'] : 'none';
    return [...levelsOf(node)]
        .map(([level, items]) => h('p', {}, `${level}. ${items.join(' and ')}`));
}

/** @type {(fencing: Fencing) => View} */
const levelsView = ({ devices, nodes }) => listView(['Node', 'Levels'], nodes.map(node => ({
    name: node.name,
    cells: [node.name, ownLevelsView(node)],
    buttons: [
        node.levels.length > 0 && rowButton('Test', node.name, () => showTest(node.name)),
        devices.length > 0 && rowButton('Set a level', node.name, () => changeLevel(node, devices)),
    ],
})), '');

const ABOUT = 'A fence device powers off a lost node before its groups start elsewhere. Add the ' +
    'device, assign it to a fence level of each node that it powers, and test it.';

export function showFencing() {
    /** @type {() => Promise<Fencing>} */
    const load = async () => ({
        index: (await readLatest('/cluster')).changed_index, ...await readLatest('/fencing'),
    });

    openPage('fencing', 'Fencing', ABOUT, {
        load,
        body: fencing => [devicesView(fencing), h('h3', {}, 'Fence levels'), levelsView(fencing)],
        buttons: fencing => fencing &&
            pageButton('Add a device', () => addDevice(fencing.devices, fencing.index), 'main'),
    });
}
