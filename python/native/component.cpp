#include "python/native/component.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <set>
#include <tuple>

#include "python/native/convert.h"
#include "quorate/registry.h"
#include "quorate/testing.h"

namespace quorate::python {

namespace {

using namespace std::chrono_literals;

/// The thread that is shutting down the interpreter. Unset until shutdown begins.
std::thread::id exiting_thread;

/// Returns all live components. The set is leaked, so that it stays valid for exit handlers.
std::set<Component*>& all_components() {
    static auto* const all = new std::set<Component*>;
    return *all;
}

[[noreturn]] void raise_ended(const char* message) {
    const bool is_daemon =
        exiting_thread != std::thread::id() && exiting_thread != std::this_thread::get_id();
    if (!is_daemon) raise({ErrorCode::left, message});
    PyErr_SetNone(PyExc_SystemExit);  // terminates the daemon thread silently
    throw py::error_already_set();
}

py::handle handle_attribute() {
    static PyObject* const name = PyUnicode_InternFromString("_handle");
    return name;
}

Handle* handle_in(PyObject* capsule) {
    return static_cast<Handle*>(PyCapsule_GetPointer(capsule, nullptr));
}

void delete_handle(PyObject* capsule) {
    delete handle_in(capsule);
}

}  // namespace

void LogQueue::add(const SharedObject& sink, const LogLine& line) {
    constexpr std::size_t most = 10'000;
    const std::scoped_lock lock(mutex_);
    if (lines_.size() < most) lines_.emplace_back(sink, line);
}

bool LogQueue::take(SharedObject& sink, LogLine& line) {
    const std::scoped_lock lock(mutex_);
    if (lines_.empty()) return false;
    sink.swap(lines_.front().first);
    line = std::move(lines_.front().second);
    lines_.pop_front();
    return true;
}

// ---- Component ----

thread_local bool Component::in_actuator = false;

struct Component::Waiter {
    Task task = Task::current();
    std::mutex mutex;
    std::condition_variable woken;
    bool has_turn = false;
};

std::shared_ptr<Component> Component::current() {
    return innermost != nullptr ? innermost->component_ : nullptr;
}

std::shared_ptr<Component> Component::make() {
    if (exiting_thread != std::thread::id()) raise_ended("the Python interpreter is shutting down");
    auto* const made = new Component;
    all_components().insert(made);
    return {made, [](Component* component) {
                // Skip the deletion in three cases. A forked child must not touch its parent's
                // component. During interpreter exit, close_all() closes the component. On an
                // actuator thread, the destructor would join its own thread, so the component is
                // left for close_all().
                if (component->forked_ || in_actuator || exiting_thread != std::thread::id())
                    return;
                all_components().erase(component);
                component->destroy_objects();
                delete component;
            }};
}

void Component::close_all() {
    // From now on, no component is created or deleted.
    exiting_thread = std::this_thread::get_id();
    // The wait is bounded because a daemon thread may be stuck in a handler, holding a component's
    // lock. The groups of such a component end with the process.
    for (Component* each : all_components()) each->close(1s);
}

void Component::disown_all() {
    for (Component* each : all_components()) each->forked_ = true;
}

void Component::simulate(const testing::Cluster& cluster) {
    cluster_ = &cluster;
    cluster_thread_ = std::this_thread::get_id();
}

std::optional<std::uint64_t> Component::idle_stamp() const {
    // A simulated process can also be changed by its cluster, which takes no Turn of the process.
    if (holder_ != Task() || has_ended() || is_simulated() || in_actuator) return std::nullopt;
    return needed_turns_;
}

bool Component::enter(Duration timeout) {
    const Task me = Task::current();
    // The garbage collector may run on any thread, and must not touch a simulation from there.
    if (is_simulated() && me.thread != cluster_thread_) return false;
    constexpr Duration between_signals = 100ms;
    while (holder_ != me && holder_ != Task()) {
        if (timeout <= Duration::zero() || waits_for_this_thread()) return false;
        timeout -= between_signals;
        wait_for_turn(between_signals);
        if (holder_ != me) check_signals();
    }
    holder_ = me;
    ++depth_;
    return true;
}

void Component::wait_for_turn(Duration longest) {
    const auto deadline = std::chrono::steady_clock::now() + longest;
    // On the heap, because the stack of a suspended greenlet is not accessible.
    const auto waiter = std::make_unique<Waiter>();
    const auto is_over = [&] {
        return waiter->has_turn || std::chrono::steady_clock::now() >= deadline;
    };
    waiters_.push_back(waiter.get());
    std::exception_ptr interrupted;  // such as gevent.Timeout
    try {
        while (!is_over() && pause_greenlet()) {
        }
    } catch (const py::error_already_set&) {
        interrupted = std::current_exception();
    }
    if (!interrupted && !is_over()) {
        without_gil([&] {
            std::unique_lock lock(waiter->mutex);
            waiter->woken.wait_until(lock, deadline, is_over);
        });
    }
    std::erase(waiters_, waiter.get());
    if (!interrupted) return;
    if (waiter->has_turn) {  // pass the turn on to the next waiter
        ++depth_;
        leave();
    }
    std::rethrow_exception(interrupted);
}

bool Component::waits_for_this_thread() const {
    // The recursion terminates: enter() refuses any wait that would close a cycle, so the other
    // threads cannot form a cycle among themselves.
    return is_in_turn() || std::ranges::any_of(all_components(), [this](const Component* other) {
               const auto is_holder = [this](const Waiter* each) { return each->task == holder_; };
               return !other->forked_ && other->holder_ != holder_ &&
                      std::ranges::any_of(other->waiters_, is_holder) &&
                      other->waits_for_this_thread();
           });
}

void Component::leave() {
    if (forked_) return;
    // Loop, because destroying an object may drop the last reference to further objects.
    while (depth_ == 1 && (!dropped_.empty() || (closed_ && first_))) {
        const py::error_scope raised;
        std::exchange(dropped_, {});
        if (closed_) destroy_objects();
    }
    if (--depth_ > 0) return;
    holder_ = {};
    if (waiters_.empty()) return;
    Waiter& next = *waiters_.front();
    holder_ = next.task;
    const std::scoped_lock lock(next.mutex);
    next.has_turn = true;
    next.woken.notify_one();
}

void Component::close(Duration timeout) {
    if (forked_) return;
    // The objects are destroyed in leave(), by the thread that next releases the component's lock.
    closed_ = true;
    if (!in_actuator && enter(timeout)) leave();
}

void Component::destroy_objects() {
    closed_ = true;
    while (!handles_.empty()) {
        Handle& last = *handles_.extract(std::prev(handles_.end())).mapped();
        std::exchange(last.object_, nullptr);
    }
    std::exchange(dropped_, {});
    without_gil([this, first = std::exchange(first_, nullptr)]() mutable {
        const std::scoped_lock unpinned(pins_);
        first.reset();
    });
    log_ = std::make_shared<LogQueue>();
    release_dropped();
}

void Component::check_open() const {
    if (forked_)
        raise_ended("cannot use a Coordinator after fork(): create a new one in the child process");
    if (closed_) raise_ended("the Coordinator is closed");
    if (is_simulated()) (void)cluster_->seed();  // throws Failure on another thread
}

// ---- Turn ----

Turn::Turn(Need need, std::initializer_list<py::handle> objects) : outer_(innermost), need_(need) {
    for (py::handle each : objects) {
        if (PyList_Check(each.ptr()) || PyTuple_Check(each.ptr())) {
            if (PySequence_Fast_GET_SIZE(each.ptr()) == 0) continue;
            each = PySequence_Fast_GET_ITEM(each.ptr(), 0);
        }
        const Handle* handle = Handle::of(each);
        if (handle != nullptr && !component_) component_ = handle->component();
    }
    if (!component_) component_ = Component::make();
    component_->check_open();
    if (need_ != not_needed) {
        if (Component::in_actuator) {
            raise({ErrorCode::bad_argument,
                   "an actuator may only send to its group and query it: make this call from a "
                   "handler"});
        }
        if (!component_->enter()) {
            raise({ErrorCode::would_block,
                   "deadlock: handlers on different threads wait for each other's Coordinator"});
        }
        if (component_->has_ended()) component_->leave();
        component_->check_open();
    }
    if (need_ == needed) ++component_->needed_turns_;
    innermost = this;
}

Turn::~Turn() {
    innermost = outer_;
    if (need_ != not_needed) component_->leave();
    release_dropped();
}

// ---- Handle ----

Handle::Handle(std::shared_ptr<void> object, const std::type_info& type, bool plain)
    : object_(std::move(object)), type_(type), component_(plain ? nullptr : Component::current()) {
    if (!component_) return;
    number_ = ++component_->made_;
    made_after_ = component_->dispatches_;
    component_->handles_[number_] = this;
    if (number_ == 1) component_->first_ = object_;
}

Handle::~Handle() {
    if (!component_ || !object_) return;
    const py::error_scope raised;
    warn_if_unused();
    component_->handles_.erase(number_);
    component_->dropped_.push_back(std::move(object_));
    // The garbage collector can run this destructor at any point, so never wait for the component's
    // lock. If the lock cannot be taken now, a later leave() destroys the object.
    const bool may_enter = !component_->forked_ && !Component::in_actuator;
    if (may_enter && component_->enter(Duration::zero())) component_->leave();
}

void Handle::warn_if_unused() const {
    const bool is_view = type_ == typeid(View);
    if (!is_view && type_ != typeid(Presence)) return;
    if (has_ended() || made_after_ != component_->dispatches_) return;
    const int failed =
        PyErr_WarnFormat(PyExc_RuntimeWarning, 1,
                         "a %s was garbage-collected before it was used: keep it in a variable "
                         "for as long as it is needed",
                         is_view ? "View" : "Presence");
    if (failed != 0) PyErr_WriteUnraisable(nullptr);
}

void Handle::store(py::handle object, std::unique_ptr<Handle> handle) {
    const py::object capsule = checked(PyCapsule_New(handle.get(), nullptr, delete_handle));
    std::ignore = handle.release();
    py::setattr(object, handle_attribute(), capsule);
}

Handle* Handle::of(py::handle object) {
    const py::object found = py::getattr(object, handle_attribute(), py::none());
    // The destructor distinguishes a Handle from another module's capsule.
    const bool is_handle =
        PyCapsule_CheckExact(found.ptr()) && PyCapsule_GetDestructor(found.ptr()) == delete_handle;
    return is_handle ? handle_in(found.ptr()) : nullptr;
}

std::shared_ptr<void> Handle::object() const {
    if (!component_) return object_;
    component_->check_open();
    if (!object_) raise({ErrorCode::bad_argument, "this object is closed"});
    if (component_ != Component::current()) {
        raise({ErrorCode::bad_argument, "the arguments belong to different Coordinators"});
    }
    return object_;
}

void Handle::close() {
    if (number_ == 1) return component_->close();
    if (has_ended()) return;
    component_->handles_.erase(number_);
    component_->dropped_.push_back(std::move(object_));
    const std::shared_ptr<Component> component = component_;
    if (Component::in_actuator || !component->enter()) return;
    // Destroy the object now, so that a closed view gets no more callbacks in the current dispatch.
    std::exchange(component->dropped_, {});
    component->leave();
}

}  // namespace quorate::python
