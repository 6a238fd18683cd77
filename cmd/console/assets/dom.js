// Builds and updates the document. Strings only ever become text nodes or attribute values, never markup.

const svgTags = new Set(['svg', 'path']);
const events = ['onclick', 'oninput', 'onsubmit', 'onkeydown', 'onpointermove', 'onpointerleave', 'onmousedown',
  'onblur'];

function setAttribute(element, name, value) {
  if (name === 'style') element.style.cssText = value; // The content policy forbids setting the attribute itself.
  else element.setAttribute(name, value);
}

// h('a.big', {href}, 'text') returns an element. The attributes are optional. Null and false are left out.
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = svgTags.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  for (const [name, value] of Object.entries(attributes)) {
    if (events.includes(name)) element[name] = value;
    else if (value != null && value !== false) setAttribute(element, name, value);
  }
  element.classList.add(...classes);
  element.append(...children.flat(Infinity).filter((child) => child != null && child !== false));
  return element;
}

// Makes a node equal to another in place, which preserves the focus, the selection and scroll positions. Elements with
// different keys are replaced, so that a focused button never comes to stand for another object.
export function patch(current, wanted) {
  if (current.nodeName !== wanted.nodeName || current.dataset?.key !== wanted.dataset?.key) {
    current.replaceWith(wanted);
    return;
  }
  if (current.nodeType === Node.TEXT_NODE) {
    if (current.data !== wanted.data) current.data = wanted.data;
    return;
  }
  for (const name of current.getAttributeNames()) {
    if (!wanted.hasAttribute(name)) current.removeAttribute(name);
  }
  for (const {name, value} of wanted.attributes) {
    if (current.getAttribute(name) !== value) setAttribute(current, name, value);
  }
  for (const name of events) current[name] = wanted[name];
  const before = [...current.childNodes];
  const after = [...wanted.childNodes];
  after.forEach((child, i) => (before[i] ? patch(before[i], child) : current.append(child)));
  before.slice(after.length).forEach((child) => child.remove());
}
