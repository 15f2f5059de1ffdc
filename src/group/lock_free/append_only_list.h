// A list that any thread may iterate without a lock while another thread appends to it. Callers
// must serialize push_back(). An iteration also visits the elements that are appended meanwhile.
#pragma once

#include <atomic>
#include <cstddef>
#include <iterator>
#include <utility>

namespace quorate::group {

template <class T>
class AppendOnlyList {
    struct Node {
        T value;
        std::atomic<Node*> next{nullptr};
    };

public:
    struct Iterator {
        using iterator_category = std::forward_iterator_tag;
        using value_type = T;
        using difference_type = std::ptrdiff_t;
        using pointer = const T*;
        using reference = const T&;

        const T& operator*() const { return node->value; }
        Iterator& operator++() {
            node = node->next.load();
            return *this;
        }
        Iterator operator++(int) { return {std::exchange(node, node->next.load())}; }
        bool operator==(const Iterator&) const = default;

        const Node* node = nullptr;
    };

    AppendOnlyList() = default;
    AppendOnlyList(const AppendOnlyList&) = delete;
    AppendOnlyList& operator=(const AppendOnlyList&) = delete;
    ~AppendOnlyList() {
        while (Node* const node = first_.load()) {
            first_.store(node->next.load());
            delete node;
        }
    }

    const T& push_back(T value) {
        Node* const node = new Node{std::move(value)};
        std::exchange(tail_, &node->next)->store(node);
        return node->value;
    }
    Iterator begin() const { return {first_.load()}; }
    Iterator end() const { return {}; }

private:
    std::atomic<Node*> first_{nullptr};
    std::atomic<Node*>* tail_ = &first_;
};

}  // namespace quorate::group
