// The page search.html: shows the best sections for the query in its address, or in its field.
'use strict';

const RESULTS_SHOWN = 25;
const EXCERPT_LENGTH = 260,
    EXCERPT_LEAD = 70;
const TYPING_PAUSE_MS = 150;

/** @type {(selector: string) => HTMLElement} */
const partOfPage = selector => /** @type {HTMLElement} */(document.querySelector(selector));
const queryField = /** @type {HTMLInputElement} */ (partOfPage('input[name=q]'));

/** @type {(tag: string, properties: object, ...content: (Node|string)[]) => HTMLElement} */
function element(tag, properties, ...content) {
    const made = Object.assign(document.createElement(tag), properties);

    made.append(...content);
    return made;
}

/**
 * Returns where each occurrence of the phrases begins and ends in a text.
 * @type {(text: string, phrases: Set<string>) => [number, number][]}
 */
function matchesIn(text, phrases) {
    const words = [...text.matchAll(WORD)],
        stems = words.map(word => stemOf(word[0]));
    /** @type {[number, number][]} */
    const matches = [];

    for (let first = 0; first < words.length; first++) {
        let count = Math.min(SYNONYM_WORDS_MAX, words.length - first);

        while (count > 0 && !phrases.has(stems.slice(first, first + count).join(' ')))
            count--;
        if (count > 0) {
            const last = words[first + count - 1];
            matches.push([words[first].index ?? 0, (last.index ?? 0) + last[0].length]);
            first += count - 1;
        }
    }
    return matches;
}

/** @type {(text: string, phrases: Set<string>) => (Node|string)[]} */
function marked(text, phrases) {
    const parts = [];
    let done = 0;

    for (const [begin, end] of matchesIn(text, phrases)) {
        parts.push(text.slice(done, begin), element('mark', {}, text.slice(begin, end)));
        done = end;
    }
    return [...parts, text.slice(done)];
}

/**
 * Cuts a long passage down to the whole words around the most matches.
 * @type {(passage: string, phrases: Set<string>) => string}
 */
function excerptOf(passage, phrases) {
    const begins = matchesIn(passage, phrases).map(([begin]) => begin);
    const counts = begins.map(first =>
        begins.filter(at => at >= first && at < first + EXCERPT_LENGTH - EXCERPT_LEAD).length);
    const densest = begins[counts.indexOf(Math.max(...counts))] ?? 0;
    const wanted = Math.min(densest - EXCERPT_LEAD, passage.length - EXCERPT_LENGTH);
    const begin = wanted > 0 ? passage.lastIndexOf(' ', wanted) + 1 : 0,
        end = passage.indexOf(' ', Math.max(wanted, 0) + EXCERPT_LENGTH);

    return (begin > 0 ? '… ' : '') +
        (end < 0 ? passage.slice(begin) : `${passage.slice(begin, end)} …`);
}

/** @type {(result: Result, phrases: Set<string>) => HTMLElement} */
function resultView({ section: { page, anchor, title, heading }, passage }, phrases) {
    return element('li', {},
        element('a', { href: anchor ? `${page}#${anchor}` : page },
            heading ? `${title} › ${heading}` : title),
        element('small', {}, page.replace(/\.html$/, '')),
        element('p', {}, ...marked(excerptOf(passage, phrases), phrases)));
}

/** @type {(query: string, count: number, absent: string[]) => string} */
function summaryOf(query, count, absent) {
    const lacking = absent.length === 0 ? '' :
        `The manual does not mention ${absent.map(word => `“${word}”`).join(' or ')}. `;

    if (query.trim() === '')
        return 'Type a question, a message, or the name of a command or property.';
    if (count === 0)
        return `${lacking}Try other words, or look through the contents.`;
    return lacking + (count === 1 ? 'One section matches.' : count <= RESULTS_SHOWN ?
        `${count} sections match.` : `These are the best ${RESULTS_SHOWN} of ${count} sections.`);
}

function showResults() {
    const query = queryField.value,
        { results, stems, absent } = rank(query);

    partOfPage('.summary').textContent = summaryOf(query, results.length, absent);
    partOfPage('.results').replaceChildren(
        ...results.slice(0, RESULTS_SHOWN).map(result => resultView(result, stems)));
    // The browser's Back button then returns to these results.
    history.replaceState(null, '', `?${new URLSearchParams({ q: query })}`);
}

let typingTimer = 0;

queryField.addEventListener('input', () => {
    clearTimeout(typingTimer);
    typingTimer = setTimeout(showResults, TYPING_PAUSE_MS);
});
queryField.form?.addEventListener('submit', event => {
    event.preventDefault();
    showResults();
    scrollTo(0, 0);
});
queryField.value = new URLSearchParams(location.search).get('q') ?? '';
if (queryField.value === '')
    queryField.focus();
showResults();
