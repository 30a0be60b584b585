import time

import pytest

from lab import stepped_clock


def test_a_step_changes_only_the_wall_clock_of_the_process(tmp_path, monkeypatch):
    real = time.time
    monkeypatch.setattr(time, "time", real)  # restores it after the test
    stepped_clock.step(tmp_path / "clock", 0.0)
    stepped_clock.install(tmp_path / "clock")
    assert time.time() == pytest.approx(real(), abs=5)
    stepped_clock.step(tmp_path / "clock", 600.0)
    assert time.time() == pytest.approx(real() + 600, abs=5)
