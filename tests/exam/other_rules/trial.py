"""One step on a new cluster, which our rules and the other rules watch at the same time."""

import time

import msgspec

from lab.timeline import Span
from tests.exam.examination import Examination
from tests.exam.other_rules import score
from tests.exam.other_rules.rule_sets import needs_consul_exporter, rule_sets
from tests.exam.other_rules.server_metrics import ServerMetrics

RESULT = "pages.json"
RESTART_TIME = 300.0
"""Seconds, as in Getting started."""
_FAULT_LASTS = RESTART_TIME + 180.0


class Trial(Examination):
    """Each fault lasts equally long, whichever rules page, and nothing else happens meanwhile."""

    has_disturbances = False
    recurring_fault_lasts = _FAULT_LASTS

    def _fault(self):
        """Return the span in which pages count. It begins when the step impairs a server."""
        (step,) = self.history.steps
        began = min((each.began for each in self.history.absences), default=step.began)
        return Span(step.name, began, began + _FAULT_LASTS)

    def prolong_emergency(self):
        time.sleep(max(self._fault().ended - time.time(), 0))
        super().prolong_emergency()

    def compare(self, run_step, published):
        """Run one step, and write the notifications of all rules to the logs."""
        system = self.cluster.kind.system
        sets, is_needed = rule_sets(system, published), needs_consul_exporter(system, published)
        with ServerMetrics(self.cluster, sets, with_consul_exporter=is_needed) as metrics:
            metrics.until_healthy()
            self.until_reported()
            run_step()
            (step,) = self.history.steps
            span = step if step.routine else self._fault()
            with_warnings = Span(step.name, step.began, span.ended)
            if step.ended < span.ended:  # an error has ended it
                return
            result = score.Result(
                step=step.name,
                routine=step.routine,
                emergency=score.emergency_in(self.history, span),
                rule_sets=[score.OURS, *sets],
                pages=score.our_pages(self.history, span) + metrics.pages(span),
                tickets=score.our_tickets(self.history, with_warnings) + metrics.tickets(with_warnings),
                standing=metrics.standing(span),
            )
        (self.cluster.home / RESULT).write_bytes(msgspec.json.encode(result))
