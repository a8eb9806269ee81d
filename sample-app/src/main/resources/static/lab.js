import { showCode } from './code.js';
import { showComments } from './comments.js';
import { showEditors } from './editors.js';
import { showExperiments } from './experiments.js';
import { watchLocks } from './locks.js';
import { ignoreRepeatedPresses, request, showProblem } from './page.js';

async function start() {
	try {
		const [descriptions, code] = await Promise.all([request('lab/experiments'), request('lab/code')]);
		showExperiments(descriptions);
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

ignoreRepeatedPresses();
start();
