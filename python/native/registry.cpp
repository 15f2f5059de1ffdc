#include "python/native/registry.h"

#include "python/native/containers.h"
#include "python/native/functions.h"
#include "quorate/recipes/links.h"
#include "recipes/path_to_create.h"

namespace quorate::python {

namespace {

/// Returns Describe(node) for the node at `path`, or None if there is none.
template <auto Describe>
py::object read_node(py::handle registry, py::handle path) {
    const auto wanted = read_as<std::string>(path, "path");
    const Turn turn(Turn::for_reading, {registry});
    const Node node = object_of<Registry>(registry, "registry")->find(wanted);
    return node ? Describe(node) : py::none();
}

py::object changed_at_of(const Node& node) {
    return to_python(node.changed_at());
}

py::object stat_of(const Node& node) {
    static constinit Class type("Stat");
    return type.make({to_python(node.version()), to_python(node.created_ms()),
                      to_python(node.changed_ms()), to_python(node.created_at()),
                      to_python(node.changed_at()), to_python(node.ephemeral())});
}

py::object data_and_stat_of(const Node& node) {
    return py::make_tuple(to_bytes(node.data()), stat_of(node));
}

py::object child_count_of(const Node& node) {
    return to_python(node.children().size());
}

/// Returns a value that never recurs once a child has been created or removed.
py::object children_stamp_of(const Node& node) {
    return py::make_tuple(node.children_changed_at(), node.children_version());
}

py::object child_names_of(const Node& node) {
    py::list names;
    for (const Node& child : node.children()) names.append(to_python(child.name()));
    return names;
}

/// Like quorate.resolve(), but keeps the component's idle_stamp().
py::object resolve_path(py::handle registry, py::handle path) {
    const auto wanted = read_as<std::string>(path, "path");
    const Turn turn(Turn::for_reading, {registry});
    return to_python(resolve(*object_of<Registry>(registry, "registry"), wanted));
}

/// Like Registry::watch() or watch_tree(), but calls `handler` without a Change.
py::object notify_of_changes(py::handle registry, py::handle path, py::handle whole_tree,
                             py::handle handler) {
    static constinit Class type("View");
    const Turn turn(Turn::needed, {registry});
    auto watched = read_as<std::string>(path, "path");
    const auto watch =
        read_as<bool>(whole_tree, "whole_tree") ? &Registry::watch_tree : &Registry::watch;
    refuse_none(handler, "handler");
    auto notify = [function = read_as<std::function<void()>>(handler, "handler")](const Change&) {
        function();
    };
    const auto source = object_of<Registry>(registry, "registry");
    View view = std::invoke(watch, *source, std::move(watched), std::move(notify));
    return type.adopt(std::make_shared<View>(std::move(view)), false);
}

/// Unlike find(), this does not count as the program's read of the registry.
py::object path_to_create(py::handle registry, py::handle path) {
    const auto wanted = read_as<std::string>(path, "path");
    const Turn turn(Turn::needed, {registry});
    return to_python(recipes::path_to_create(*object_of<Registry>(registry, "registry"), wanted));
}

py::object announce_server(py::handle registry, py::handle path, py::handle address,
                           py::handle data, py::handle told) {
    static constinit Class type("Presence");
    const Turn turn(Turn::needed, {registry});
    auto parent = read_as<std::string>(path, "path");
    auto name = read_as<std::string>(address, "address");
    auto bytes = read_as<std::string>(data, "data");
    auto report = read_as<std::function<void(const PartDone&)>>(told, "told");
    const auto target = object_of<Registry>(registry, "registry");
    Presence presence = recipes::announce_server(*target, std::move(parent), std::move(name),
                                                 std::move(bytes), std::move(report));
    return type.adopt(std::make_shared<Presence>(std::move(presence)), false);
}

}  // namespace

void add_registry(py::module_& module) {
    define<read_node<changed_at_of>>(module, "changed_at");
    define<read_node<stat_of>>(module, "stat");
    define<read_node<data_and_stat_of>>(module, "data_and_stat");
    define<read_node<child_count_of>>(module, "child_count");
    define<read_node<children_stamp_of>>(module, "children_stamp");
    define<read_node<child_names_of>>(module, "child_names");
    define<resolve_path>(module, "resolve_path");
    define<path_to_create>(module, "path_to_create");
    define<announce_server>(module, "announce_server");
    define<notify_of_changes>(module, "notify_of_changes");
}

}  // namespace quorate::python
