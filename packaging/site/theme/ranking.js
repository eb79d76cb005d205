// Ranks the sections of the manual for a query: by BM25 over their text, and by how well one of
// their names fits. The manual is small enough to be read whole for each query.
'use strict';

/**
 * @typedef {object} Term One thing that a query asks for.
 * @property {Map<string, number>} phrases The stems that stand for it, and what each is worth.
 * @property {string} typed The query's own words; empty for a pair of neighbouring terms.
 * @typedef {{section: Section, score: number, passage: string}} Result
 */

/** What one occurrence is worth in the page's title, and in a name; in the text, it is worth 1. */
const TITLE_WEIGHT = 1.5,
    NAME_WEIGHT = 2;
/** BM25's k1 and b: how soon repeats stop counting, and how much a long text is discounted. */
const SATURATION = 2,
    LENGTH_DISCOUNT = 0.6;
const SYNONYM_WORTH = 0.8,
    GUESS_WORTH = 0.7,
    PAIR_WORTH = 0.4;
/** What it adds that terms stand in one passage or one name, and that the page is about them. */
const PASSAGE_WORTH = 0.3,
    NAME_WORTH = 1,
    PAGE_WORTH = 0.5;
/** Each further section of a page counts this much less, so that other pages appear, too. */
const SAME_PAGE_DISCOUNT = 0.85;

/** The names of a section are its heading, alone and with the title, and the links to it. */
const ENTRIES = MANUAL.sections.map(section => {
    const passages = section.passages.map(searchable);
    const names = [section.heading, `${section.title} ${section.heading}`, ...section.linkTexts]
        .map(searchable);

    return {
        section,
        passages,
        text: passages.join(''),
        title: searchable(section.title),
        names,
        ownNames: [searchable(section.heading || section.title), ...names.slice(2)].join(''),
    };
});
const AVERAGE_LENGTH = ENTRIES.reduce((sum, entry) => sum + entry.text.length, 0) / ENTRIES.length;
const VOCABULARY = new Set(knownStems.values());
const SYNONYMS = MANUAL.synonyms.map(terms => terms.map(term => stemsOf(term).join(' ')));
const SYNONYM_WORDS_MAX = Math.max(...SYNONYMS.flat().map(phrase => phrase.split(' ').length));

/**
 * Returns the stems that an unknown one may be the beginning of, or else a misspelling of.
 * @type {(stem: string) => string[]}
 */
function guessesFor(stem) {
    if (VOCABULARY.has(stem) || stem.length < 3 || /\d/.test(stem))
        return [];
    const longer = [...VOCABULARY].filter(known => known.startsWith(stem));
    if (longer.length > 0 || stem.length < 5)
        return longer;
    return [...VOCABULARY].filter(known => known[0] === stem[0] && isOneSlipApart(stem, known));
}

/**
 * Returns the term that begins the words, and how many of them it takes.
 * @type {(words: string[]) => [Term, number]}
 */
function firstTerm(words) {
    for (let count = Math.min(words.length, SYNONYM_WORDS_MAX); ; count--) {
        const typed = words.slice(0, count).join(' '),
            phrase = stemsOf(typed).join(' ');
        const synonyms = SYNONYMS.filter(group => group.includes(phrase)).flat();

        if (synonyms.length === 0 && count > 1)
            continue;
        const phrases = new Map(synonyms.length > 0 ?
            synonyms.map(synonym => [synonym, SYNONYM_WORTH]) :
            guessesFor(phrase).map(guess => [guess, GUESS_WORTH]));
        return [{ typed, phrases: phrases.set(phrase, 1) }, count];
    }
}

/** @type {(query: string) => Term[]} */
function termsOf(query) {
    const words = query.match(WORD) ?? [];
    /** @type {Term[]} */
    const all = [];

    for (let at = 0; at < words.length;) {
        const [term, count] = firstTerm(words.slice(at));
        all.push(term);
        at += count;
    }
    const telling = all.filter(term => !FILLERS.has(stemsOf(term.typed).join(' ')));
    const terms = telling.length > 0 ? telling : all;
    const pairs = all.slice(1).map((term, i) => [all[i], term])
        .filter(pair => pair.every(term => terms.includes(term)))
        .map(pair => stemsOf(`${pair[0].typed} ${pair[1].typed}`).join(' '));
    return [...terms, ...pairs.map(pair => ({ typed: '', phrases: new Map().set(pair, 1) }))];
}

