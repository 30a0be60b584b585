"""Runs the new core beside the health checks of one sidecar, and reads what it would export."""

from lab.delivery.exports import Post, Scrape, Series, Texts
from raft_exporter.core.core import Core
from raft_exporter.core.series import repair_of, sent_directly, witness_of
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.views.problem_labels import LOOKBACK, short
from raft_exporter.web.alertmanager import MARGIN_SECONDS

_UPDATE_EVERY = 0.45


class Shadow:
    """``started`` is when the process began. All times are the lab's, and the core has a clock of its own."""

    def __init__(self, started):
        self.core = Core(round(started * 1000))
        self._started, self._updated_at = started, -_UPDATE_EVERY
        self._exported_at = {}

    def update(self, state, health, observed, time):
        if time - self._updated_at >= _UPDATE_EVERY:
            self._updated_at = time
            self.core.update(health.check_input(state, observed), time - self._started)

    def take(self, other, sent_at, time, *, is_trusted):
        """Take the log of another process, as it was at the time ``sent_at``."""
        copy = other.core.copy(sent_at - other._started)
        self.core.receive(copy, time - sent_at, time - self._started, is_trusted=is_trusted)

    def scrape(self, time):
        """A sidecar that is alone exports no 0 for an alert that it leaves to the others: 0 means solved."""
        second, series = self.core.second, self.core.series.values()
        witness, weights = witness_of(second), {_labels(each): each.value for each in series}
        raised = {each.labels for each in weights}
        kept = {
            each: at
            for each, at in self._exported_at.items()
            if time - at < LOOKBACK and (witness is not Witness.ALONE or each.labels in raised)
        }
        self._exported_at = kept | dict.fromkeys(weights, time)
        away = frozenset(second.moment.faults)
        return Scrape(witness, dict.fromkeys(kept, 0.0) | weights, repair_of(second) or 0, away)

    def direct(self, time):
        second, posts = self.core.second, []
        for each in sent_directly(self.core.series.values(), second):
            alert, labels = each.alert, _labels(each)
            held = alert.stays_for(second.now) + alert.opened.check.delivery.keep_firing
            span = time - (second.now - alert.since), time + held + MARGIN_SECONDS
            posts.append(Post(time, labels.labels, labels.texts, *span))
        return posts


def _labels(series):
    check, peer, missing, worsened = series.alert.labels
    title, text, step = series.texts
    texts = Texts(short(title), f"{short(text)} {step}".strip(), short(series.resolution))
    return Series(check, peer, ",".join(missing), texts, "true" if worsened else "")
