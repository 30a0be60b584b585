"""The receiver records notifications of Alertmanager and rejects other requests."""

from datetime import UTC, datetime

import requests

from raft_exporter.demo.receiver import NotifiedAlert, Receiver

BODY = {
    "version": "4",
    "groupKey": '{}:{alertname="RaftPeerOffline"}',
    "truncatedAlerts": 0,
    "status": "firing",
    "receiver": "ticket",
    "groupLabels": {"alertname": "RaftPeerOffline"},
    "commonLabels": {},
    "commonAnnotations": {},
    "externalURL": "http://127.0.0.1:9093",
    "alerts": [
        {
            "status": "firing",
            "labels": {"alertname": "RaftPeerOffline", "peer": "n2"},
            "annotations": {"summary": "A member is offline."},
            "startsAt": "2026-11-27T20:00:00Z",
            "endsAt": "0001-01-01T00:00:00Z",
            "generatorURL": "",
            "fingerprint": "00",
        }
    ],
}


def test_notifications_are_recorded():
    with Receiver() as receiver:
        assert requests.post(f"{receiver.url}/ticket", json=BODY, timeout=5).status_code == 200
    (kept,) = receiver.notifications
    assert (kept.receiver, kept.status, kept.group_key) == ("ticket", "firing", BODY["groupKey"])
    labels = {"alertname": "RaftPeerOffline", "peer": "n2"}
    times = datetime(2026, 11, 27, 20, tzinfo=UTC), datetime(1, 1, 1, tzinfo=UTC)
    assert kept.alerts == (NotifiedAlert("firing", labels, {"summary": "A member is offline."}, *times),)
    assert kept.alerts[0].name == "RaftPeerOffline"
    assert kept.at > 0


def test_other_requests_are_rejected():
    with Receiver() as receiver:
        for body in (b"", b"{", b'{"receiver": 1}', b"\xff"):
            assert requests.post(receiver.url, data=body, timeout=5).status_code == 400
        chunks = requests.post(receiver.url, data=iter([b"{}"]), timeout=5)
        assert chunks.status_code == 400
    assert receiver.notifications == []
