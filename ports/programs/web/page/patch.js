// SPDX-License-Identifier: BSD-3-Clause
// Updates the document in place, so that a redraw leaves the focus, the selected text, and a screen reader alone.

/** @param {Node} node */
const keyOf = (node) => `${node.nodeName} ${node.dataset?.key ?? ""}`;

/**
 * @param {Node} node
 * @param {Node} wanted
 */
function patchNode(node, wanted) {
  if (node.isEqualNode(wanted)) return;
  if (node instanceof Text) {
    node.data = wanted.data;
    return;
  }
  for (const name of node.getAttributeNames()) if (!wanted.hasAttribute(name)) node.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  patch(node, ...wanted.childNodes);
}

/**
 * Puts the nodes in order. Moving a node clears its focus and selection, so the others move around the one in use.
 * @param {Element} parent
 * @param {Node[]} nodes
 */
function arrange(parent, nodes) {
  if (nodes.every((node, i) => node === parent.childNodes[i])) return;
  const selection = getSelection();
  const holderOf = (inner) => nodes.find((node) => node.contains(inner));
  const fixed = (selection.isCollapsed ? undefined : holderOf(selection.anchorNode)) ?? holderOf(document.activeElement);
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next || node === fixed) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/**
 * Like replaceChildren(), but changes only what differs. Children are paired by their tag and `data-key`, and then by
 * position. Because a new element may be discarded in favor of an old one, it must not have event listeners.
 * @param {Element} parent
 * @param {...(Node | string)} children
 */
export function patch(parent, ...children) {
  const unused = Map.groupBy(parent.childNodes, keyOf);
  const nodes = children.map((child) => {
    const wanted = child instanceof Node ? child : new Text(child);
    const node = unused.get(keyOf(wanted))?.shift();
    if (node !== undefined) patchNode(node, wanted);
    return node ?? wanted;
  });
  for (const node of [...unused.values()].flat()) node.remove();
  arrange(parent, nodes);
}
