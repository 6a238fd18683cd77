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
  const top = axisMaximum(Math.max(0, ...lines.map(({points}) => Math.max(...points.map(([, value]) => value)))), unit);
  const place = ([time, value]) =>
    `${(100 * (time - start) / (end - start)).toFixed(2)} ${(100 - 100 * value / top).toFixed(2)}`;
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

  return card(title, h('span.muted', pointer != null && label(shown - shown % step)),
    h('div.chart',
      h('div.y-axis', [unit(top), unit(top / 2), '0'].map((text) => h('span', text))),
      h('svg', {viewBox: '0 0 100 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': title,
        class: zoom && 'zoomable', onclick: (event) => zoom?.(timeAt(positionOf(event))),
        onpointermove: track, onpointerleave: track},
      h('path.rule', {d: `M0 0h100M0 50h100M0 100h100${pointer == null ? '' : `M${100 * pointer} 0v100`}`}),
      lines.map(draw)),
      h('div.x-axis', [0, 0.5, 1].map((position) => h('span', label(timeAt(position)))))),
    h('div.legend', lines.map((line) =>
      h('span', swatch(line.color), line.label, h('b', unit(valueAt(line.points, shown, step)))))));
}
