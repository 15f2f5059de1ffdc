#include "apps/common/nearest.h"

#include <algorithm>
#include <cctype>

namespace quorate::apps {

namespace {

constexpr std::size_t longest = 64;

/// Returns `word` in lower case and without `-` and `_`, so that comparisons ignore case and
/// separators.
std::string plain(const std::string& word) {
    std::string letters;
    for (const char c : word) {
        if (c != '-' && c != '_') {
            letters += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
        }
    }
    return letters;
}

}  // namespace

std::size_t edit_distance(const std::string& a, const std::string& b) {
    std::vector<std::vector<std::size_t>> steps(a.size() + 1,
                                                std::vector<std::size_t>(b.size() + 1));
    for (std::size_t i = 0; i <= a.size(); ++i) steps[i][0] = i;
    for (std::size_t j = 0; j <= b.size(); ++j) steps[0][j] = j;
    for (std::size_t i = 1; i <= a.size(); ++i) {
        for (std::size_t j = 1; j <= b.size(); ++j) {
            const std::size_t other = a[i - 1] == b[j - 1] ? 0 : 1;
            std::size_t& least = steps[i][j];
            least =
                std::min({steps[i - 1][j] + 1, steps[i][j - 1] + 1, steps[i - 1][j - 1] + other});
            const bool exchanged = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
            if (exchanged) least = std::min(least, steps[i - 2][j - 2] + 1);
        }
    }
    return steps[a.size()][b.size()];
}

std::string did_you_mean(const std::string& typed, const std::vector<std::string>& known) {
    const std::string sought = plain(typed);
    if (sought.empty() || sought.size() > longest) return "";
    std::string nearest;
    std::size_t least = std::max<std::size_t>(1, sought.size() / 3) + 1;
    for (const std::string& word : known) {
        const std::string letters = plain(word);
        // If the typed text has at least three characters and is a prefix of `word`, the distance
        // counts as one edit. On a tie, the earlier word in `known` wins.
        const bool begun = sought.size() >= 3 && letters.starts_with(sought);
        const std::size_t steps = begun ? 1 : edit_distance(sought, letters);
        if (steps >= least) continue;
        least = steps;
        nearest = word;
    }
    return nearest.empty() ? "" : "; did you mean " + nearest + "?";
}

}  // namespace quorate::apps
