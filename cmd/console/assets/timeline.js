// The timeline of the times that can be restored. Its scale is logarithmic in the age, because an hour of history and
// a month of backups must both be visible.

import {h} from './dom.js';
import * as format from './format.js';

const minute = 60_000;
const ticks = [[0, 'now'], [1 / 6, '10 s'], [1, '1 min'], [10, '10 min'], [60, '1 h'], [360, '6 h'], [1440, '1 day'],
  [10_080, '1 week'], [43_200, '30 days'], [525_600, '1 year']];
const stretch = (age) => Math.log1p(Math.max(age, 0) / 5000);

// windows are the rows of cairn.restorable, the history first. marks are {time, title}. chosen is a time in
// milliseconds or NaN, and choose receives the time of a click on the history.
export function timeline(windows, marks, chosen, choose) {
  const [oldest, now] = [windows[0].oldest, windows[0].newest].map(Date.parse);
  const width = stretch(1.5 * Math.max(minute, ...windows.map((w) => now - Date.parse(w.oldest))));
  const right = (time) => Math.min(100, 100 * stretch(now - time) / width);

  function onclick(event) {
    const box = event.currentTarget.getBoundingClientRect();
    choose(Math.max(oldest + 1, now - 5000 * Math.expm1(width * (box.right - event.clientX) / box.width)));
  }

  const bar = (w) => h('i.window', {class: w.source, title: `${w.oldest} to ${w.newest}`,
    style: `right: ${right(Date.parse(w.newest))}%; width: ${right(Date.parse(w.oldest)) - right(Date.parse(w.newest))}%`});
  const lane = ([location, parts]) => [
    h('div.lane-name', h('b', location ? parts.at(-1).source : 'history'), ` since ${format.relative(parts[0].oldest)}`,
      h('div.muted', location ? [location, parts[0].tables && ` (${parts[0].tables})`] : 'for flashback and branches')),
    h('div.lane', location ? {} : {onclick, class: 'choosable'}, parts.map(bar),
      !location && marks.map((m) => h('i.mark', {title: m.title, style: `right: ${right(Date.parse(m.time))}%`})),
      !Number.isNaN(chosen) && h('i.cursor', {style: `right: ${right(chosen)}%`})),
  ];
  return h('div.timeline', [...Map.groupBy(windows, (w) => w.location)].map(lane),
    h('div.ticks', ticks.filter(([minutes]) => stretch(minutes * minute) < width).map(([minutes, label]) =>
      h('span', {style: `right: ${right(now - minutes * minute)}%`}, label))));
}
