// Elements of the page, and how they are kept up to date. What members say reaches the page through el() alone, which
// makes text nodes of it: nothing here parses markup.

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false || value == null) continue;
    if (name === "style") element.style.cssText = value;  // the page's policy forbids the attribute
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat(Infinity).filter((child) => child !== false && child != null));
  return element;
}

/** el("td.number", {title: "…"}, "text", child, [more]). Attributes are optional; false and null are left out. */
export function el(what, ...children) {
  const [tag, ...classes] = what.split(".");
  const attributes = children[0]?.constructor === Object ? children.shift() : {};
  return fill(document.createElement(tag), {class: classes.join(" ") || null, ...attributes}, children);
}

const strokes = {
  good: "M5 12.5l4.8 4.8L19 7.5",
  warning: "M12 5v9M12 19v.01",
  critical: "M6.5 6.5l11 11M17.5 6.5l-11 11",
  unknown: "M8 8.5a4 4 0 1 1 6 3.5c-1.4.8-2 1.5-2 2.5M12 19.5v.01",
  none: "M7 12h10",
  leader: "M4.5 18L3.5 7l5.5 4.5L12 5l3 6.5L20.5 7l-1 11z",
};

/** A shape that says what a colour says. Words stand beside it, so it is hidden from screen readers. */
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
    if (name === "open" || value === old.getAttribute(name)) continue;  // what is unfolded is the reader's choice
    if (value === null) old.removeAttribute(name);
    else if (name === "style") old.style.cssText = fresh.style.cssText;
    else old.setAttribute(name, value);
  }
  patchChildren(old, [...fresh.childNodes]);
}

/** Nodes by what they are: their data-key, or else their tag and its count so far. */
function byIdentity(nodes) {
  const counts = new Map();
  return new Map(nodes.map((node) => {
    const kind = `${node.nodeName} ${node.dataset?.key ?? ""}`;
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    return [`${counts.get(kind)} ${kind}`, node];
  }));
}

function patchChildren(parent, children) {
  const before = byIdentity([...parent.childNodes]);
  const wanted = byIdentity(children);
  // Those that go, go first: a node that stays is then not moved, which would take the focus from it.
  for (const [identity, node] of before) if (!wanted.has(identity)) node.remove();
  let next = parent.firstChild;
  for (const [identity, fresh] of wanted) {
    const node = before.get(identity) ?? fresh;
    if (node !== fresh) patch(node, fresh);
    if (node === next) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}

/** Makes the content of the element with that id like `children`. Focus, selection and what is unfolded stay. */
export function show(id, ...children) {
  patchChildren(document.getElementById(id), [...el("div", children).childNodes]);
}

/** "41 µs", "0.6 ms", "12 s", "3 h". */
export function span(microseconds) {
  const units = [[86400e6, "d", 2], [3600e6, "h", 2], [60e6, "min", 2], [1e6, "s", 1], [1e3, "ms", 1]];
  const [size, unit] = units.find(([size, , least]) => Math.abs(microseconds) >= size * least) ?? [1, "µs"];
  const number = microseconds / size;
  return `${number.toFixed(size === 1e3 && number < 10 ? 1 : 0)}\u00a0${unit}`;
}

const timeOfDay = new Intl.DateTimeFormat("en-GB", {timeStyle: "medium"});
const day = new Intl.DateTimeFormat("en-GB", {day: "numeric", month: "short"});

/** The time of day where the browser is, and the day unless it is today. */
export function moment(milliseconds) {
  const date = new Date(milliseconds);
  const today = date.toDateString() === new Date().toDateString();
  return (today ? "" : `${day.format(date)} `) + timeOfDay.format(date);
}

/** A bar of that share of its room, from 0 to 1. Its number stands beside it. */
export function bar(share) {
  return el("span.bar", {"aria-hidden": "true"}, el("span", {style: `width: ${Math.min(100, share * 100)}%`}));
}

export const nothing = (sentence) => el("p.nothing", sentence);
