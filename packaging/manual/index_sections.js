// Prints lunr's index of the manual's sections as a script. script/manual passes this file to Node.js, after lunr,
// search_terms.js and the array `sections`.
const builder = new lunr.Builder();
builder.b(0.3);  // The default of 0.75 lets a one-word heading or a very short section outrank a better match.
builder.tokenizer = text => wordsOf(text).flatMap(termsOf).map(term => new lunr.Token(term));
for (const [field, boost] of Object.entries({title: 3, page: 0.5, text: 1})) builder.field(field, {boost});
sections.forEach((section, id) => builder.add({...section, id}, {boost: section.weight}));
// A browser parses JSON faster than an object literal.
console.log(`const sectionIndex = JSON.parse(${JSON.stringify(JSON.stringify(builder.build()))});`);
