"""Coordinator: joining, leaving and dispatching."""


class Coordinator(_Closing):
    """A component's entry point. It owns one Group for each joined group, and runs their handlers in dispatch().

    Closing the Coordinator leaves all its groups and closes every object that depends on them. It is closed by close(),
    at the end of a `with` block, and at interpreter exit, after all atexit functions.
    """

    _dispatcher: Dispatcher
    _groups: dict[str, Group]
    _prepared: set[str]

    def __init__(self, options: CoordinatorOptions | None = None, *, background: bool = False, **fields: Any) -> None:
        """Creates a Coordinator. Keyword arguments set the fields of CoordinatorOptions.

        `background` has the effect of dispatch_in_background(). Without it, the program must dispatch: a RuntimeWarning
        is issued once if events wait for seconds.
        """
        if not getattr(sys, "_is_gil_enabled", lambda: True)():
            raise Error(ErrorCode.not_permitted, "quorate needs the GIL: do not set PYTHON_GIL=0 or -X gil=0")
        options = _with(CoordinatorOptions, options, fields)
        _native.Coordinator_Coordinator(self, options)
        self._set_up(options)
        supervise(self._dispatcher)
        if background:
            self.dispatch_in_background()

    def _set_up(self, options: CoordinatorOptions) -> None:
        self._member = options.member()
        self._data_dir = os.fsdecode(options.data_dir)
        self._groups, self._prepared = {}, set()
        self._dispatcher = Dispatcher(self)

    def close(self) -> None:
        """Leaves all groups, and closes every object that depends on them.

        First waits up to 1 s for registry writes that are outstanding and have no callback, and logs those that fail.
        """
        self._dispatcher.close()

    def join_group(
        self,
        type: str,
        instance: str,
        spec: GroupSpec | None = None,
        options: MemberOptions | None = None,
        **fields: Any,
    ) -> Group:
        """Joins the group TYPE.INSTANCE and returns it, or returns the existing Group if already joined.

        The call returns within milliseconds, unless it must resolve a host name in `listen` or read `data_dir`. Events
        report further progress. Keyword arguments set the fields of GroupSpec (size=3) and of MemberOptions
        (data_dir="/var/lib/relay"). MemberOptions fields override the Coordinator's options for this group.
        Without `options` and `data_dir`, a durable group uses TYPE.INSTANCE below the Coordinator's `data_dir`. A
        volatile group with a leader is then refused, because it would store nothing: pass durable=True or data_dir="".

        Errors: bad_argument, cannot_bind, left (the component is still leaving this group), not_permitted,
        unusable_data.
        """
        agreed = {name: fields.pop(name) for name in list(fields) if name in GroupSpec.__dataclass_fields__}
        spec, dispatcher = _with(GroupSpec, spec, agreed), self._dispatcher
        name = f"{type}.{instance}"
        if options is None and self._data_dir and "data_dir" not in fields:
            if spec.durable:
                fields["data_dir"] = os.path.join(self._data_dir, name)
            elif spec.kind == Kind.coordinated and not self.get_group(type, instance):
                raise Error(ErrorCode.bad_argument,
                            f"the Coordinator has a data_dir, but group {name} is not durable and would store nothing: "
                            'pass durable=True, or data_dir="" to keep this group in memory')
        options = _with(MemberOptions, options or self._member, fields)
        is_prepared = name in self._prepared
        with contextlib.nullcontext() if self.get_group(type, instance) else dispatcher.joining(not is_prepared):
            if is_prepared:
                joined = self._groups[name]
                _native.join_prepared(self, type, instance, spec, options)
            else:
                made: Group = _native.Coordinator_join_group_2(self, type, instance, spec, options)
                joined = self._register(made, name, options)
            joined._events.received_left, joined._outcomes.refusal = False, None
            joined._outcomes.warns_on_stderr = _failures.warns_on_stderr(self, options.log)
            joined._events.joins += 1
            joined._events.buffered.set_limits(options)
            if options.component_timeout:
                # Each wake-up of dispatch() resets the component timeout, so wake up well before it expires.
                dispatcher.longest_sleep = min(dispatcher.longest_sleep, options.component_timeout / 4)
        if name in dispatcher.pulled:
            dispatcher.notify()  # waiting tasks need the group's new descriptor
        return joined

    def prepare_group(self, type: str, instance: str) -> Group:
        """Returns the Group that join_group() will return, without joining it, so that handlers can be set first.

        Other threads keep dispatching while a prepared group is being joined.
        """
        made: Group = _native.Coordinator_prepare_group(self, type, instance)
        group = self._register(made, f"{type}.{instance}", self._member)
        self._prepared.add(group._name)
        return group

    def _register(self, made: Group, name: str, options: MemberOptions) -> Group:
        """Returns the Group registered under `name`. Registers `made` first if there is none."""
        made._set_up(self, name, options)
        group = self._groups.setdefault(name, made)
        if group is made:
            group.on_refused(None)
            group.on_left(None)
        return group

    def leave_group(self, group: Group) -> Request:
        return _leave(lambda: _native.Coordinator_leave_group(self, group), group)

    def stop_group(self, group: Group) -> Request:
        return _leave(lambda: _native.Coordinator_stop_group(self, group), group)

    def get_group(self, type: str, instance: str) -> Group | None:
        return _native.Coordinator_get_group(self, type, instance) and self._groups.get(f"{type}.{instance}")

    def dispatch(self, timeout: float = 0.0, max_events: int | None = None) -> int:
        """Runs the handlers of at most `max_events` pending events. If none are pending, waits up to `timeout` seconds.

        Returns the number of events handled, plus the number of registry callbacks, which `max_events` does not limit.
        Returns 0 on timeout and if called from a handler. The wait ends early after a signal or a Client's callback,
        when the Coordinator is closed, or if a group that uses pull_events() has pending events. An exception from a
        handler propagates to the caller, and the remaining events stay queued for the next call. Each call outside a
        handler resets the component_timeout watchdog.
        """
        dispatcher = self._dispatcher
        if "greenlet" in sys.modules or dispatcher.jobs:
            return dispatcher.dispatch(timeout, max_events)
        try:  # Inlines the rest of Dispatcher.dispatch(), to save a Python call in each cycle of a control loop.
            return _native.dispatch(self, timeout, max_events, dispatcher.longest_sleep, dispatcher.pulled)
        finally:
            dispatcher.is_attended = True
            if dispatcher.listeners or dispatcher.jobs:
                dispatcher.after_dispatch()

    def dispatch_in_background(self) -> None:
        """Runs the handlers on a daemon thread until the Coordinator is closed. Their exceptions are logged.

        An event without a handler is dropped, so the thread pauses for 50 ms after joining a group. To be certain of
        receiving a group's first events, call this function only after setting the handlers.
        """
        self.descriptor()  # raises Error if the Coordinator is closed
        self._dispatcher.start_thread()

    async def dispatch_forever(self) -> None:
        """Runs the handlers on the asyncio event loop until the Coordinator is closed."""
        import asyncio  # imported lazily: it is the slowest import here, and most programs do not need it

        from ._asyncio import duplicate, readable

        dispatcher = self._dispatcher
        dispatcher.forever_tasks += 1
        try:
            while not dispatcher.has_ended():
                await readable(duplicate(self.descriptor()), dispatcher.longest_sleep)
                if not dispatcher.has_ended() and not self.dispatch() and dispatcher.pulled:
                    await asyncio.sleep(SHORT_SLEEP)  # the descriptor stays readable until the events are pulled
        finally:
            dispatcher.forever_tasks -= 1


def _leave(submit: Callable[[], Request], group: Group) -> Request:
    _check_type(group, Group, "group")
    departure = group._outcomes.departures + 1
    request = submit()
    request._group, request._departure = group, departure
    return request
