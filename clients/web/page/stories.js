// The fourth question: what happened last, and why? One story for each cause, the newest first.
import { path, problemOf, read } from './api.js';
import { ago } from './clock.js';
import { h } from './dom.js';
import { button, counted, mark, prose, sentence } from './parts.js';
import { doubtStory, isSilent } from './shown.js';
import { isLive, redraw, state } from './state.js';
import { effectText, showStory } from './story.js';

/** @typedef {import('./dom.js').View} View */

const EFFECTS_SHOWN = 4;
const PAGE = 20;
/** The overview has so many stories, unless the node keeps fewer. */
const NEWEST = 10;

/** @type {Story[]} Once "Earlier…" was used: all that is listed, so that no gap opens later. */
let kept = [];
/** The words below the list instead of "Earlier…", or beside it. */
let end = { reached: false, text: '' };

/**
 * Joins the newest stories and the kept ones. A story that goes on rises, and leaves its old place.
 * @type {(newest: Story[]) => Story[]}
 */
function listed(newest) {
    if (state.atMs !== null || kept.length === 0)
        return newest;
    const lowest = newest[newest.length - 1].position;
    const ids = new Set(newest.map(story => story.id));

    if (lowest > kept[0].position) {
        // More has happened than the overview lists: stories between the two would be missing.
        end = { reached: false, text: '' };
        kept = [];
        return newest;
    }
    kept = [...newest, ...kept.filter(story => story.position < lowest && !ids.has(story.id))];
    return kept;
}

/** @type {(stories: Story[]) => Promise<void>} */
async function fetchEarlier(stories) {
    try {
        const { position } = stories[stories.length - 1];
        /** @type {Story[]} */
        const earlier = await read(path`/stories?before=${position}&limit=${PAGE}`);
        const reached = earlier.length < PAGE;
        kept = [...stories, ...earlier];
        end = { reached, text: reached ? 'Nothing earlier is kept.' : '' };
    } catch (error) {
        end = { reached: false, text: problemOf(error).message };
    }
    redraw();
}

/** @type {(story: Story) => View} */
function storyView(story) {
    const effects = (story.effects ?? []).slice(0, EFFECTS_SHOWN);
    const more = (story.count ?? 0) - effects.length;
    const title = state.atMs === null ? button(story.title ?? 'Something happened',
        () => showStory(story), 'name') : story.title;

    return h('li.card.story', { key: story.id }, mark(story.mark),
        h('div.words', {}, h('h3', {}, title),
            h('p.quiet', {}, story.latest_ms && `${ago(story.latest_ms)}. `,
                prose(sentence(story.text))),
            effects.map(effect => h('p.effect', {}, mark(effect.mark),
                h('span', {}, effect.group, ' ', h('span.quiet', {}, effectText(effect))))),
            more > 0 && h('p.quiet', {}, `and ${counted(more, 'more group')}`)));
}

/** @type {(overview: Overview) => View} */
export function storiesView({ stories }) {
    if (!stories)
        return null;
    if (stories.length === 0)
        return h('p.nothing', {}, 'Nothing yet.');
    const all = listed(stories),
        present = state.atMs === null && !isSilent();
    return [
        h('ol.stack', {},
            (isLive() || state.atMs !== null ? all : all.map(doubtStory)).map(storyView)),
        present && all.length >= NEWEST && !end.reached &&
        button('Earlier…', () => fetchEarlier(all), 'link more'),
        present && end.text && h('p.quiet.more', {}, end.text),
    ];
}
