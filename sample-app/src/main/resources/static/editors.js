import { post, request } from './page.js';

const STATUS_MILLIS = 1000;
const MESSAGES = {
	open: { done: 'Opened, and locked for one minute.', failed: 'Not opened.' },
	save: { done: 'Saved and closed.', failed: 'Not saved.' },
	extend: { done: 'Extended. The minute starts over.', failed: 'Not extended.' },
	expire: { done: 'The lock gets one more second. Your text stays here.', failed: 'Not shortened.' },
	close: { done: 'Closed without saving.', failed: 'Closed without saving.' }
};

/** Shows two editors, and keeps the state of their document up to date for as long as the page is visible. */
export function showEditors() {
	document.querySelector('#drafts .editors')
		.append(new Editor('First editor', 'Alice').element, new Editor('Second editor', 'Bob').element);
	watchStatus();
}

/** One editor. It knows only what the application has told it, like an editor in another browser. */
class Editor {

	/** The version that this editor has opened, or null while it is closed. */
	#version = null;
	#waiting = false;

	constructor(title, name) {
		this.element = document.getElementById('editor').content.firstElementChild.cloneNode(true);
		this.#find('legend').textContent = title;
		this.#find('input').value = name;
		for (const button of this.element.querySelectorAll('button')) {
			button.addEventListener('click', () => this.#perform(button.value));
		}
		this.#show(null);
	}

	async #perform(action) {
		if (this.#waiting) {
			// A disabled button would lose the focus
			return;
		}
		this.#waiting = true;
		const name = this.#find('input').value;
		let draft;
		let failure;
		try {
			draft = await post(`lab/draft/${action}`,
				(action === 'save') ? { name, text: this.#find('textarea').value, version: this.#version } : { name });
		}
		catch (error) {
			failure = error.cause?.holder ? describe(error.cause.holder) : error.message;
		}
		if (action === 'open' && !failure) {
			this.#show(draft);
			this.#find('textarea').focus();
		}
		// A refused save keeps the text. An editor that has lost its lock can still close
		if (action === 'close' || (action === 'save' && !failure)) {
			this.#show(null);
			this.#find('[value=open]').focus();
		}
		const { done, failed } = MESSAGES[action];
		this.#find('.progress').textContent = failure ? `${failed} ${failure}` : done;
		this.#find('.progress').classList.toggle('failed', Boolean(failure));
		this.#waiting = false;
		showStatus();
	}

	#show(draft) {
		const open = draft !== null;
		this.#version = draft?.version ?? null;
		this.#find('input').readOnly = open;
		this.#find('textarea').readOnly = !open;
		this.#find('textarea').value = draft?.text ?? '';
		for (const button of this.element.querySelectorAll('button')) {
			button.hidden = (button.value === 'open') === open;
		}
	}

	#find(selector) {
		return this.element.querySelector(selector);
	}

}

async function watchStatus() {
	if (!document.hidden) {
		await showStatus();
	}
	setTimeout(watchStatus, STATUS_MILLIS);
}

async function showStatus() {
	try {
		const { text, holder, unavailable } = await request('lab/draft');
		setText('.holder', unavailable ?? (holder ? describe(holder) : 'Nobody holds the lock.'));
		setText('.stored', text);
		document.querySelectorAll('#drafts .editor').forEach((editor) => editor.disabled = Boolean(unavailable));
	}
	catch (error) {
		setText('.holder', error.message);
	}
}

function describe({ name, until }) {
	return name ? `${name} holds the lock until ${new Date(until).toLocaleTimeString()}.` : 'A call holds the lock.';
}

/** An unchanged text keeps the visitor's selection. */
function setText(selector, text) {
	const target = document.querySelector(`#drafts ${selector}`);
	if (target.textContent !== text) {
		target.textContent = text;
	}
}
