import {h} from '../dom.js';
import {clusterLines, nodeLines, periodCharts, periodControls, periodSamples} from '../metrics.js';
import {redraw} from '../state.js';
import {choice, loaded} from '../widgets.js';

let scope = 'nodes';

function setScope(value) {
  scope = value;
  redraw();
}

export default {
  title: 'Charts',
  sources: {periodSamples},
  controls: () => h('div.controls', choice({nodes: 'By node', cluster: 'Cluster'}, scope, setScope), periodControls()),
  render: () => loaded('periodSamples', (data) => periodCharts(data, scope === 'nodes' ? nodeLines : clusterLines)),
};
