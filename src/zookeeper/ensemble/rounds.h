// Reads the copy of the tree in rounds, and shows it after each in which nothing changed meanwhile.
//
//   rounds.begin(connection);                     // in a new session: all anew
//   rounds.hear(event, path);                     // read in the next round
//   rounds.go_on();                               // whenever all that has come was heard
//   rounds.when_shown([&] { tell(outcome); });    // once the component can read what it tells of
//
// Where others change something without a pause, what is shown now and then may have a part of a
// transaction. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "zookeeper/ensemble/connection.h"
#include "zookeeper/ensemble/tree_copy.h"

namespace quorate::ensemble {

class Rounds {
public:
    using Show = std::function<void(const registry::Tree&)>;

    Rounds(std::string hides, Show show) : copy_(std::move(hides)), show_(std::move(show)) {}

    void begin(Connection& connection);
    /// The connection is there again, and the library has renewed the watches.
    void resume() { connected_ = true; }
    /// It broke: nothing is asked for until then.
    void pause() { connected_ = false; }
    /// The session is over, and what waits will never be shown.
    void end();

    void hear(Event event, const std::string& path) { copy_.hear(event, path); }
    /// The ensemble doesn't tell when it changes.
    void read_access_of(const std::string& path) { copy_.look_again(Read::What::access, path); }
    void read_refused() { copy_.look_again_at_refused(); }
    /// What came together is read together.
    void go_on();
    void when_shown(std::function<void()> task);

    const registry::Tree& tree() const { return copy_.tree(); }
    /// The root was removed: it is for others to make it again, and to begin().
    bool lacks_root() const { return copy_.lacks_root(); }

private:
    void read();
    void show();

    struct Waiting {
        std::uint64_t round = 0;  ///< at whose end all that it tells of has been read
        std::function<void()> task;
    };

    TreeCopy copy_;
    const Show show_;
    Connection* connection_ = nullptr;
    bool connected_ = false;
    std::size_t under_way_ = 0;  ///< reads
    std::uint64_t round_ = 0;
    std::uint64_t shown_ = 0;    ///< the last one that was
    std::size_t not_shown_ = 0;  ///< rounds since then
    std::deque<Waiting> waiting_;
};

}  // namespace quorate::ensemble
