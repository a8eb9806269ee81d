import { element, post } from './page.js';

/** Lets the visitor send a comment twice, at the same time or after a failure, and shows both responses. */
export function showComments() {
	const form = document.querySelector('#comments form');
	const responses = document.querySelector('#comments .responses');
	// A real double click would replace the responses before the visitor has read them
	form.addEventListener('click', (event) => {
		if (event.detail > 1) {
			event.preventDefault();
		}
	});
	form.addEventListener('submit', async (event) => {
		event.preventDefault();
		const comment = { text: form.elements.text.value };
		responses.replaceChildren(...(event.submitter.value === 'twice')
			? await Promise.all([send('First click', comment), send('Second click', comment)])
			: [await send('First attempt', comment, true), await send('Retry', comment)]);
	});
}

async function send(name, comment, fail = false) {
	try {
		const { id } = await post(`lab/comments?fail=${fail}`, comment);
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
