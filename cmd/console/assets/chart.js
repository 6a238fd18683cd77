// Line charts.

import {h} from './dom.js';
import * as format from './format.js';
import {redraw} from './state.js';
import {card, swatch} from './widgets.js';

const day = 86_400_000;
let pointer = null; // the pointer's position in all charts, from 0 to 1

function axisMaximum(highest, unit) {
  if (unit === format.seconds && highest < 0.001) return 0.001;
  if (!highest) return 2;
  if (unit === format.bytes) return 2 ** Math.ceil(Math.log2(highest));
  const magnitude = 10 ** Math.floor(Math.log10(highest));
  return magnitude * [2, 4, 6, 8, 10, 20].find((step) => step * magnitude > highest);
}

// Returns the labels of the y axis, and the height of a value from 0 to 1. A spike of latency would flatten all other
// values, so it makes the scale logarithmic.
function scaleOf(lines, unit) {
  const values = lines.flatMap(({points}) => points.map(([, value]) => value)).sort((a, b) => a - b);
  const [median, highest] = [values[values.length >> 1], values.at(-1) ?? 0];
  if (unit === format.seconds && median > 0 && highest > 30 * median) {
    const top = 10 ** Math.ceil(Math.log10(highest));
    const decades = 2 * Math.ceil(Math.log10(2 * top / median) / 2);
    return {
      labels: [0, decades / 2, decades].map((down) => unit(top / 10 ** down)), note: 'log scale',
      heightOf: (value) => Math.max(0, 1 + Math.log10(value / top) / decades),
    };
  }
  const top = axisMaximum(highest, unit);
  return {labels: [unit(top), unit(top / 2), '0'], heightOf: (value) => value / top};
}

function positionOf(event) {
  const box = event.currentTarget.getBoundingClientRect();
  return (event.clientX - box.left) / box.width;
}

function track(event) {
  pointer = event.type === 'pointerleave' ? null : positionOf(event);
  redraw();
}

export const valueAt = (points, time, step) => points.findLast(([t]) => t <= time && t > time - step)?.[1];

// Each line is {label, color, points}, and each point is [time, value]. Times are in milliseconds. A step without a
// point interrupts its line. zoom, if given, receives the time of a click.
export function chart(title, unit, {start, end, step}, lines, zoom) {
  const {labels, heightOf, note} = scaleOf(lines, unit);
  const place = ([time, value]) =>
    `${(100 * (time - start) / (end - start)).toFixed(2)} ${(100 - 100 * heightOf(value)).toFixed(2)}`;
  const timeAt = (position) => start + position * (end - start);
  const shown = timeAt(pointer ?? 1);
  const label = Date.now() - start >= day ? format.dayAndTime : format.clock;

  function draw({color, points}) {
    const continues = (i) => points[i]?.[0] - points[i - 1]?.[0] <= step;
    const single = points.filter((_, i) => !continues(i) && !continues(i + 1));
    const style = `stroke: ${color}`;
    return [h('path.line', {style, d: points.map((p, i) => `${continues(i) ? 'L' : 'M'}${place(p)}`).join('')}),
      h('path.points', {style, d: single.map((p) => `M${place(p)}h0`).join('')})];
  }

  return card(title, h('span.muted', pointer == null ? note : label(shown - shown % step)),
    h('div.chart',
      h('div.y-axis', labels.map((text) => h('span', text))),
      h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': title,
        class: zoom && 'zoomable', onclick: (event) => zoom?.(timeAt(positionOf(event))),
        onpointermove: track, onpointerleave: track},
      h('path.rule', {d: `M0 0h100M0 50h100M0 100h100${pointer == null ? '' : `M${100 * pointer} 0v100`}`}),
      lines.map(draw)),
      h('div.x-axis', [0, 0.5, 1].map((position) => h('span', label(timeAt(position)))))),
    h('div.legend', lines.map((line) =>
      h('span', swatch(line.color), line.label, h('b', unit(valueAt(line.points, shown, step)))))));
}
