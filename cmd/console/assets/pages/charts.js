import {chart, charts, loadSamples} from '../chart.js';
import {h} from '../dom.js';
import {redraw} from '../state.js';
import {choice, loaded} from '../widgets.js';

let minutes = 10;

export default {
  title: 'Charts',
  sources: {samples: loadSamples},
  controls: () => choice({2: '2 minutes', 10: '10 minutes', 60: '1 hour'}, minutes, (value) => {
    minutes = Number(value);
    redraw();
  }),
  render: () => loaded('samples', (samples) =>
    h('div.charts', Object.keys(charts).map((name) => chart(samples, name, minutes)))),
};
