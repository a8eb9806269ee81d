import { showCode } from './code.js';
import { isVisible } from './history.js';
import { element, post, request } from './page.js';
import { Timeline } from './timeline.js';

const HINT = 'Point at an event to read what happened. Quiet times are shortened.';
const REDRAW_MILLIS = matchMedia('(prefers-reduced-motion: reduce)').matches ? 1000 : 100;

/** One experiment: its description, the button that runs it, and what its latest run has shown. */
export class Experiment {

	#description;
	#page;
	#timeline;
	#starting = false;
	#run = null;
	#events = [];
	#lanes = [];

	/**
	 * @param description as the application describes it
	 * @param rival another experiment, to mark where the code differs; or null
	 * @param page its onChange learns that a run has begun or ended, and its onRefused that none could begin
	 */
	constructor(description, rival, page) {
		this.#description = description;
		this.#page = page;
		this.element = document.getElementById('experiment').content.firstElementChild.cloneNode(true);
		this.element.id = description.id;
		this.#find('h3').textContent = description.title;
		this.#find('.expectation').append(...description.expect.map((line) => element('p', null, line)));
		this.#find('.code').open = rival !== null;
		showCode(this.#find('code'), description.code, rival?.code);
		const picture = this.#find('.timeline');
		picture.setAttribute('aria-label', `Timeline of “${description.title}”. The arrow keys go from event to event.`);
		this.#timeline = new Timeline(picture, (event) => this.#inWords(event), (event) => this.#explain(event));
		this.#find('button').addEventListener('click', () => this.#run ? this.#stop() : this.#start());
		this.#showButton();
		if (description.unavailable) {
			this.#showProgress(description.unavailable, 'unavailable');
			this.allow(false);
		}
	}

	get busy() {
		return this.#starting || this.#run !== null;
	}

	/** Allows the user to start this experiment, or forbids it while another one runs. */
	allow(allowed) {
		const button = this.#find('button');
		const { unavailable } = this.#description;
		if (allowed && button.disabled && !unavailable) {
			// A refusal ends with the run that has caused it
			this.#showProgress('', '');
		}
		button.disabled = !allowed || Boolean(unavailable);
	}

	focus() {
		this.#find('button').focus();
	}

	async #start() {
		if (this.#starting) {
			// A disabled button would lose the focus
			return;
		}
		this.#starting = true;
		this.#page.onChange();
		this.#showProgress('Starting …', 'running');
		try {
			const { id } = await post('lab/runs', { experiment: this.#description.id });
			this.follow(id);
		}
		catch (error) {
			this.#showProgress(error.message, 'failed');
			if (error.cause?.status === 409) {
				this.#page.onRefused();
			}
		}
		this.#starting = false;
		this.#page.onChange();
	}

	/** Stops the run. Its verdict follows when all of its processes have ended. */
	#stop() {
		this.#showProgress('Stopping …', 'running');
		request(`lab/runs/${this.#run.id}`, { method: 'DELETE', keepalive: true })
			.catch((error) => this.#showProgress(error.message, 'failed'));
	}

	/** Shows a run from its beginning, whoever has started it. */
	follow(id) {
		if (this.#run) {
			this.#end('', '');
		}
		this.#events = [];
		this.element.dataset.run = id;
		this.#find('.run').hidden = true;
		this.#find('.verdict').hidden = true;
		this.#explain(null);
		const source = new EventSource(`lab/runs/${id}/events`);
		source.onmessage = (message) => this.#receive(JSON.parse(message.data));
		source.onerror = () => {
			if (source.readyState === EventSource.CLOSED) {
				this.#end('The application has ended this run.', 'failed');
			}
			else {
				this.#showProgress('The application does not answer. Trying again …', 'failed');
			}
		};
		this.#run = { id, source, began: performance.now(), clock: setInterval(() => this.#draw(), REDRAW_MILLIS) };
		this.#showButton();
		this.#page.onChange();
		this.#showProgress('Running …', 'running');
	}

	#receive(event) {
		// The run may have begun long before this page heard of it
		this.#run.began = Math.min(this.#run.began, performance.now() - event.at);
		if (event.kind === 'lanes') {
			this.#lanes = event.lanes;
			this.#find('.run').hidden = false;
		}
		if (event.kind === 'progress') {
			this.#showProgress(this.#inWords(event), 'running');
		}
		if (isVisible(event)) {
			// Processes report at their own pace
			this.#events = [...this.#events, event].sort((one, other) => one.at - other.at);
			this.#showProgress('Running …', 'running');
		}
		this.#showTable();
		if (event.kind === 'verdict') {
			this.#showVerdict(event);
			this.#end('', '');
		}
		this.#draw();
	}

	#draw() {
		this.#timeline.show(this.#lanes, this.#events, this.#run ? performance.now() - this.#run.began : 0);
	}

	#showTable() {
		this.#find('.events tbody').replaceChildren(...this.#events.map((event) => {
			const seconds = ((event.at - this.#events[0].at) / 1000).toFixed(2);
			return element('tr', null, ...[`${seconds} s`, this.#laneName(event), event.text, event.token]
				.map((text) => element('td', null, String(text ?? ''))));
		}));
	}

	#showVerdict(event) {
		const verdict = this.#find('.verdict');
		verdict.className = `verdict ${event.outcome}`;
		verdict.querySelector('p').textContent = event.text;
		verdict.querySelector('dl').replaceChildren(...event.facts.map((fact) =>
			element('div', null, element('dt', null, fact.name),
				element('dd', { class: fact.value.length > 12 ? 'long' : 'short' }, fact.value))));
		verdict.querySelector('dl').hidden = event.facts.length === 0;
		verdict.hidden = false;
		announce(event.text);
	}

	#end(text, state) {
		this.#run.source.close();
		clearInterval(this.#run.clock);
		this.#run = null;
		this.#showProgress(text, state);
		this.#showButton();
		this.#page.onChange();
	}

	#showButton() {
		this.#find('button').replaceChildren(this.#run ? 'Stop' : 'Run',
			element('span', { class: 'unseen' }, ` “${this.#description.title}”`));
		this.element.classList.toggle('running', this.#run !== null);
	}

	#showProgress(text, state) {
		const progress = this.#find('.progress');
		if (text && progress.textContent !== text) {
			announce(text);
		}
		progress.textContent = text;
		progress.className = `progress ${state}`;
	}

	#explain(event) {
		this.#find('.description').textContent = event ? this.#inWords(event) : HINT;
	}

	#inWords(event) {
		const lane = this.#laneName(event);
		return lane ? `${lane}: ${event.text}` : event.text;
	}

	#laneName(event) {
		return this.#lanes.find((lane) => lane.id === event.lane)?.name;
	}

	#find(selector) {
		return this.element.querySelector(selector);
	}

}

/** Screen readers hear of progress and of the verdict, and not of every event. */
function announce(text) {
	document.getElementById('announcement').textContent = text;
}
