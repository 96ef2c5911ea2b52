"""Reading a backup location with a year of segments, against one with a day."""
import contextlib
import time

from aged_location import AgedLocation, empty_snapshot


def sample(location, ask, rounds):
    """The seconds of each round, and the requests of one. The first run is not timed, because the server creates its snapshot then."""
    seconds = []
    for _ in range(rounds + 1):
        began = time.monotonic()
        done = ask()
        seconds.append(time.monotonic() - began)
        assert done.returncode == 0, done.stderr
    return seconds[1:], [location.requests.total()]


def measure(table, bed, figure, rounds):
    empty = empty_snapshot(bed)
    with contextlib.closing(AgedLocation(bed.address(240), empty, 1)) as day, contextlib.closing(AgedLocation(bed.address(240), empty, 365)) as year:
        for name, ask in year.questions().items():
            year_s, year_requests = sample(year, ask, rounds)
            day_s, day_requests = sample(day, day.questions()[name], rounds)
            table.ratio(figure, f"{name} with a year of segments, against a day", year_s, day_s, 2, "s")
            table.ratio(figure, "its requests", year_requests, day_requests, 2, "")
