import { readSpans, tokenFormat } from './history.js';

/** The signs of events that have no duration, and a word for each. */
export const SIGNS = {
	'write-accepted': ['M-3.5 .5 L-1 3 L4 -2.5', 'accepted'],
	'write-refused': ['M-3 -3 L3 3 M3 -3 L-3 3', 'refused'],
	'fault': ['M1 -5 L-3 1 L3 -1 L-1 5', 'fault'],
	'expired': ['M0 -4 L0 0 L3 2', 'lock expires'],
	'busy': ['M-3 0 L3 0', 'busy']
};

const NAMES_BESIDE = 480;
const CHART = 120;
const PADDING = 12;
const SIGN_DISTANCE = 22;

/** Returns where everything is in a picture of this width. */
export function layOut(allLanes, events, now, width) {
	const wide = width >= NAMES_BESIDE;
	const left = wide ? 24 + 7 * Math.max(...allLanes.map((lane) => lane.name.length)) : 0;
	const laneHeight = wide ? 50 : 62;
	const measured = events.filter((event) => ['throughput', 'average'].includes(event.kind));
	const lanes = (measured.length === 0) ? allLanes
		: allLanes.filter((lane) => events.some((event) => event.lane === lane.id && !measured.includes(event)));
	const height = lanes.length * laneHeight + (measured.length > 0 ? CHART : 0);
	const highest = Math.max(...measured.map((event) => event.value));
	const start = events[0]?.at ?? 0;
	const end = Math.max(now, events.at(-1)?.at ?? 0, start + 1);
	const x = scaleTime([...events.map((event) => event.at), end], left + PADDING, width - PADDING);
	return {
		width, height, left, start, end, lanes, measured, x,
		nameOffset: wide ? 4 : -30,
		y: (lane) => (lanes.findIndex((other) => other.id === lane) + 1) * laneHeight - 18,
		chartY: (value) => height - share(value, highest) * (CHART - 30),
		signs: new Map(lanes.flatMap((lane) =>
			placeSigns(events.filter((event) => event.lane === lane.id && event.kind in SIGNS), x, width - PADDING))),
		spans: readSpans(events),
		shorten: tokenFormat(events)
	};
}

/**
 * Returns a function from a time to its place. Long quiet times are shortened, because what matters often happens
 * within milliseconds.
 */
function scaleTime(times, left, right) {
	const stops = [...new Set(times)];
	const places = [0];
	stops.slice(1).forEach((time, index) => places.push(places[index] + (time - stops[index]) ** 0.4));
	return (at) => {
		const next = stops.findIndex((stop) => stop >= at);
		if (next <= 0) {
			return (next === 0) ? left : right;
		}
		const between = share(at - stops[next - 1], stops[next] - stops[next - 1]);
		const place = places[next - 1] + between * (places[next] - places[next - 1]);
		return left + (right - left) * share(place, places.at(-1));
	};
}

/** Returns where a value is on a scale, from 0 to 1. A scale has no extent while all of its values are 0. */
function share(value, extent) {
	return (extent > 0) ? value / extent : 0;
}

/** Returns the place of each sign in a lane: at its time if possible, and beside the others. */
function placeSigns(events, x, limit) {
	const places = [];
	for (const event of events) {
		places.push(Math.max(x(event.at), (places.at(-1) ?? 0) + SIGN_DISTANCE));
	}
	for (let index = places.length - 1; index >= 0; index--) {
		places[index] = Math.min(places[index], (places[index + 1] ?? limit + SIGN_DISTANCE) - SIGN_DISTANCE);
	}
	return events.map((event, index) => [event, places[index]]);
}
