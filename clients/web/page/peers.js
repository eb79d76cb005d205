// The names of this node and the others, for the time when its daemon cannot tell them. The
// browser keeps them until the visitor logs out, so they outlast a reload.
import { problemOf, read } from './api.js';

/** @typedef {{cluster?: string, node?: string, hosts: [name: string, host: string][]}} Peers */

const KEY = 'holdfast-peers';

/** @type {Peers} */
let peers = { hosts: [] };
let learnedOf = '';

/**
 * A browser may refuse its storage; the names then last as long as the page.
 * @type {(use: (storage: Storage) => void) => void}
 */
function withStorage(use) {
    try {
        use(localStorage);
    } catch (error) {
        if (!(error instanceof DOMException))
            throw error;
    }
}

withStorage(storage => peers = JSON.parse(storage.getItem(KEY) ?? 'null') ?? peers);

export const knownPeers = () => peers;

export function forgetPeers() {
    [peers, learnedOf] = [{ hosts: [] }, ''];
    withStorage(storage => storage.removeItem(KEY));
}

/** @type {(node: ClusterNode) => string} */
const hostOf = node => (node.client_address ?? node.address ?? '').replace(/:\d+$/, '');

/**
 * Asks for the addresses of the nodes, if their names have changed.
 * @type {(overview: Overview) => Promise<void>}
 */
export async function learnPeers({ name: cluster, node, nodes }) {
    const names = JSON.stringify([cluster, node, nodes?.map(({ name }) => name)]);

    if (names === learnedOf || !nodes?.length)
        return;
    learnedOf = names;
    peers = { cluster, node, hosts: nodes.map(({ name }) => [name, '']) };
    /** @type {ClusterNode[]|null} */
    const all = await read('/nodes').catch(error => problemOf(error) && null);
    if (learnedOf !== names)
        return;
    if (!all) {
        learnedOf = '';
        return;
    }
    peers.hosts = all.map(n => [n.name, hostOf(n)]);
    withStorage(storage => storage.setItem(KEY, JSON.stringify(peers)));
}

/**
 * Returns the other nodes, with the address of their page if it can be told. The cluster does not
 * know where holdfast-web listens. So a link is made only if this page was reached by its node's
 * own name or address: then the others are likely to be reached in the same way, at the same port.
 * @type {(known: Peers, here: string) => {name: string, url?: string}[]}
 */
export function otherPages({ node, hosts }, here) {
    const { hostname } = new URL(here), [label] = hostname.split('.');
    const ownHost = hosts.find(([name]) => name === node)?.[1];

    return hosts.filter(([name]) => name !== node).map(([name, host]) => {
        const url = new URL(here);
        if (label === node?.toLowerCase())
            url.hostname = /^[\w-]+$/.test(name) ? name + hostname.slice(label.length) : hostname;
        else if (hostname === ownHost)
            url.hostname = host;
        return { name, url: url.hostname === hostname ? undefined : url.href };
    });
}
