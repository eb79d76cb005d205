// The page Networks: what the nodes have discovered, and which subnets carry cluster traffic.
import { path, request } from './api.js';
import { h } from './dom.js';
import { Form } from './form.js';
import {
    changeSince,
    listView,
    openPage,
    pageButton,
    readLatest,
    rowButton,
    showChange,
} from './manage.js';
import { mark } from './parts.js';
import { isLive } from './state.js';

/**
 * @typedef {import('./dom.js').View} View
 * @typedef {{networks: answers.Network[], added: string[], index?: number}} Networks
 */

const ROLES = new Map([
    ['3', 'cluster traffic and floating IPs'],
    ['1', 'cluster traffic only'],
    ['0', 'nothing'],
]);

/** @type {Record<string, Mark>} */
const MARK_OF_STATE = { Up: 'ok', Unavailable: 'off', Down: 'critical', Failed: 'critical' };

/** @type {(network: answers.Network) => string} */
const subnetOf = ({ address, prefix_length: length }) => `${address}/${length}`;

/** @type {(a: answers.Interface, b: answers.Interface) => number} */
const byName = (a, b) => String(a.name).localeCompare(String(b.name), 'en', { numeric: true });

/** @type {(state?: string) => View} */
const stateView = (state = '') =>
    isLive() ? [mark(MARK_OF_STATE[state] ?? 'warning'), state] : [mark('unknown'), `was ${state}`];

/** @type {(network: answers.Network, index?: number) => void} */
function change({ name = '', role, properties }, index) {
    const form = new Form({ Role: String(role), Description: properties?.Description ?? '' });

    showChange({
        title: `Change the network ${name}`,
        label: 'Save',
        form,
        fields: () => [
            { name: 'Role', label: 'Allowed for', kind: 'select', choices: [...ROLES] },
            { name: 'Description', label: 'Description' },
        ],
        make: () => changeSince('PATCH', path`/networks/${name}`, {
            properties: { ...form.values, Role: Number(form.values.Role) },
        }, index),
    });
}

/** @type {(name: string) => void} */
function rename(name) {
    const form = new Form({ new_name: name });
    const help = 'A floating IP whose property Network has the old name then ignores it.';

    showChange({
        title: `Rename the network ${name}`,
        label: 'Rename',
        form,
        fields: () => [{ name: 'new_name', label: 'Name', required: true, help }],
        make: () => request('POST', path`/networks/${name}/rename`, form.values),
    });
}

/** @type {(subnets: string[], index?: number) => Promise<answers.Change>} */
const setAdded = (subnets, index) =>
    changeSince('PATCH', '/cluster', { properties: { ClusterNetworks: subnets } }, index);

/** @type {(all: Networks) => void} */
function add({ networks, added, index }) {
    const form = new Form();

    showChange({
        title: 'Add a network for cluster traffic',
        label: 'Add',
        form,
        fields: () => [{
            name: 'subnet',
            label: 'Subnet',
            required: true,
            choices: networks.filter(network => !network.carries_cluster).map(subnetOf),
            help: 'Such as 10.0.1.0/24. Each node uses it as soon as it has an address there.',
        }],
        make: () => setAdded([...added, form.values.subnet.trim()], index),
    });
}

/** @type {(subnet: string, all: Networks) => void} */
const remove = (subnet, { added, index }) => showChange({
    title: `Stop using ${subnet} for cluster traffic?`,
    label: `Remove ${subnet}`,
    above: h('p', {}, 'The nodes keep their addresses there.', added.length === 1 &&
        ' The cluster then depends on the network of their configured addresses alone.'),
    destructive: true,
    make: () => setAdded(added.filter(other => other !== subnet), index),
});

/** @type {(all: Networks) => View} */
const networksView = ({ networks, index }) => listView(
    ['Network', 'State', 'Allowed for', 'Interfaces'], networks.map(network => {
        const { name = '', state, role, properties, interfaces } = network;
        return {
            name,
            cells: [
                [
                    name, h('p.quiet', {}, name !== subnetOf(network) && subnetOf(network)),
                    h('p.quiet', {}, String(properties?.Description ?? '')),
                ],
                [
                    stateView(state),
                    isLive() && network.carries_cluster &&
                    h('p.quiet', {}, 'carries cluster traffic'),
                ],
                ROLES.get(String(role)) ?? role,
                [...interfaces ?? []].sort(byName)
                    .map(one => h('p', {}, stateView(one.state), `: ${one.name} `,
                        h('span.quiet', {}, one.address))),
            ],
            buttons: [
                rowButton('Change', name, () => change(network, index)),
                rowButton('Rename', name, () => rename(name)),
            ],
        };
    }), 'No node has reported a network.');

/** @type {(all: Networks) => View} */
const addedView = all => listView(['Subnet', 'Nodes with an address'], all.added.map(subnet => ({
    name: subnet,
    cells: [
        subnet,
        all.networks.find(network => subnetOf(network) === subnet.toLowerCase())?.interfaces
            ?.map(({ node }) => node).join(', ') ?? [mark('warning'), 'none'],
    ],
    buttons: rowButton('Remove', subnet, () => remove(subnet, all), true),
})), 'None. A second network lets the cluster survive the loss of the first.');

export function showNetworks() {
    /** @type {() => Promise<Networks>} */
    async function load() {
        const { properties, changed_index: index } = await readLatest('/cluster');
        const networks = await readLatest('/networks');

        return { networks, added: properties.ClusterNetworks ?? [], index };
    }

    openPage('networks', 'Networks', 'A network is listed while a node has an address in it.', {
        load,
        body: all => [
            networksView(all), h('h3', {}, 'Further networks for cluster traffic'), addedView(all),
        ],
        buttons: all => all && pageButton('Add a network', () => add(all), 'main'),
    });
}
