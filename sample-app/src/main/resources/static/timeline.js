import { isStale } from './history.js';
import { layOut, SIGNS } from './layout.js';

const BAR = 20;
const AXIS = 28;
const TICK_DISTANCE = 52;
/** Where the baseline of a text is, from the middle of its lane. */
const BESIDE = 4;
const ABOVE = -16;
const BELOW = 22;
const STALE_SIGN = 'M0 -4.5 L0 1 M0 4 L0 4.1';
const STEPS = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };

/**
 * Draws the events of one run: a lane for each process, store and resource, from left to right in time. The Tab key
 * stops once at the picture, and the arrow keys go from event to event.
 */
export class Timeline {

	#svg;
	#describe;
	#layers;
	#groups;
	#shown = { lanes: [], events: [], now: 0 };
	#selected = null;

	/**
	 * @param svg the element to draw in
	 * @param describe returns an event in words
	 * @param onSelect receives the event that the user points at, or null
	 */
	constructor(svg, describe, onSelect) {
		this.#svg = svg;
		this.#describe = describe;
		this.#clear();
		const select = (target) => {
			const group = target?.closest?.('.event');
			this.#selected?.classList.remove('selected');
			this.#selected = svg.contains(group) ? group : null;
			this.#selected?.classList.add('selected');
			onSelect([...this.#groups].find(([, shown]) => shown === this.#selected)?.[0] ?? null);
		};
		svg.addEventListener('pointerover', (pointer) => select(pointer.target));
		svg.addEventListener('pointerleave', () => select(document.activeElement));
		svg.addEventListener('focusin', (focus) => select(focus.target));
		svg.addEventListener('focusout', () => select(null));
		svg.addEventListener('click', (click) => click.target.closest('.event')?.focus());
		svg.addEventListener('keydown', (key) => this.#move(key));
		new ResizeObserver(() => this.#draw()).observe(svg);
	}

	/**
	 * Shows a run.
	 * @param lanes from top to bottom
	 * @param events in the order of their times
	 * @param now until when to draw what has not ended yet; 0 if the run is over
	 */
	show(lanes, events, now) {
		if (events.length === 0) {
			this.#clear();
		}
		Object.assign(this.#shown, { lanes, events, now });
		this.#draw();
	}

	#clear() {
		this.#layers = Object.fromEntries(['ground', 'spans', 'pauses', 'signs', 'labels']
			.map((name) => [name, svgElement('g', { class: name })]));
		this.#svg.replaceChildren(...Object.values(this.#layers));
		this.#groups = new Map();
	}

	#draw() {
		const { lanes, events, now } = this.#shown;
		const width = this.#svg.clientWidth;
		if (width === 0 || lanes.length === 0) {
			return;
		}
		const view = layOut(lanes, events, now, width);
		this.#svg.setAttribute('height', view.height + AXIS);
		this.#layers.ground.replaceChildren(...drawGround(view, events), ...drawChart(view));
		for (const event of events) {
			const span = view.spans.find((candidate) => candidate.event === event);
			if (!this.#groups.has(event)) {
				this.#groups.set(event, this.#addGroup(event, span));
			}
			this.#groups.get(event).replaceChildren(...(span ? drawSpan(view, span) : drawMoment(view, event)));
		}
		this.#drawLabels(view, events);
	}

	#addGroup(event, span) {
		const group = svgElement('g', {
			class: `event ${event.kind}`,
			role: 'img',
			'aria-label': this.#describe(event),
			tabindex: (this.#groups.size === 0) ? 0 : -1
		});
		this.#layers[(event.kind === 'paused') ? 'pauses' : span ? 'spans' : 'signs'].append(group);
		return group;
	}

	/** Writes what fits: above the bars of a lane from left to right, and around its signs. */
	#drawLabels(view, events) {
		this.#layers.labels.replaceChildren();
		const free = {};
		for (const event of events) {
			const sign = view.signs.get(event);
			const next = sign && [...view.signs].find(([other, x]) => other.lane === event.lane && x > sign)?.[1];
			const isLast = event.lane === view.lanes.at(-1)?.id;
			for (const words of findWords(view, event)) {
				const label = text(`label ${event.kind} ${isStale(event, view.spans) ? 'stale' : ''}`, 0, 0, words);
				this.#layers.labels.append(label);
				const length = label.getComputedTextLength();
				const last = view.width - length;
				const middle = Math.min(sign - length / 2, last);
				const places = sign
					? [[sign + 13, BESIDE], [sign - 13 - length, BESIDE], [middle, ABOVE], ...(isLast ? [[middle, BELOW]] : [])]
					: [[Math.max(view.x(event.at), free[event.lane + ABOVE] ?? 0), ABOVE], [last, ABOVE]];
				const place = places.find(([x, y]) => x >= (free[event.lane + y] ?? view.left)
					&& x <= ((y === BESIDE && next) ? next - 12 - length : last));
				if (place) {
					label.setAttribute('x', place[0]);
					label.setAttribute('y', view.y(event.lane) + place[1]);
					free[event.lane + place[1]] = place[0] + length + 6;
					break;
				}
				label.remove();
			}
			if (sign) {
				free[event.lane + BESIDE] = Math.max(free[event.lane + BESIDE] ?? 0, sign + 16);
			}
		}
	}

	#move(key) {
		const { events } = this.#shown;
		const current = events.findIndex((event) => this.#groups.get(event) === key.target);
		const next = this.#groups.get(events[current + STEPS[key.key]]);
		if (next) {
			key.preventDefault();
			key.target.setAttribute('tabindex', -1);
			next.setAttribute('tabindex', 0);
			next.focus();
		}
	}

}

function drawGround(view, events) {
	const ticks = [];
	for (const { at } of events) {
		const x = view.x(at);
		if (x >= (ticks.at(-1)?.x ?? -TICK_DISTANCE) + TICK_DISTANCE) {
			ticks.push({ x, seconds: (at - view.start) / 1000 });
		}
	}
	return [
		...ticks.flatMap(({ x, seconds }) => [
			line('grid', x, 0, x, view.height),
			text('tick', Math.min(Math.max(x, 17), view.width - 22), view.height + 20, `${seconds.toFixed(2)} s`)
		]),
		...view.lanes.flatMap((lane) => [
			line('lane', view.left, view.y(lane.id), view.width, view.y(lane.id)),
			text('lane-name', 0, view.y(lane.id) + view.nameOffset, lane.name)
		])
	];
}

/** Draws a bar while a lock is held. Its outline goes on while the holder does not know that the lock has expired. */
function drawSpan(view, span) {
	const y = view.y(span.lane);
	const x = view.x(span.start);
	const end = Math.max(x + 3, view.x(span.end ?? Infinity));
	if (span.kind === 'waiting') {
		return [line('wait', x, y, end, y)];
	}
	const bar = (name, to) => svgElement('rect', { class: name, x, y: y - BAR / 2, width: to - x, height: BAR, rx: 4 });
	if (span.kind === 'paused') {
		const length = `${(((span.end ?? view.end) - span.start) / 1000).toFixed(1)} s`;
		const label = text('pause-length', (x + end) / 2, y + BESIDE, `stopped ${length}`);
		return (end - x > 90) ? [bar('bar', end), label] : [bar('bar', end)];
	}
	const expired = Math.max(x + 3, view.x(span.expired ?? Infinity));
	return (expired < end) ? [bar('expired', end), bar('bar', expired)] : [bar('bar', end)];
}

function drawMoment(view, event) {
	const x = view.x(event.at);
	if (event.kind === 'throughput') {
		return [svgElement('circle', { cx: x, cy: view.chartY(event.value), r: 3 })];
	}
	if (event.kind === 'average') {
		return [line('mean', view.x(event.since), view.chartY(event.value), x, view.chartY(event.value))];
	}
	const y = view.y(event.lane);
	if (event.kind === 'read') {
		return [svgElement('circle', { cx: x, cy: y, r: 4 })];
	}
	if (!(event.kind in SIGNS)) {
		return [line('end', x, y - BAR / 2 - 2, x, y + BAR / 2 + 2)];
	}
	// Leads from a write to its writer, and from the end of an entry to the holder that does not know it
	const other = event.from ?? view.spans.find((span) => span.expiry === event)?.lane;
	const stale = isStale(event, view.spans);
	const sign = view.signs.get(event);
	return [
		...(other ? [line(stale ? 'link stale' : 'link', x, view.y(other) + BAR / 2, sign, y)] : []),
		svgElement('circle', { class: stale ? 'stale' : '', cx: sign, cy: y, r: 9 }),
		svgElement('path', { d: stale ? STALE_SIGN : SIGNS[event.kind][0], transform: `translate(${sign} ${y})` })
	];
}

/** Draws the throughput of each series as a line, and names its average once that is known. */
function drawChart(view) {
	return [...new Set(view.measured.map((event) => event.series))].flatMap((series, index) => {
		const points = view.measured.filter((event) => event.series === series && event.kind === 'throughput');
		const average = view.measured.find((event) => event.series === series && event.kind === 'average');
		const values = points.map((event) => event.value);
		return [
			svgElement('polyline', {
				class: `series series-${index}`,
				points: points.map((event) => `${view.x(event.at)},${view.chartY(event.value)}`).join(' ')
			}),
			// The names begin at the edges, because on a phone they are wider than their series
			text(`series-name ${index ? 'right' : ''}`, index ? view.width : view.left, view.chartY(Math.max(...values)) - 10,
				average ? `${series}: ${average.value.toLocaleString('en')}/s` : series)
		];
	});
}

/** Returns the words for an event in the picture, the best ones first. */
function findWords(view, event) {
	if (event.kind === 'acquired') {
		return (event.token === undefined) ? [event.text, 'locked'] : [`token ${view.shorten(event.token)}`];
	}
	return (event.kind in SIGNS) ? [event.text, SIGNS[event.kind][1]] : [];
}

function line(name, x1, y1, x2, y2) {
	return svgElement('line', { class: name, x1, y1, x2, y2 });
}

function text(name, x, y, content) {
	return svgElement('text', { class: name, x, y }, content);
}

function svgElement(name, attributes, ...children) {
	const created = document.createElementNS('http://www.w3.org/2000/svg', name);
	Object.entries(attributes).forEach(([attribute, value]) => created.setAttribute(attribute, value));
	created.append(...children);
	return created;
}
