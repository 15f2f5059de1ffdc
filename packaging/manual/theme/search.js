// Lists the sections (search_index.js) that contain every word of the query, the best match first.
"use strict";

const query = (new URLSearchParams(location.search).get("q") ?? "").trim();
const words = query.split(/[\s"]+/).filter(Boolean).map(patternOf);
const phrase = words.join("\\W+");

// A word matches at the start of a word, so "backup" finds "backups". A number must match completely.
// A long word may be split in the text, so "backup" also finds "back up".
function patternOf(word) {
  const escaped = /^[a-z]{6,}$/i.test(word) ? [...word].join("[ -]?") : word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  return (/^[a-z0-9]/i.test(word) ? "(?<![a-z0-9])" : "") + escaped + (/^\d+$/.test(word) ? "(?!\\d)" : "");
}

function count(pattern, text) {
  return text.match(new RegExp(pattern, "gi"))?.length ?? 0;
}

// Returns 0 if the section lacks a word. A word in the heading counts most, and repetitions count little.
function score({url, title, text}) {
  let sum = words.length > 1 && count(phrase, `${title} ${text}`) ? 3 : 0;
  for (const word of words) {
    const inTitle = count(word, title), inText = count(word, text);
    if (!inTitle && !inText) return 0;
    sum += (inTitle ? 4 : 0) + Math.log1p(inText);
  }
  return /^(docs\/(decisions|internals)|CHANGELOG|CONTRIBUTING)/.test(url) ? sum / 2 : sum;  // users' pages come first
}

function element(tag, ...children) {
  const made = document.createElement(tag);
  made.append(...children);
  return made;
}

function excerpt(text) {
  const anyWord = new RegExp(`(${words.join("|")})`, "i");
  // Shows the whole query if the text contains it, and otherwise its rarest word.
  const rarestFirst = [...words].sort((one, other) => count(one, text) - count(other, text));
  const match = [phrase, ...rarestFirst].map(pattern => text.search(new RegExp(pattern, "i"))).find(at => at >= 0) ?? 0;
  const start = text.lastIndexOf(" ", match - 80) + 1;
  const end = `${text} `.indexOf(" ", Math.min(start + 240, text.length));
  const parts = text.slice(start, end).split(anyWord).map((part, i) => i % 2 ? element("mark", part) : part);
  return element("p", start ? "… " : "", ...parts, end < text.length ? " …" : "");
}

const found = sections.map(section => ({...section, score: score(section)})).filter(section => section.score > 0);
found.sort((one, other) => other.score - one.score);
document.querySelector("input[name=q]").value = query;
document.getElementById("count").textContent =
    words.length ? `Sections that contain every word: ${found.length}.` : "Type words into the search field.";
for (const {url, page, title, text} of found) {
  const link = Object.assign(element("a", title), {href: url});
  document.getElementById("results").append(element("article", element("h3", link), element("small", page), excerpt(text)));
}
