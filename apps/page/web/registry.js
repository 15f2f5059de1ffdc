// Renders the registry as a tree. Branches are <details> elements, which work with keyboards and screen readers.
import {el, nothing} from "./elements.js";

/** A tree of up to this many nodes is initially fully expanded. */
const few = 40;

function label(node, withheld) {
  const more = node.data !== null && node.cut ? ` (${node.bytes} bytes)` : "";
  return el("span.node", {title: `${node.path}\nversion ${node.version}`},
            el("bdi.name", node.name),
            node.children > 0 && el("span.aside", ` (${node.children})`), " ",
            node.data === null ? el("span.aside", withheld) : el("bdi.data", node.data), more,
            node.isBudget && el("span.aside", " budget"), node.ephemeral && el("span.aside", " ephemeral"));
}

function branches(parent, open, withheld) {
  const missing = parent.children - parent.below.length;
  return el("ul", parent.below.map((node) => el(
    "li", {"data-key": node.path},
    node.children > 0 ? el("details", {open}, el("summary", label(node, withheld)), branches(node, open, withheld))
                      : label(node, withheld))),
    missing > 0 && el("li.aside", `${missing} ${parent.below.length > 0 ? "more " : ""}not shown`));
}

const isBelow = (path, parent) => path.startsWith(`${parent}/`);

/** Returns true if the registry holds more than the nodes of `quorate run` and of the budgets at `budgets`. */
export function hasUserNodes(read, budgets) {
  const isRelated = (a, b) => a === b || isBelow(a, b) || isBelow(b, a);
  return read.nodes.some((node) => node.depth > 0 && !["/quorate-run", ...budgets].some((own) => isRelated(node.path, own)));
}

/** A budget has its own panel, so its node appears without its children. */
export function registry(read, isDataHidden, budgets) {
  if (!read || read.problem) return nothing(read ? read.problem : "Not loaded yet.");
  // The nodes are in depth-first order, so `line` holds the path from the root to the current node.
  const line = [];
  const nodes = read.nodes.filter((node) => !budgets.some((budget) => isBelow(node.path, budget)));
  for (const node of nodes) {
    line[node.depth] = {...node, below: [], ...(budgets.includes(node.path) && {children: 0, isBudget: true})};
    if (line[node.depth - 1]) line[node.depth - 1].below.push(line[node.depth]);
  }
  if (!line[0] || !line[0].children) return nothing("The registry is empty.");
  return branches(line[0], nodes.length <= few, isDataHidden ? "hidden" : "access restricted");
}
