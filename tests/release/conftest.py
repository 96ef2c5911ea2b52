import contextlib

import pytest
from publishing import Publisher


@pytest.fixture(scope="session")
def published(tmp_path_factory):
    """A Publisher that has published the release once."""
    with contextlib.closing(Publisher(tmp_path_factory.mktemp("release"))) as publisher:
        publisher.wait_for_registry()
        publisher.make("release-publish")
        yield publisher
