import { Experiment } from './experiment.js';
import { request, showProblem } from './page.js';

/** These two are the story of this page, side by side. */
const PAUSES = ['pause-efficiency', 'pause-correctness'];

const experiments = new Map();

/** Shows all experiments. One runs at a time, and its run belongs to the application, so it outlives the page. */
export function showExperiments(descriptions) {
	const pauses = PAUSES.map((id) => descriptions.find((description) => description.id === id)).filter(Boolean);
	const others = descriptions.filter((description) => !pauses.includes(description));
	const page = { onChange: allowOneRun, onRefused: async () => (await joinRun())?.focus() };
	for (const [section, members] of [['pauses', pauses], ['faults', others]]) {
		document.getElementById(section).hidden = members.length === 0;
		for (const description of members) {
			const rival = (members === pauses) ? pauses.find((other) => other !== description) : null;
			const experiment = new Experiment(description, rival, page);
			experiments.set(description.id, experiment);
			document.querySelector(`#${section} .experiments`).append(experiment.element);
		}
	}
	joinRun();
	// Going back restores the page as it was, and a run may have begun since
	addEventListener('pageshow', (event) => event.persisted && joinRun());
}

function allowOneRun() {
	const idle = ![...experiments.values()].some((experiment) => experiment.busy);
	experiments.forEach((experiment) => experiment.allow(idle || experiment.busy));
}

/** Shows the run that is under way, if there is one, and returns its experiment. */
async function joinRun() {
	try {
		const [run] = await request('lab/runs');
		const experiment = experiments.get(run?.experiment);
		experiment?.follow(run.id);
		return experiment;
	}
	catch (error) {
		showProblem(error.message);
	}
}
