"""Lets a test answer chosen calls of the fake kubectl, or act at the moment of one."""
import dataclasses
import threading
import traceback
import typing


@dataclasses.dataclass
class Intercept:
    matches: typing.Callable
    reply: object
    times: int | None
    is_optional: bool
    origin: str  # the line of the test that has added it
    count: int = 0
    has_ended: bool = False

    def end(self):
        self.has_ended = True

    @property
    def is_active(self):
        return not self.has_ended and self.count != self.times

    @property
    def is_satisfied(self):
        return self.is_optional or self.count >= (self.times or 1)


class Intercepts:
    def __init__(self):
        self.all, self.lock = [], threading.Lock()

    def add(self, matches, reply, times=None, is_optional=False):
        """Answers the calls for which matches(verb, arguments) is true, until `times` of them have come, or until the result's end().

        `reply` is (exit code, stdout, stderr), streamed(), or a function of the verb and the arguments that returns one of those. If the function
        returns None, the call goes ahead. Of several intercepts that match, only the earliest applies.

        The test fails if no call matches, or fewer than `times`, because it would then test nothing. `is_optional` turns that check off."""
        caller = traceback.extract_stack(limit=2)[0]
        self.all.append(Intercept(matches, reply, times, is_optional, f"{caller.filename}:{caller.lineno}"))
        return self.all[-1]

    def reply_to(self, verb, arguments):
        """Returns None if the call goes ahead."""
        with self.lock:
            found = next((intercept for intercept in self.all if intercept.is_active and intercept.matches(verb, arguments)), None)
            if found is None:
                return None
            found.count += 1
        return found.reply(verb, arguments) if callable(found.reply) else found.reply

    def check(self):
        unsatisfied = [f"{intercept.origin} has matched {intercept.count} calls" for intercept in self.all if not intercept.is_satisfied]
        assert not unsatisfied, f"the plugin has not made the calls that the test intercepts: {unsatisfied}"
