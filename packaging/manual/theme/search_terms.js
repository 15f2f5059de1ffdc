// Splits text into the terms of the search. index_sections.js and search.js must use the same rules.
"use strict";

const WORD = /([\p{L}\p{N}]+(?:[-_][\p{L}\p{N}]+)*)/u;

// Returns the words of `text` in lower case. All other characters only separate words, so none reaches lunr as syntax.
// A hyphen counts as an underscore, so that an option is found by its name in C++ and on the command line.
function wordsOf(text) {
  return text.toLowerCase().split(WORD).filter((_, i) => i % 2).map(word => word.replaceAll("-", "_"));
}

const stems = new Map();  // Stemming is slow, and most words recur.
function stem(word) {
  if (!stems.has(word)) stems.set(word, lunr.stemmer(new lunr.Token(word)).toString());
  return stems.get(word);
}

// Returns the terms under which a word is indexed. Those of "request_vote" are itself, "request" and "vote".
function termsOf(word) {
  return (word.includes("_") ? [word, ...word.split("_")] : [word]).map(stem);
}
