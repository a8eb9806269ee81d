import { element, post } from './page.js';

/** Lets the visitor send a comment twice, after a success or after a failure, and shows both responses. */
export function showComments() {
	const form = document.querySelector('#comments form');
	const responses = document.querySelector('#comments .responses');
	form.addEventListener('submit', async (event) => {
		event.preventDefault();
		const comment = { text: form.elements.text.value };
		// As the same visitor, this press would be a duplicate of the previous one
		const visitor = Math.random().toString(36).slice(2);
		const fail = event.submitter.value === 'retry';
		const [first, second] = fail ? ['First attempt', 'Retry'] : ['First click', 'Second click'];
		// A late response to an earlier press goes to its own element, which is gone
		const shown = element('div');
		responses.replaceChildren(shown);
		// One after the other: the second of two simultaneous requests may arrive first
		shown.append(await send(first, comment, { visitor, fail }), await send(second, comment, { visitor }));
	});
}

async function send(name, comment, parameters) {
	try {
		const { id } = await post(`lab/comments?${new URLSearchParams(parameters)}`, comment);
		return response('safe', `${name}: 200. Saved as comment ${id}.`);
	}
	catch (error) {
		const status = error.cause?.status;
		return response((status === 409) ? '' : 'damage', `${name}: ${status ?? 'failed'}. ${error.message}`);
	}
}

function response(outcome, text) {
	return element('div', { class: `verdict ${outcome}` }, element('p', null, text));
}
