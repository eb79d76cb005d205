// Resource types: the name that people type, and the values of properties in words.
import { path, problemOf, read } from './api.js';
import { duration } from './clock.js';

/** @type {Record<string, number>} */
const UNIT_MS = { ms: 1, s: 1000, min: 60000, h: 3600000 };

/** @type {Map<string|undefined, ResourceType>} A type does not change while the page is open. */
const types = new Map();

/**
 * Asks for the types that are not known yet. The page does without one that cannot be had.
 * @type {(resources?: Resource[]) => Promise<void>}
 */
export async function learnTypes(resources) {
    const names = [...new Set(resources?.map(({ type }) => type ?? ''))];

    await Promise.all(names.filter(name => !types.has(name)).map(name =>
        read(path`/types/${name}`).then(type => types.set(name, type), problemOf)));
}

/** @type {(resource?: Resource) => string|undefined} */
export const typeName = resource => types.get(resource?.type)?.alias || resource?.type;

/** @type {(resource: Resource, name: string) => Property|undefined} */
function propertyOf({ type }, name) {
    const { properties, common_properties: common } = types.get(type) ?? {};
    return [...properties ?? [], ...common ?? []].find(property => property.name === name);
}

/**
 * Returns a time in the largest unit that keeps it whole.
 * @type {(value: number, unit: string) => string}
 */
export function amountText(value, unit) {
    const ms = value * UNIT_MS[unit];
    const whole = Object.entries(UNIT_MS).reverse().find(([, size]) => ms > 0 && ms % size === 0);

    return whole ? `${ms / whole[1]} ${whole[0]}` : `${value} ${unit}`;
}

/**
 * The daemon has masked the values of secrets already.
 * @type {(resource: Resource, name: string, value: unknown) => string}
 */
export function valueText(resource, name, value) {
    const { words, unit } = propertyOf(resource, name) ?? {};
    const word = Object.entries(words ?? {}).find(([, number]) => number === value)?.[0];

    if (Array.isArray(value))
        return value.join('\n');
    return word ?? (unit && typeof value === 'number' ? amountText(value, unit) : String(value));
}

/** @type {(resource: Resource) => number} */
function stopTimeoutMs(resource) {
    const property = propertyOf(resource, 'StopTimeout');
    const value = resource.properties?.StopTimeout ?? property?.default;

    return Number(value) * UNIT_MS[property?.unit ?? ''] || 0;
}

/**
 * Tells for how long the slowest of the running resources may take to stop; "" if none has a limit.
 * @type {(resources?: Resource[]) => string}
 */
export function longestStop(resources) {
    const [slowest] = (resources ?? []).filter(r => r.state === 'Online' && stopTimeoutMs(r) > 0)
        .sort((a, b) => stopTimeoutMs(b) - stopTimeoutMs(a));

    return slowest ? `If ${slowest.name} is slow to stop, Holdfast waits up to ` +
        `${duration(stopTimeoutMs(slowest))} for it (StopTimeout).` : '';
}
