// Formats quantities. A missing value becomes a dash.

const orDash = (format) => (value) => (value == null ? '–' : format(value));
const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
const rounded = new Intl.NumberFormat('en', {maximumSignificantDigits: 3});

export const number = orDash((n) => (n >= 100 || n < 0.005 ? whole.format(n) : rounded.format(n.toFixed(2))));
export const count = (n, noun) => `${number(n)} ${noun}${n === 1 ? '' : 's'}`;

// units lists [size, name] in increasing order.
const scaled = (units) => orDash((value) => {
  const [size, name] = units.findLast(([limit]) => value >= limit) ?? units[0];
  return `${number(value / size)} ${name}`;
});

export const bytes = scaled(['B', 'KiB', 'MiB', 'GiB', 'TiB'].map((name, i) => [1024 ** i, name]));
export const seconds = scaled([[1e-6, 'µs'], [1e-3, 'ms'], [1, 's'], [60, 'min'], [3600, 'h']]);
export const milliseconds = orDash((ms) => (ms ? seconds(ms / 1000) : '0'));
export const clock = (time) => new Date(time).toLocaleTimeString([], {hourCycle: 'h23'});
const toMinutes = {month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', hourCycle: 'h23'};
const dateFormat = (options) => {
  const formatter = new Intl.DateTimeFormat([], options);
  return orDash((time) => formatter.format(new Date(time)));
};
export const dayAndTime = dateFormat(toMinutes);
export const moment = dateFormat({...toMinutes, second: '2-digit'});

export const distance = orDash((time) => {
  const elapsed = Math.abs(Date.now() - new Date(time)) / 1000;
  const [size, name] = [[86400, 'd'], [3600, 'h'], [60, 'min']].find(([unit]) => elapsed >= 2 * unit) ?? [1, 's'];
  return `${Math.floor(elapsed / size)} ${name}`;
});
export const relative = orDash((time) =>
  (new Date(time) > Date.now() ? `in ${distance(time)}` : `${distance(time)} ago`));
