"""The files of secrets."""

import pytest

from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.secret import secret_lines


@pytest.mark.parametrize(
    "content",
    [b"one\ntwo", b"one\r\ntwo\r\n", b"\xef\xbb\xbfone\ntwo\n", b"\n  one\t\n\n two \n\n", b"one\rtwo"],
)
def test_lines_are_the_same_however_an_editor_saves_them(tmp_path, content):
    (tmp_path / "token").write_bytes(content)
    assert secret_lines(str(tmp_path / "token")) == ["one", "two"]


@pytest.mark.parametrize("text", ["user:pass word", "x" * 16 * 1024], ids=len)
def test_a_secret_may_contain_spaces_and_be_as_long_as_the_limit(tmp_path, text):
    (tmp_path / "token").write_text(text)
    assert secret_lines(str(tmp_path / "token")) == [text]


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ("geheim".encode("utf-16"), "expected UTF-8, got another encoding in line 1: save it as UTF-8"),
        (b"\xef\xbb\xbfone\nB\xfcro", "expected UTF-8, got another encoding in line 2: save it as UTF-8"),
        (b"x" * (16 * 1024 + 1), "expected at most 16 KiB, got more"),
        (None, "No such file or directory"),
    ],
)
def test_an_unusable_file_is_an_error_with_its_path(tmp_path, content, reason):
    path = tmp_path / "token"
    if content is not None:
        path.write_bytes(content)
    with pytest.raises(StartError) as caught:
        secret_lines(str(path))
    assert str(caught.value) == f"{path}: {reason}"


def test_an_error_does_not_show_a_secret_in_the_place_of_its_path():
    with pytest.raises(StartError, match=r"^a relative path of 7 characters: No such file or directory$"):
        secret_lines("hunter2")


@pytest.mark.parametrize(
    ("text", "warns"),
    [('"hunter2"', True), ("'hunter2'", True), ("\u201chunter2\u201d", True), ('ann:"hunter2"', False)],
)
def test_quotes_stay_in_a_secret_and_a_warning_names_those_around_it(tmp_path, caplog, text, warns):
    (tmp_path / "token").write_text(f"{text}\n")
    assert secret_lines(str(tmp_path / "token")) == [text]
    assert (f"{tmp_path}/token: the secret is in quotes" in caplog.text) == warns
    assert "hunter2" not in caplog.text
