import { element, request, showProblem } from './page.js';

const LOCKS_MILLIS = 1000;
const ASSUMPTIONS_MILLIS = 30_000;
const FINDINGS = { VIOLATED: 'Broken', HOLDS: 'Holds', UNCHECKED: 'Not checked' };

/** Keeps the tables of locks and assumptions up to date for as long as the page is visible. */
export function watchLocks() {
	repeat(LOCKS_MILLIS, async () => showLocks(await request('actuator/locks')));
	repeat(ASSUMPTIONS_MILLIS, async () => showAssumptions(await request('actuator/locks/assumptions')));
}

async function repeat(millis, action) {
	if (!document.hidden) {
		try {
			await action();
			showProblem('');
		}
		catch (error) {
			showProblem(error.message);
		}
	}
	setTimeout(() => repeat(millis, action), millis);
}

function showLocks({ allInstances, failure }) {
	const rows = (allInstances ?? []).map((lock) => element('tr', null,
		element('th', { scope: 'row' }, lock.key),
		element('td', null, lock.holder?.name ?? lock.holder?.instance ?? lock.owner),
		element('td', null, lock.holder?.since ? new Date(lock.holder.since).toLocaleTimeString() : ''),
		element('td', null, seconds(lock.holder?.remaining)),
		element('td', null, String(lock.token ?? 'none'))));
	if (rows.length === 0) {
		const reason = failure ?? 'Nobody holds a lock now. Run an experiment, and watch this table.';
		rows.push(element('tr', null, element('td', { colspan: 5, class: 'empty' }, reason)));
	}
	document.querySelector('#locks tbody').replaceChildren(...rows);
}

function showAssumptions({ assumptions }) {
	const order = Object.keys(FINDINGS);
	const items = assumptions.toSorted((one, other) => order.indexOf(one.finding) - order.indexOf(other.finding))
		.map((assumption) => element('li', { class: assumption.finding.toLowerCase() },
			element('strong', null, FINDINGS[assumption.finding]),
			element('div', null,
				element('p', null, assumption.statement),
				assumption.finding === 'VIOLATED' ? remedy(assumption) : null)));
	document.querySelector('#assumptions ul').replaceChildren(...items);
}

function remedy(assumption) {
	return element('p', { class: 'remedy' }, `${assumption.evidence}. Fix: `, element('code', null, assumption.remedy));
}

/** Returns the seconds of an ISO 8601 duration: PT1M3.5S is 63 s. */
function seconds(duration) {
	const [, hours, minutes, rest] = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/.exec(duration ?? '') ?? [];
	return duration ? `${Math.floor((hours ?? 0) * 3600 + (minutes ?? 0) * 60 + Number(rest ?? 0))} s` : '';
}
