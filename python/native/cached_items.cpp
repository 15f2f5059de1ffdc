#include "python/native/cached_items.h"

#include <array>

#include "python/native/convert.h"
#include "python/native/functions.h"

namespace quorate::python {

namespace {

struct ItemCache {
    /// Returns whether `items` match the registry.
    bool is_current() const {
        const std::shared_ptr<Component> owner = component.lock();
        if (!owner || owner->idle_stamp() != stamp) return false;
        (void)registry->find("/");  // The call shows that the component is not hung.
        return true;
    }

    std::weak_ptr<Component> component;
    const Registry* registry;  ///< valid until the component ends
    std::uint64_t stamp;       ///< Component::idle_stamp() from before `items` were read
    py::dict items;            ///< JSON values, which cannot form a cycle with the mapping
};

/// The layout of a CachedItems object. Python fills it with zeros.
struct CachedItems {
    PyObject head;
    ItemCache* cache;  ///< owned; null until the first cached_items()
};

PyTypeObject* cached_items_type = nullptr;

ItemCache*& cache_of(PyObject* mapping) {
    return reinterpret_cast<CachedItems*>(mapping)->cache;
}

/// Returns the dict that `read()` returns, or the previous one if the registry is unchanged. The
/// caller must not modify it.
py::object cached_items(py::handle mapping, py::handle registry, py::handle read) {
    if (PyObject_TypeCheck(mapping.ptr(), cached_items_type) == 0)
        wrong_type(mapping, "mapping", "CachedItems");
    ItemCache*& cache = cache_of(mapping.ptr());
    if (cache != nullptr && cache->is_current()) return cache->items;
    const Turn turn(Turn::not_needed, {registry});
    const Registry* const source = object_of<Registry>(registry, "registry").get();
    const std::optional<std::uint64_t> stamp = turn.component().idle_stamp();
    py::dict items = call(read, {});
    if (stamp)
        delete std::exchange(cache, new ItemCache{Component::current(), source, *stamp, items});
    return items;
}

/// Implements `mapping[name]`. It avoids C++ exceptions, which would make a KeyError slow.
PyObject* get_cached_item(PyObject* mapping, PyObject* name) {
    const ItemCache* const cache = cache_of(mapping);
    if (cache != nullptr && PyUnicode_CheckExact(name) && cache->is_current()) {
        PyObject* const value = PyDict_GetItemWithError(cache->items.ptr(), name);
        if (value != nullptr && !PyList_Check(value) && !PyDict_Check(value))
            return py::handle(value).inc_ref().ptr();
    }
    static PyObject* const method = PyUnicode_InternFromString("_read_item");
    return PyObject_CallMethodOneArg(mapping, method, name);
}

void destroy_cached_items(PyObject* mapping) {
    PyTypeObject* const type = Py_TYPE(mapping);
    delete cache_of(mapping);
    type->tp_free(mapping);
    Py_DECREF(type);
}

}  // namespace

void add_cached_items(py::module_& module) {
    std::array slots{PyType_Slot{Py_mp_subscript, reinterpret_cast<void*>(get_cached_item)},
                     PyType_Slot{Py_tp_dealloc, reinterpret_cast<void*>(destroy_cached_items)},
                     PyType_Slot{}};
    PyType_Spec spec{"quorate._native.CachedItems", sizeof(CachedItems), 0,
                     Py_TPFLAGS_DEFAULT | Py_TPFLAGS_BASETYPE, slots.data()};
    const py::handle type = checked(PyType_FromSpec(&spec)).release();
    cached_items_type = reinterpret_cast<PyTypeObject*>(type.ptr());
    module.attr("CachedItems") = type;
    define<cached_items>(module, "cached_items");
}

}  // namespace quorate::python
