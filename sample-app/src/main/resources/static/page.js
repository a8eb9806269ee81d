/** Creates an HTML element. Texts are never read as HTML. */
export function element(name, attributes, ...children) {
	const created = document.createElement(name);
	for (const [attribute, value] of Object.entries(attributes ?? {})) {
		created.setAttribute(attribute, value);
	}
	created.append(...children.filter((child) => child !== null && child !== undefined));
	return created;
}

/**
 * Makes a double click, or an Enter key that is held down, press a button only once. The repetition would hit what the
 * first press has put there, such as Stop in place of Run.
 */
export function ignoreRepeatedPresses() {
	const ignore = (event) => {
		if (event.target.closest('button, input')) {
			event.preventDefault();
			event.stopPropagation();
		}
	};
	addEventListener('click', (event) => event.detail > 1 && ignore(event), { capture: true });
	addEventListener('keydown', (event) => event.repeat && event.key === 'Enter' && ignore(event), { capture: true });
}

/** Shows a problem of the whole page, or removes it if there is no text. */
export function showProblem(text) {
	const problem = document.getElementById('problem');
	problem.hidden = !text;
	if (problem.textContent !== text) {
		problem.textContent = text;
	}
}

/**
 * Sends a request, and returns the JSON of the response. An error has a message for the user: the detail of a problem
 * that the application describes, or what to do if it does not answer. Its cause is that problem.
 */
export async function request(path, options) {
	let response;
	try {
		response = await fetch(path, options);
	}
	catch {
		throw new Error('The application does not answer. Start it again, and this page continues.');
	}
	const body = await response.json().catch(() => null);
	if (!response.ok) {
		throw new Error(body?.detail ?? `${path} answered with status ${response.status}.`, { cause: body });
	}
	return body;
}

/** Sends a request with a JSON body. */
export function post(path, value) {
	const headers = { 'Content-Type': 'application/json' };
	return request(path, { method: 'POST', headers, body: JSON.stringify(value) });
}
