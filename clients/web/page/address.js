// The part of the page's address after "#": `at`, `why` and `token`, joined by "&".

/** @type {(key: string) => string|null} */
export const addressed = key => new URLSearchParams(location.hash.slice(1)).get(key);

/**
 * Returns the page's address with another value of `key`; null leaves the key out. Colons stay
 * readable, as in "#why=group:db".
 * @type {(key: string, value: string|null) => string}
 */
export function addressWith(key, value) {
    const parts = location.hash.slice(1).split('&').filter(p => p && !p.startsWith(`${key}=`));

    if (value !== null)
        parts.push(`${key}=${encodeURIComponent(value).replaceAll('%3A', ':')}`);
    return parts.length > 0 ? `#${parts.join('&')}` : location.pathname;
}
