import { showCode } from './code.js';
import { showComments } from './comments.js';
import { showEditors } from './editors.js';
import { Experiment } from './experiment.js';
import { watchLocks } from './locks.js';
import { request, showProblem } from './page.js';

/** These two are the story of this page, side by side. */
const PAUSES = ['pause-efficiency', 'pause-correctness'];

async function start() {
	try {
		const [descriptions, code] = await Promise.all([request('lab/experiments'), request('lab/code')]);
		const pauses = PAUSES.map((id) => descriptions.find((description) => description.id === id)).filter(Boolean);
		const others = descriptions.filter((description) => !pauses.includes(description));
		const experiments = [];
		for (const [section, members] of [['pauses', pauses], ['faults', others]]) {
			document.getElementById(section).hidden = members.length === 0;
			for (const description of members) {
				const rival = (members === pauses) ? pauses.find((other) => other !== description) : null;
				const experiment = new Experiment(description, rival, (running) => experiments
					.filter((other) => other !== experiment)
					.forEach((other) => other.allow(!running)));
				experiments.push(experiment);
				document.querySelector(`#${section} .experiments`).append(experiment.element);
			}
		}
		showComments();
		showEditors();
		for (const [id, source] of Object.entries(code)) {
			showCode(document.querySelector(`#${id} code`), source);
		}
		document.getElementById('forms').hidden = false;
		watchLocks();
	}
	catch (error) {
		showProblem(error.message);
		setTimeout(start, 2000);
	}
}

start();
