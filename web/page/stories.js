// The fourth question: what happened last, and why? One story for each cause, the newest first.
import { path, problemOf, read } from './api.js';
import { ago } from './clock.js';
import { h } from './dom.js';
import { button, counted, mark, prose, sentence } from './parts.js';
import { isSilent } from './shown.js';
import { redraw, state } from './state.js';
import { effectText, showStory } from './story.js';

/** @typedef {import('./dom.js').View} View */

const EFFECTS_SHOWN = 4;
const PAGE = 20;

/** @type {Story[]} Once "Earlier…" was used: all that is listed, so that no gap opens later. */
let kept = [];
/** The words below the list instead of "Earlier…", or beside it. */
let end = { reached: false, text: '' };

/** @type {(newest: Story[]) => Story[]} */
function listed(newest) {
    if (state.atMs !== null || kept.length === 0)
        return newest;
    const joint = kept.findIndex(story => story.id === newest.at(-1)?.id);
    if (joint < 0)
        end = { reached: false, text: '' };
    kept = joint < 0 ? [] : [...newest, ...kept.slice(joint + 1)];
    return joint < 0 ? newest : kept;
}

/** @type {(stories: Story[]) => Promise<void>} */
async function fetchEarlier(stories) {
    try {
        const { id } = stories[stories.length - 1];
        /** @type {Story[]} */
        const earlier = await read(path`/stories?before=${id}&limit=${PAGE}`);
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
            h('p.quiet', {}, story.stamp_ms && `${ago(story.stamp_ms)}. `,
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
        h('ol.stack', {}, all.map(storyView)),
        present && !end.reached && button('Earlier…', () => fetchEarlier(all), 'link more'),
        present && end.text && h('p.quiet.more', {}, end.text),
    ];
}
