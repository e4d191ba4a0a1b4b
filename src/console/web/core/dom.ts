// SPDX-License-Identifier: Apache-2.0
// The only builder of elements, and their update in place. Strings become text, never markup.

export type Child = Node | string | number | null | undefined | false | Child[];

export interface Properties {
  /** Identifies the element among its siblings for patch(). */
  key?: string | number;
  click?: (event: MouseEvent) => void;
  [attribute: string]: string | number | boolean | undefined | ((event: MouseEvent) => void);
}

const keys = new WeakMap<Node, string | number>();
const clickHandlers = new WeakMap<EventTarget, (event: MouseEvent) => void>();

/** Builds an element. The tag may be followed by classes: "td.number.muted". */
export function h<Tag extends keyof HTMLElementTagNameMap>(
  selector: Tag | `${Tag}.${string}`,
  properties: Properties = {},
  ...children: Child[]
): HTMLElementTagNameMap[Tag] {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag as Tag);
  const { key, click, ...attributes } = properties;
  if (key !== undefined) keys.set(element, key);
  setClickHandler(element, click);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === false || typeof value === "function") continue;
    element.setAttribute(name, value === true ? "" : String(value));
  }
  element.classList.add(...classes);
  element.append(...nodesOf(children));
  return element;
}

/**
 * Makes the content of `parent` equal to `children`, which must be newly built. Elements that
 * match stay in the document, so they keep the focus, the selection, scrolling and `open`.
 */
export function patch(parent: Element, ...children: Child[]): void {
  const focused = document.activeElement;
  patchChildren(parent, nodesOf(children));
  // A row loses the focus when a new sort order moves it.
  if (focused instanceof HTMLElement && focused !== document.activeElement) {
    focused.focus({ preventScroll: true });
  }
}

function nodesOf(child: Child): Node[] {
  if (Array.isArray(child)) return child.flatMap(nodesOf);
  if (child === null || child === undefined || child === false) return [];
  return [child instanceof Node ? child : document.createTextNode(String(child))];
}

function dispatchClick(event: Event): void {
  if (event.currentTarget) clickHandlers.get(event.currentTarget)?.(event as MouseEvent);
}

function setClickHandler(element: Element, handler?: (event: MouseEvent) => void): void {
  if (!handler) {
    clickHandlers.delete(element);
    return;
  }
  clickHandlers.set(element, handler);
  element.addEventListener("click", dispatchClick);
}

function identity(node: Node): string {
  const firstClass = node instanceof Element ? node.classList[0] : "";
  return `${node.nodeName} ${keys.get(node) ?? firstClass ?? ""}`;
}

function patchChildren(parent: Element, wanted: Node[]): void {
  const unused = new Map<string, ChildNode[]>();
  for (const node of parent.childNodes) {
    const name = identity(node);
    const alike = unused.get(name);
    if (alike) alike.push(node);
    else unused.set(name, [node]);
  }
  const nodes = wanted.map((model) => {
    const present = unused.get(identity(model))?.shift();
    if (present) patchNode(present, model);
    return present ?? model;
  });
  for (const node of [...unused.values()].flat()) node.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

function patchNode(node: Node, model: Node): void {
  if (!(node instanceof HTMLElement || node instanceof SVGElement) || !(model instanceof Element)) {
    if (node.nodeValue !== model.nodeValue) node.nodeValue = model.nodeValue;
    return;
  }
  for (const name of new Set([...node.getAttributeNames(), ...model.getAttributeNames()])) {
    const value = model.getAttribute(name);
    if (name === "open" || value === node.getAttribute(name)) continue;
    if (value === null) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  setClickHandler(node, clickHandlers.get(model));
  patchChildren(node, [...model.childNodes]);
}
