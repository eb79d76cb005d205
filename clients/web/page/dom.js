// Views describe what the page should show; patch() makes the document equal to that, and touches
// only what differs. So an update keeps the focus, the scroll position and a selection.
// Text reaches the document only as text nodes: a name that looks like HTML stays a name.

/**
 * @typedef {Record<string, any>} Props Attributes, and handlers such as `onclick`. `key` tells
 *     siblings apart; while `same` stays equal, the children are neither made nor compared.
 * @typedef {{tag: string, props: Props, children: View[]}} Tag
 * @typedef {Tag|string|number|false|null|undefined|Views|(() => View)} View A value that is
 *     false, as 0 and "" are, shows nothing.
 * @typedef {{[index: number]: View, length: number, join: Function}} Views An array of views.
 */

/** The properties that the user changes, too; attributes would only set their defaults. */
const LIVE_PROPS = new Set(['checked', 'value']);

/** @type {WeakMap<Node, Tag>} */
const drawn = new WeakMap();

/**
 * Describes an element. `tag` may name classes, as in "p.quiet".
 * @type {(tag: string, props?: Props, ...children: View[]) => Tag}
 */
export const h = (tag, props = {}, ...children) => ({ tag, props, children });

/** @type {(view: View, flat: (Tag|string)[]) => (Tag|string)[]} */
function flatten(view, flat) {
    if (Array.isArray(view))
        for (const part of view)
            flatten(part, flat);
    else if (typeof view === 'function')
        flatten(view(), flat);
    else if (view)
        flat.push(typeof view === 'object' ? /** @type {Tag} */ (view) : String(view));
    return flat;
}

/** @type {(view: Tag|string|undefined) => string} */
const keyOf = view => typeof view === 'object' ? `${view.tag} ${view.props.key ?? ''}` : '';

/** @type {(element: Element, name: string, value: any) => void} */
function setProp(element, name, value) {
    if (name.startsWith('on') || LIVE_PROPS.has(name))
        Reflect.set(element, name, value ?? null);
    else if (value === undefined || value === null || value === false)
        element.removeAttribute(name);
    else if (name !== 'key' && name !== 'same')
        element.setAttribute(name, value === true ? '' : value);
}

/** @type {(element: Element, view: Tag) => void} */
function update(element, view) {
    const before = drawn.get(element)?.props ?? {};

    drawn.set(element, view);
    for (const name in before) {
        if (!(name in view.props))
            setProp(element, name, undefined);
    }
    for (const name in view.props) {
        if (before[name] !== view.props[name])
            setProp(element, name, view.props[name]);
    }
    if (view.props.same === undefined || view.props.same !== before.same)
        patch(element, view.children);
}

/** @type {(view: Tag|string) => ChildNode} */
function create(view) {
    if (typeof view === 'string')
        return document.createTextNode(view);
    const [name, ...classes] = view.tag.split('.');
    const element = document.createElement(name);

    if (classes.length > 0)
        element.className = classes.join(' ');
    return element;
}

/**
 * Returns for each view the child that shows it already, if any; removes all other children.
 * @type {(parent: Element, views: (Tag|string)[]) => (ChildNode|undefined)[]}
 */
function match(parent, views) {
    /** @type {Map<string, ChildNode[]>} */
    const spare = new Map();

    for (let child = parent.lastChild; child; child = child.previousSibling) {
        const key = keyOf(drawn.get(child));
        if (!spare.get(key)?.push(child))
            spare.set(key, [child]);
    }
    const kept = views.map(view => spare.get(keyOf(view))?.pop());
    for (const child of [...spare.values()].flat())
        child.remove();
    return kept;
}

/**
 * Makes the children of `parent` show `view`.
 * @type {(parent: Element, view: View) => void}
 */
export function patch(parent, view) {
    const views = flatten(view, []);
    const kept = parent.firstChild ? match(parent, views) : [];
    let next = parent.firstChild;

    views.forEach((wanted, i) => {
        const child = kept[i] ?? create(wanted);
        if (typeof wanted !== 'string')
            update(/** @type {Element} */(child), wanted);
        else if (child.textContent !== wanted)
            child.textContent = wanted;
        if (child === next)
            next = child.nextSibling;
        else
            parent.insertBefore(child, next);
    });
}

/**
 * Returns an element of index.html.
 * @type {(id: string) => HTMLElement}
 */
export const byId = id => /** @type {HTMLElement} */(document.getElementById(id));

/**
 * Returns a function that gives the focus back to what has it now, if it was lost meanwhile. A
 * group that has moved is another element: its `data-focus` finds it again.
 * @type {() => () => void}
 */
export function rememberFocus() {
    const had = document.activeElement;

    return () => {
        if (!(had instanceof HTMLElement) || had === document.body ||
            document.activeElement !== document.body)
            return;
        const twin = `[data-focus="${CSS.escape(had.dataset.focus ?? '')}"]`;
        const heir = had.isConnected ? had :
            document.querySelector(twin) ??
            document.querySelector('dialog:last-of-type') ?? byId('main');
        /** @type {HTMLElement} */
        (heir).focus({ preventScroll: true });
    };
}
