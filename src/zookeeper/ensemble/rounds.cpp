#include "zookeeper/ensemble/rounds.h"

#include <utility>

namespace quorate::ensemble {

namespace {

/// The number of consecutive rounds with concurrent changes after which the copy is published even
/// though it may be inconsistent.
constexpr std::size_t max_unpublished_rounds = 8;

}  // namespace

void Rounds::begin(Connection& connection) {
    connection_ = &connection;
    connected_ = true;
    copy_.begin();
    ++round_;
    read();
}

void Rounds::end() {
    connection_ = nullptr;
    connected_ = false;
    under_way_ = 0;
    waiting_.clear();
}

void Rounds::when_shown(std::function<void()> task) {
    const bool is_read = connection_ != nullptr && copy_.is_settled();
    if (is_read && under_way_ == 0 && shown_ == round_) return task();
    waiting_.push_back({is_read ? round_ : round_ + 1, std::move(task)});
}

void Rounds::read() {
    for (const Read& next : copy_.take_reads()) {
        ++under_way_;
        connection_->read(next, [this, next](const Answer& answer) {
            --under_way_;
            copy_.take(next, answer);
            read();  // the response may have revealed more znodes to read
        });
    }
}

void Rounds::go_on() {
    while (connected_ && under_way_ == 0) {
        const bool is_new = shown_ != round_;
        if (is_new && (copy_.is_settled() || ++not_shown_ == max_unpublished_rounds)) show();
        if (copy_.is_settled()) return;
        copy_.begin_round();
        ++round_;
        read();
    }
}

void Rounds::show() {
    not_shown_ = 0;
    show_(copy_.tree());
    shown_ = round_;
    while (!waiting_.empty() && waiting_.front().round <= shown_) {
        const auto task = std::move(waiting_.front().task);
        waiting_.pop_front();
        task();
    }
}

}  // namespace quorate::ensemble