/** @type {(term: Term, text: string) => number} */
function occurrences(term, text) {
    let sum = 0;

    for (const [phrase, worth] of term.phrases) {
        const needle = ` ${phrase} `;
        for (let at = text.indexOf(needle); at >= 0; at = text.indexOf(needle, at + 1))
            sum += worth;
    }
    return sum;
}

/** @type {(count: number) => number} From 0 to nearly 1. */
const saturated = count => count / (count + SATURATION);

/**
 * Returns how often each entry has the term, what the term is worth, and how much each page is
 * about it.
 * @param {Term} term
 */
function weigh(term) {
    const counts = ENTRIES.map(entry =>
        occurrences(term, entry.text) /
        (1 - LENGTH_DISCOUNT + LENGTH_DISCOUNT * entry.text.length / AVERAGE_LENGTH) +
        TITLE_WEIGHT * Math.min(1, occurrences(term, entry.title)) +
        NAME_WEIGHT * Math.min(2, occurrences(term, entry.ownNames)));
    const found = counts.filter(Boolean).length;
    const rarity = Math.log(1 + (ENTRIES.length - found + 0.5) / (found + 0.5));
    /** @type {Map<string, number>} */
    const byPage = new Map();

    for (const [i, { section }] of ENTRIES.entries())
        byPage.set(section.page, (byPage.get(section.page) ?? 0) + saturated(counts[i]));
    return { term, counts, found, byPage, worth: term.typed ? rarity : rarity * PAIR_WORTH };
}

/**
 * Returns which share of a name's words the terms account for.
 * @type {(name: string, terms: Term[]) => number}
 */
function shareMatched(name, terms) {
    /** @type {(text: string) => number} */
    const wordsOf = text => text.split(' ').filter(stem => /\D/.test(stem) && !FILLERS.has(stem))
        .length;
    const rest = terms.flatMap(term => [...term.phrases.keys()])
        .reduce((text, phrase) => text.replaceAll(` ${phrase} `, ' '), name);

    return 1 - wordsOf(rest) / Math.max(1, wordsOf(name));
}

/**
 * Scores the entry with the index `i`, and chooses its passage for the excerpt.
 * @type {(i: number, weighed: ReturnType<typeof weigh>[]) => Result[]}
 */
function resultAt(i, weighed) {
    const { section, passages, names } = ENTRIES[i];
    /** @type {(part: (one: typeof weighed[0]) => number) => number} */
    const total = part => weighed.reduce((sum, one) => sum + one.worth * part(one), 0);
    /** @type {(text: string) => number} */
    const worthIn = text =>
        total(({ term, counts }) => counts[i] && Math.min(1, occurrences(term, text)));
    const own = total(({ counts }) => saturated(counts[i]));

    if (own === 0)
        return [];
    const terms = weighed.map(({ term }) => term);
    const ofName = Math.max(...names.map(name => {
        const worth = worthIn(name);
        return worth && worth * (0.5 + shareMatched(name, terms) ** 2);
    }));
    const ofPassages = passages.map(worthIn),
        ofPassage = Math.max(0, ...ofPassages);
    const ofPage = total(({ byPage }) => saturated(byPage.get(section.page) ?? 0));
    const sum = own + NAME_WORTH * ofName + PASSAGE_WORTH * ofPassage + PAGE_WORTH * ofPage;
    // A section that has all terms goes before one that only repeats the rarest.
    const asked = weighed.filter(({ term }) => term.typed);
    const coverage = asked.filter(({ counts }) => counts[i] > 0).length / asked.length;

    return [{
        section,
        score: section.weight * sum * (1 + coverage),
        passage: section.passages[ofPassages.indexOf(ofPassage)] ?? '',
    }];
}

/**
 * Returns the matching sections, best first; the stems to mark in them; and the words of the query
 * that the manual does not have.
 * @type {(query: string) => {results: Result[], stems: Set<string>, absent: string[]}}
 */
function rank(query) {
    const all = termsOf(query).map(weigh),
        weighed = all.filter(({ found }) => found > 0);
    const results = ENTRIES.flatMap((_, i) => resultAt(i, weighed))
        .sort((a, b) => b.score - a.score);
    /** @type {Map<string, number>} */
    const discounts = new Map();
    for (const result of results) {
        const discount = discounts.get(result.section.page) ?? 1;
        result.score *= discount;
        discounts.set(result.section.page, discount * SAME_PAGE_DISCOUNT);
    }
    return {
        results: results.sort((a, b) => b.score - a.score),
        stems: new Set(weighed.flatMap(({ term }) => [...term.phrases.keys()])),
        absent: all.filter(({ found, term }) => !found && term.typed).map(({ term }) => term.typed),
    };
}
