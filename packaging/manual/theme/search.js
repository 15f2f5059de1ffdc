// Searches the manual's sections with lunr (search_index.js), and the API's names (api/names.js).
"use strict";

const MAX_NAMES = 6, MAX_SECTIONS = 30, EXCERPT_WORDS = 36;
// Matches a word of a question that can only be a name: it contains "::", "_" or ".", or ends with "(".
const NAME = /\w+(?:(?:::|[_.])\w+)+|\w+(?=\()/g;

// Returns the API's names that contain every part of every word of `text`. The best have the words themselves, and few others.
function findNames(text) {
  const words = wordsOf(text), parts = words.flatMap(word => word.split("_")).map(stem);
  const ranked = [];
  for (const name of parts.length ? globalThis.apiNames ?? [] : []) {  // A package may lack the API reference.
    const own = wordsOf(name.title), terms = own.flatMap(termsOf);
    if (!parts.every(part => terms.includes(part))) continue;
    const exact = words.filter(word => own.includes(word)).length + name.title.endsWith(text);
    ranked.push({name, exact, size: terms.length});
  }
  return ranked.sort((a, b) => b.exact - a.exact || a.size - b.size).map(each => each.name);
}

// Returns the sections that contain any of `terms`, the best first.
function findSections(terms) {
  if (!terms.length) return [];  // lunr would return every section
  // A number, such as an exit status, is more specific than the words around it.
  const add = query => terms.forEach(term => query.term(term, {boost: /^\d+$/.test(term) ? 2 : 1}));
  return lunr.Index.load(sectionIndex).query(add).map(match => sections[match.ref]);
}

function element(tag, ...children) {
  const made = document.createElement(tag);
  made.append(...children);
  return made;
}

// Returns the passage of `text` that has the most of `terms`, with those marked.
function excerpt(text, terms) {
  const parts = text.split(WORD);  // the words are at the odd positions
  const hits = parts.map(part => wordsOf(part).flatMap(termsOf).filter(term => terms.includes(term)));
  const starts = [...parts.keys()].filter(i => hits[i].length).map(i => Math.max(0, i - 10));
  const variety = start => new Set(hits.slice(start, start + 2 * EXCERPT_WORDS).flat()).size;
  const start = starts.reduce((best, next) => variety(next) > variety(best) ? next : best, starts[0] ?? 0);
  const end = start + 2 * EXCERPT_WORDS;
  const shown = parts.slice(start, end).map((part, i) => hits[start + i].length ? element("mark", part) : part);
  return element("p", start ? "… " : "", ...shown, end < parts.length ? " …" : "");
}

function show(id, found, limit, render) {
  const section = document.getElementById(id);
  section.hidden = !found.length;
  section.querySelector("small").textContent = found.length > limit ? `the best ${limit} of ${found.length}` : "";
  for (const entry of found.slice(0, limit)) {
    section.append(render(Object.assign(element("a", entry.title), {href: entry.url}), entry));
  }
}

const query = new URLSearchParams(location.search).get("q") ?? "";
const words = wordsOf(query);

// A question lists only the names that it contains, and takes turns among them.
const lists = [query.trim(), ...query.match(NAME) ?? []].map(findNames);
const turns = lists.flatMap(list => list.map((name, rank) => ({name, rank}))).sort((a, b) => a.rank - b.rank);
const foundNames = [...new Set(turns.map(turn => turn.name))];
show("names", foundNames, MAX_NAMES, (link, {page}) => element("div", element("code", link), " ", element("small", page)));

// A section needs only one word. Words such as "how" and "the" count only in a query without others.
const significant = words.filter(word => lunr.stopWordFilter(new lunr.Token(word)));
const terms = (significant.length ? significant : words).flatMap(termsOf);
const foundSections = findSections(terms);
show("sections", foundSections, MAX_SECTIONS,
     (link, {page, text}) => element("article", element("h3", link), element("small", page), excerpt(text, terms)));

document.querySelector("input[name=q]").value = query;
document.getElementById("message").textContent =
    foundNames.length || foundSections.length ? "" : words.length ? "Nothing was found." : "Type words into the search field.";
