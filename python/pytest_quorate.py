"""The pytest plugin that provides the fixture quorate_cluster.

pytest loads this module in every run. It is outside the package, so that only tests that use the fixture pay for
importing quorate.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from quorate.testing import Cluster

_clusters: dict[object, Cluster] = {}  # keyed by the test that is running


@pytest.fixture
def quorate_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A quorate.testing.Cluster with a random seed. If the test fails, its report shows the seed and the timeline.

    An indirect parameter sets the seed, or is a dict of Cluster's arguments. QUORATE_TEST_SEED overrides the seed.
    """
    from quorate.testing import Abort, Cluster

    outcome: Any = pytest.fail.Exception

    class FixtureAbort(Abort, outcome):  # type: ignore[misc]
        """An outcome of pytest. Any other BaseException in a teardown would make pytest skip the remaining ones."""

        msg, pytrace = "", True

    given = getattr(request, "param", None)
    cluster = _clusters[request.node] = Cluster(**given) if isinstance(given, dict) else Cluster(seed=given)
    cluster._abort_class = FixtureAbort
    yield cluster
    del _clusters[request.node]
    cluster.close()


@pytest.hookimpl(hookwrapper=True)  # type: ignore[misc]
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if not report.failed or item not in _clusters:
        return
    text = _clusters[item]._report_for(call.excinfo.value if call.excinfo else None)
    if text and hasattr(report.longrepr, "addsection"):  # unlike report.sections, --show-capture does not hide this
        report.longrepr.addsection("Quorate cluster", text)
    elif text:
        report.sections.append(("Quorate cluster", text))
