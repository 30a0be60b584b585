// Helpers that change only what differs, so that focus, text selection and tooltips survive an update.

/** Return the element with this id. */
export const byId = (id) => document.getElementById(id);

/** Set the text of an element. */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Set an attribute, or remove it if the value is null. */
export function setAttribute(element, name, value) {
  if (value === null) element.removeAttribute(name);
  else if (element.getAttribute(name) !== value) element.setAttribute(name, value);
}

/** Create an element with a class and a text. */
export function create(tag, className = "", text = "") {
  const element = document.createElement(tag);
  if (className) element.className = className;
  if (text) element.textContent = text;
  return element;
}

/** Create an SVG element. */
export const createSvg = (tag) => document.createElementNS("http://www.w3.org/2000/svg", tag);

/** Set several attributes. Their values can be numbers. */
export function setAttributes(element, values) {
  for (const [name, value] of Object.entries(values)) setAttribute(element, name, value === null ? null : String(value));
}

/**
 * Make the children of an element match `items`. `key(item, index)` identifies a child across updates,
 * `build(item)` creates it, and `update(child, item)` sets its content.
 */
export function updateChildren(parent, items, key, build, update) {
  const focused = document.activeElement;
  const old = new Map(Array.from(parent.children, (child) => [child.dataset.key, child]));
  let next = parent.firstElementChild;
  for (const [index, item] of items.entries()) {
    const name = key(item, index);
    let child = old.get(name);
    if (child === undefined) {
      child = build(item);
      child.dataset.key = name;
    }
    old.delete(name);
    update(child, item);
    if (child === next) next = next.nextElementSibling;
    else parent.insertBefore(child, next);
  }
  for (const child of old.values()) child.remove();
  // An element that moves loses the focus.
  if (focused !== document.activeElement && parent.contains(focused)) focused.focus({ preventScroll: true });
}
