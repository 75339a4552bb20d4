// Builds and updates the page's elements. Strings only ever become text nodes or attribute values, never markup.

/**
 * @typedef {Node | string | number | false | null | undefined} Child
 * @typedef {Record<string, string | number>} Attributes
 */

const SVG_TAGS = new Set(["svg", "path"]);

/** @param {(Child | Child[])[]} children */
function toNodes(children) {
  return children.flat().flatMap((child) => {
    if (child instanceof Node) return [child];
    return child || child === 0 ? [new Text(String(child))] : [];
  });
}

/**
 * @param {string} tag
 * @param {Attributes} attributes `data-key` identifies a list item between updates
 * @param {...(Child | Child[])} children
 * @returns {Element}
 */
export function el(tag, attributes, ...children) {
  const element =
    SVG_TAGS.has(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...toNodes(children));
  return element;
}

/**
 * @template {Element} T
 * @param {string} id
 * @param {new () => T} type
 * @returns {T}
 */
export function find(id, type) {
  const element = document.getElementById(id);
  if (!(element instanceof type)) throw new Error(`the page has no ${type.name} #${id}`);
  return element;
}

/**
 * Gives an element these children. Nodes that stay are kept, so an update disturbs no focus, selection or scrolling.
 * @param {string} id
 * @param {...(Child | Child[])} children
 */
export function show(id, ...children) {
  patchChildren(find(id, Element), toNodes(children));
}

/**
 * @param {Node} node
 * @param {number} index
 */
function keyOf(node, index) {
  return `${node.nodeName} ${(node instanceof Element && node.getAttribute("data-key")) || index}`;
}

/**
 * @param {Node} parent
 * @param {Node[]} wanted
 */
function patchChildren(parent, wanted) {
  const old = new Map([...parent.childNodes].map((node, index) => [keyOf(node, index), node]));
  const nodes = wanted.map((node, index) => {
    const key = keyOf(node, index);
    const kept = old.get(key);
    old.delete(key);
    return kept ? patchNode(kept, node) : node;
  });
  const staying = new Set(nodes);
  for (const node of [...parent.childNodes]) {
    if (!staying.has(node)) node.remove();
  }
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/**
 * @param {Node} node
 * @param {Node} wanted
 */
function patchNode(node, wanted) {
  if (node.isEqualNode(wanted)) return node;
  if (node instanceof Element && wanted instanceof Element) {
    for (const name of node.getAttributeNames()) {
      if (!wanted.hasAttribute(name)) node.removeAttribute(name);
    }
    for (const {name, value} of wanted.attributes) {
      if (node.getAttribute(name) !== value) node.setAttribute(name, value);
    }
    patchChildren(node, [...wanted.childNodes]);
  } else {
    node.nodeValue = wanted.nodeValue;
  }
  return node;
}
