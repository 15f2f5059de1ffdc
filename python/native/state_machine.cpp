#include "python/native/state_machine.h"

#include <stdexcept>

#include "python/native/containers.h"
#include "quorate/state_machine.h"

namespace quorate::python {

// The generator defines these two functions.
py::object to_python(const CommandInfo& value);
void read(py::handle from, ReplicatedOptions& value, const char* what);

namespace {

/// Forwards to a Python machine. Each function acquires the GIL, which wait() has released.
class MachineInPython final : public StateMachine {
public:
    explicit MachineInPython(py::handle call_machine) : call_machine_(keep(call_machine)) {}

    std::string apply(std::string_view command, const CommandInfo& info) override {
        const WithGil locked;
        static PyObject* const method = PyUnicode_InternFromString("apply");
        return run(method, to_bytes(command), to_python(info));
    }
    std::string snapshot() const override {
        const WithGil locked;
        return run(py::str("snapshot"));
    }
    void restore(std::string_view snapshot) override {
        const WithGil locked;
        run(py::str("restore"), to_bytes(snapshot));
    }

private:
    /// Returns the method's result, or throws std::runtime_error with a description of its failure.
    template <class... Arguments>
    std::string run(py::handle method, const Arguments&... arguments) const {
        // The method or a signal handler may close the Replicated, which destroys this object.
        const SharedObject function = call_machine_;
        try {
            check_signals();  // so that a Ctrl-C that is already pending does not fail the method
        } catch (const py::error_already_set&) {
            defer_exception();
        }
        try {
            const py::object result = call(function.get(), {method, arguments...});
            auto text = read_as<std::string>(result, "a state machine's result");
            if (PyUnicode_Check(result.ptr())) throw std::runtime_error(text);
            return text;
        } catch (const py::error_already_set& raised) {  // such as KeyboardInterrupt or SystemExit
            defer_exception();
            throw std::runtime_error(Py_TYPE(raised.value().ptr())->tp_name);
        }
    }

    SharedObject call_machine_;
};

struct ReplicaInPython {
    ReplicaInPython(Group& group, std::string name, py::handle call_machine,
                    const ReplicatedOptions& options)
        : machine(call_machine), replicated(group, std::move(name), machine, options) {}

    MachineInPython machine;
    Replicated replicated;
};

}  // namespace

void replicate(py::handle self, py::handle group, py::handle name, py::handle call_machine,
               py::handle options) {
    const Turn turn(Turn::needed, {group});
    auto the_name = read_as<std::string>(name, "name");
    ReplicatedOptions the_options;
    read(options, the_options, "options");
    const auto made = std::make_shared<ReplicaInPython>(
        *object_of<Group>(group, "group"), std::move(the_name), call_machine, the_options);
    attach(self, std::shared_ptr<Replicated>(made, &made->replicated), false);
}

}  // namespace quorate::python
