#include "testing/sim/cut_folder.h"

#include <algorithm>

namespace quorate::sim {

namespace {

constexpr std::size_t sector = 512;

Error problem(const std::string& what) {
    return {ErrorCode::unusable_data, what};
}

void put(std::string& bytes, std::uint64_t offset, std::string_view piece) {
    bytes.resize(std::max<std::size_t>(bytes.size(), offset + piece.size()));
    piece.copy(bytes.data() + offset, piece.size());
}

class CutFile final : public storage::File {
public:
    CutFile(CutFolder& folder, std::shared_ptr<CutFolder::Content> content)
        : folder_(folder), content_(std::move(content)) {}

    std::uint64_t size() const override { return content_->now.size(); }
    Result<> read(std::uint64_t offset, char* into, std::size_t bytes) const override {
        if (offset + bytes > size()) return problem("a file ends too early");
        content_->now.copy(into, bytes, offset);
        return Done{};
    }
    Result<> write(std::uint64_t offset, std::string_view bytes) override {
        const Result<> on = folder_.change();
        // The one that the power went off in may have been begun.
        put(content_->now, offset, bytes);
        content_->unsynced.push_back({offset, std::string(bytes)});
        return on;
    }
    Result<> sync() override {
        if (auto on = folder_.change(); !on) return on;
        content_->synced = content_->now;
        content_->unsynced.clear();
        return Done{};
    }

private:
    CutFolder& folder_;
    const std::shared_ptr<CutFolder::Content> content_;
};

/// What a power cut leaves of a file.
void lose_some(CutFolder::Content& content, base::Random& random) {
    std::string left = content.synced;
    const std::uint64_t kept_of_four = random.below(5);
    for (const auto& write : content.unsynced) {
        const std::uint64_t end = write.offset + write.bytes.size();
        for (std::uint64_t at = write.offset; at < end;) {
            const std::uint64_t next = std::min((at / sector + 1) * sector, end);
            const std::string_view piece =
                std::string_view(write.bytes).substr(at - write.offset, next - at);
            if (random.below(4) < kept_of_four) put(left, at, piece);
            at = next;
        }
    }
    content.now = content.synced = std::move(left);
    content.unsynced.clear();
}

}  // namespace

Result<> CutFolder::change() {
    if (changes_left_ == 0) {
        if (const auto then = std::exchange(when_cut_, {})) then();
        return problem("the power is off");
    }
    if (changes_ == called_at_) std::exchange(when_called_, {})();
    --changes_left_;
    ++changes_;
    return Done{};
}

CutFolder::Names& CutFolder::change_names() {
    names_.push_back(names_.back());
    return names_.back();
}

void CutFolder::restart(base::Random& random) {
    names_ = {names_[random.below(names_.size())]};
    for (const auto& [name, content] : names_.back()) lose_some(*content, random);
    turn_on();
}

CutFolder::Copy CutFolder::copy() const {
    Copy copy;
    for (const auto& [name, content] : names_.back()) copy[name] = content->now;
    return copy;
}

void CutFolder::put_back(const Copy& copy) {
    names_.assign(1, {});
    for (const auto& [name, bytes] : copy) {
        names_.back()[name] = std::make_shared<Content>(Content{bytes, bytes, {}});
    }
}

std::string& CutFolder::bytes_of(const std::string& name) {
    return names_.back().at(name)->now;
}

Result<std::vector<std::string>> CutFolder::names() const {
    std::vector<std::string> names;
    for (const auto& [name, content] : names_.back()) names.push_back(name);
    return names;
}

Result<std::unique_ptr<storage::File>> CutFolder::open(const std::string& name) {
    const auto found = names_.back().find(name);
    if (found == names_.back().end()) return problem("there is no file " + name);
    return std::unique_ptr<storage::File>(std::make_unique<CutFile>(*this, found->second));
}

Result<std::unique_ptr<storage::File>> CutFolder::create(const std::string& name) {
    if (auto on = change(); !on) return on.error();
    change_names()[name] = std::make_shared<Content>();
    return open(name);
}

Result<> CutFolder::rename(const std::string& from, const std::string& to) {
    if (auto on = change(); !on) return on;
    if (!names_.back().contains(from)) return problem("there is no file " + from);
    Names& names = change_names();
    names[to] = names.at(from);
    names.erase(from);
    return Done{};
}

Result<> CutFolder::remove(const std::string& name) {
    if (auto on = change(); !on) return on;
    change_names().erase(name);
    return Done{};
}

Result<> CutFolder::sync() {
    if (auto on = change(); !on) return on;
    names_ = {names_.back()};
    return Done{};
}

}  // namespace quorate::sim
