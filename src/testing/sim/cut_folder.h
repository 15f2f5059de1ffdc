// A folder in memory, whose power can be cut at any change. What was synced is there afterwards. Of
// the rest any part is, sector by sector, in any order; of names, what was done up to some moment.
//
//   CutFolder folder;
//   folder.cut_at(17);                 // the 17th change from now fails, and all that follow
//   folder.call_at(3, [] { … });       // at the 3rd something else happens; it is made all the
//   same run(folder); folder.restart(random);            // … and look at what there is
#pragma once

#include <functional>
#include <map>

#include "base/random.h"
#include "storage/folder.h"

namespace quorate::sim {

class CutFolder final : public storage::Folder {
public:
    /// `then` is called at that moment, once.
    void cut_at(std::uint64_t change, std::function<void()> then = {}) {
        changes_left_ = change;
        when_cut_ = std::move(then);
    }
    /// `then` is called just before that change, in the middle of whatever makes it.
    void call_at(std::uint64_t change, std::function<void()> then) {
        called_at_ = changes_ + change;
        when_called_ = std::move(then);
    }
    bool is_off() const { return changes_left_ == 0; }
    /// Of files and names, since it was made.
    std::uint64_t changes() const { return changes_; }
    void restart(base::Random& random);
    /// Nothing is lost: it was the process that ended.
    void turn_on() { changes_left_ = std::uint64_t(-1); }
    /// By the names of files: as somebody finds them who copies the folder while it is written to.
    using Copy = std::map<std::string, std::string>;
    Copy copy() const;
    /// That, and nothing else, is in it.
    void put_back(const Copy& copy);
    /// What a file has in it, to damage it.
    std::string& bytes_of(const std::string& name);

    Result<std::vector<std::string>> names() const override;
    Result<std::unique_ptr<storage::File>> open(const std::string& name) override;
    Result<std::unique_ptr<storage::File>> create(const std::string& name) override;
    Result<> rename(const std::string& from, const std::string& to) override;
    Result<> remove(const std::string& name) override;
    Result<> sync() override;

    struct Content {
        struct Write {
            std::uint64_t offset = 0;
            std::string bytes;
        };
        std::string now;
        std::string synced;
        std::vector<Write> unsynced;
    };
    /// Whether the power is still on, for one more change.
    Result<> change();

private:
    using Names = std::map<std::string, std::shared_ptr<Content>>;

    Names& change_names();

    std::vector<Names> names_{1};  ///< as synced, and after each change since
    std::uint64_t changes_ = 0;
    std::uint64_t changes_left_ = std::uint64_t(-1);
    std::function<void()> when_cut_;
    std::uint64_t called_at_ = std::uint64_t(-1);
    std::function<void()> when_called_;
};

}  // namespace quorate::sim
