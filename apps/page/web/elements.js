// Creates and updates DOM elements. el() stores text from members only in text nodes and attribute values, so that text
// is never parsed as markup.

const flatten = (items) => [].concat(...items.map((item) => (Array.isArray(item) ? flatten(item) : item)));

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value == null) continue;
    if (name === "style") element.style.cssText = value;  // the CSP forbids setting the style attribute
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...flatten(children).filter((child) => child !== false && child != null));
  return element;
}

/** Creates an element: el("td.number", {title: "…"}, "text", child, [more]). Skips false and null values. The
 *  attributes object is optional. */
export function el(what, ...children) {
  const [tag, ...classes] = what.split(".");
  const attributes = children[0] && children[0].constructor === Object ? children.shift() : {};
  return fill(document.createElement(tag), {class: classes.join(" ") || null, ...attributes}, children);
}

const strokes = {
  good: "M5 12.5l4.8 4.8L19 7.5",
  warning: "M12 5v9M12 19v.01",
  critical: "M6.5 6.5l11 11M17.5 6.5l-11 11",
  unknown: "M8 8.5a4 4 0 1 1 6 3.5c-1.4.8-2 1.5-2 2.5M12 19.5v.01",
  none: "M7 12h10",
  active: "M8 5.5v13l10.5-6.5z",
  leader: "M4.5 18L3.5 7l5.5 4.5L12 5l3 6.5L20.5 7l-1 11z",
};

/** Returns an icon, so that a state is not shown by colour alone. Screen readers skip it and read the adjacent text. */
export function icon(name) {
  const make = (tag) => document.createElementNS("http://www.w3.org/2000/svg", tag);
  return fill(make("svg"), {class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true"},
              [fill(make("path"), {d: strokes[name]}, [])]);
}

function patch(old, fresh) {
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== fresh.data) old.data = fresh.data;
    return;
  }
  for (const name of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
    const value = fresh.getAttribute(name);
    if (name === "open" || value === old.getAttribute(name)) continue;  // keep the user's expanded sections
    if (value === null) old.removeAttribute(name);
    else if (name === "style") old.style.cssText = fresh.style.cssText;
    else old.setAttribute(name, value);
  }
  patchChildren(old, [...fresh.childNodes]);
}

/** Returns a map of `nodes`, keyed by tag name, data-key and position among the nodes that share both. */
function byIdentity(nodes) {
  const counts = new Map();
  return new Map(nodes.map((node) => {
    const kind = `${node.nodeName} ${(node.dataset && node.dataset.key) || ""}`;
    counts.set(kind, (counts.get(kind) || 0) + 1);
    return [`${counts.get(kind)} ${kind}`, node];
  }));
}

function patchChildren(parent, children) {
  const before = byIdentity([...parent.childNodes]);
  const wanted = byIdentity(children);
  // Remove obsolete nodes first, so that the remaining nodes need not be moved. A node that is moved loses the focus.
  for (const [identity, node] of before) if (!wanted.has(identity)) node.remove();
  let next = parent.firstChild;
  for (const [identity, fresh] of wanted) {
    const node = before.get(identity) || fresh;
    if (node !== fresh) patch(node, fresh);
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/** Updates the content of element `id` to match `children`. Preserves focus, selection and expanded sections. */
export function show(id, ...children) {
  patchChildren(document.getElementById(id), [...el("div", children).childNodes]);
}

/** Formats a duration, such as "41 µs", "1.6 ms", "12 s" or "3 h". */
export function span(microseconds) {
  const units = [[86400e6, "d", 2], [3600e6, "h", 2], [60e6, "min", 2], [1e6, "s", 1], [1e3, "ms", 1]];
  const [size, unit] = units.find(([size, , least]) => Math.abs(microseconds) >= size * least) || [1, "µs"];
  const number = microseconds / size;
  return `${number.toFixed(size === 1e3 && number < 10 ? 1 : 0)}\u00a0${unit}`;
}

const timeOfDay = new Intl.DateTimeFormat("en-GB", {hour: "2-digit", minute: "2-digit", second: "2-digit"});
const day = new Intl.DateTimeFormat("en-GB", {day: "numeric", month: "short"});

/** Formats a timestamp in the browser's time zone, with the date unless it is today. */
export function moment(milliseconds) {
  const date = new Date(milliseconds);
  const today = date.toDateString() === new Date().toDateString();
  return (today ? "" : `${day.format(date)} `) + timeOfDay.format(date);
}

/** Returns an endpoint without its scheme. A narrow box breaks the line before the port, and not within a number. */
export function address(endpoint) {
  const colon = endpoint.lastIndexOf(":");
  return [endpoint.slice(0, colon).replace("tcp://", ""), el("wbr"), endpoint.slice(colon)];
}

/** Returns a bar that fills `share` (0 to 1) of its width. Screen readers skip it and read the adjacent number. */
export function bar(share) {
  return el("span.bar", {"aria-hidden": "true"}, el("span", {style: `width: ${Math.min(100, share * 100)}%`}));
}

export const nothing = (sentence) => el("p.nothing", sentence);

export const table = (caption, headings, rows, headed = true) =>
  el("table", el("caption.unseen", caption),
     el(headed ? "thead" : "thead.unseen", el("tr", headings.map((heading) => el("th", {scope: "col"}, heading)))),
     el("tbody", rows));

/** Returns a key figure. A long value gets a smaller font, and wraps if it still does not fit. */
export function figure(id, term, value, note, tone = "plain") {
  const size = value.length > 12 ? ".longer" : value.length > 7 ? ".long" : "";
  return el(`div.${tone}`, el("dt", term), el(`dd.value${size}`, {id}, el("bdi", value)), el("dd.note", note));
}
