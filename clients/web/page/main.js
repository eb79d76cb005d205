// Starts the page, and draws its parts whenever the state has changed or a second has passed.
import { addressed } from './address.js';
import { oneAtATime } from './api.js';
import { careView } from './care.js';
import { drawDialogs } from './dialog.js';
import { byId, h, patch, rememberFocus } from './dom.js';
import { definingView } from './edit_buttons.js';
import { foundView, startFinding } from './find.js';
import { startFollowing } from './follow.js';
import { barView, factsView, tabTitle, verdictView } from './header.js';
import { checkSession, loginView, sessionEnded, startSession } from './login.js';
import { outcomesView } from './outcome.js';
import { pastView, readMoment } from './past.js';
import { legendView, placesView } from './places.js';
import { shown } from './shown.js';
import { on, state } from './state.js';
import { storiesView } from './stories.js';
import { readSubject } from './subject.js';

const CHECK_SESSION_MS = 5000;

/** @type {Record<string, (overview: Overview) => import('./dom.js').View>} By element. */
const VIEWS = {
    past: pastView,
    bar: barView,
    verdict: verdictView,
    facts: factsView,
    care: careView,
    defining: definingView,
    found: foundView,
    places: placesView,
    legend: legendView,
    stories: storiesView,
    outcomes: outcomesView,
};

function draw() {
    const restoreFocus = rememberFocus(),
        loggedOut = state.login !== null;
    const overview = loggedOut ? {} : shown();

    byId('console').hidden = loggedOut;
    byId('login').hidden = !loggedOut;
    patch(byId('login'), loggedOut && loginView);
    byId('places-section').hidden = !overview.nodes;
    byId('stories-section').hidden = !overview.stories;
    byId('outcomes').hidden = state.atMs !== null; // They speak of the present.
    document.title = tabTitle(overview);
    for (const [id, view] of Object.entries(VIEWS)) {
        // An answer that one part cannot read must not take the other parts with it.
        try {
            patch(byId(id), view(overview));
        } catch (error) {
            patch(byId(id), h('p.quiet', {}, 'This part cannot be shown.'));
            reportError(error);
        }
    }
    drawDialogs();
    restoreFocus();
}

function readAddress() {
    readMoment();
    if (addressed('token') === null)
        readSubject();
    else
        startSession();
}

on('draw', draw);
on('refused', sessionEnded);
on('entered', readSubject);
addEventListener('hashchange', readAddress);
setInterval(oneAtATime(checkSession), CHECK_SESSION_MS);
setInterval(() => document.hidden || draw(), 1000);
startFollowing();
startFinding();
startSession();
readMoment();
