"""A colleague opens the links of a sidecar that requires a password."""

import re
import ssl
import subprocess

import bcrypt
import pytest
from aiohttp.web import BaseRequest
from playwright.sync_api import expect

from lab.programs import find
from raft_exporter.config.web_file import WebSettings
from raft_exporter.runtime.packaged_files import manual_text
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.unix_socket import SOCKET
from raft_exporter.web.member_hosts import MemberHosts
from tests.e2e.browser import appearance_faults
from tests.web.fake_sidecar import TOKEN, FakeSidecar, cluster, member
from tests.web.tls import CA

USERS = WebSettings(users={"ann": bcrypt.hashpw(b"hush", bcrypt.gensalt(4))})


def guarded(**options):
    sidecar = FakeSidecar(cluster(member("n1"), member("n2")), **options)
    sidecar.groups = ()
    sidecar.access.take(Secret(TOKEN), USERS)
    return sidecar


@pytest.mark.parametrize(
    ("accept", "kind"), [("text/html,*/*;q=0.8", "text/html"), ("*/*", "application/json")]
)
async def test_only_a_browser_gets_a_page_with_the_request_for_a_password(accept, kind):
    async with guarded().client() as session:
        answer = await session.get("/", headers={"Accept": accept})
    assert (answer.status, answer.content_type) == (401, kind)
    assert answer.headers["WWW-Authenticate"].startswith("Basic ")


@pytest.mark.parametrize(("origin", "status"), [({"Origin": "null"}, 403), ({}, 401)])
async def test_a_wrong_token_gets_the_status_401_unless_a_browser_has_sent_it(origin, status):
    sidecar = guarded()
    async with sidecar.client(headers={"Authorization": "Bearer wrong"} | origin) as session:
        assert (await session.delete("/api/v1/overrides/n2")).status == status
        assert (await session.get("/api/v1/cluster")).status == status
    assert sidecar.refused.total() == 2


@pytest.mark.lab
def test_the_manual_copies_the_runbook_from_a_sidecar_with_tls(tmp_path):
    find("curl")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    CA.issue_cert("127.0.0.1").configure_cert(context)
    with guarded(tls=context, socket=str(tmp_path / "s")):
        (command,) = re.findall(r"(?m)^.*manual\.tar.*$", manual_text("alerting.md"))
        command = command.replace(SOCKET, str(tmp_path / "s"))
        subprocess.run(["bash", "-eo", "pipefail", "-c", command], cwd=tmp_path, check=True)
    assert 'id="raftquorumlost"' in (tmp_path / "runbook/runbook.html").read_text()


@pytest.mark.parametrize("path", ["/", "/api/v1/cluster"])
def test_a_wrong_password_gets_a_readable_page_that_leads_to_the_runbook(path, browser):
    credentials = {"username": "ann", "password": "wrong"}
    with guarded() as sidecar, browser.new_context(http_credentials=credentials) as context:
        page = context.new_page()
        assert page.goto(sidecar.url + path).status == 401
        expect(page.locator("main")).to_contain_text("The user name or the password is wrong")
        expect(page.locator("body")).not_to_have_css("max-width", "none")  # the style sheet has loaded
        assert appearance_faults(page) == []
        page.locator("main").get_by_role("link", name="runbook").click()
        expect(page.locator("#raftquorumlost")).to_be_visible()
        assert page.goto(f"{sidecar.url}/page/").status == 200


def test_a_wrong_token_in_the_override_dialog_does_not_sign_the_user_out(browser):
    with guarded() as sidecar, browser.new_context() as context:
        page = context.new_page()
        # The browser must remember the password itself. Playwright's credentials would sign in again.
        page.goto(sidecar.url.replace("://", "://ann:hush@"))
        page.goto(sidecar.url)
        page.get_by_role("button", name="Override n2").click()
        for field, text in {"reason": "disk swap", "author": "ann", "token": "wrong"}.items():
            page.locator(f"#change [name={field}]").fill(text)
        page.locator("#change-submit").click()
        expect(page.locator("#change-error")).to_contain_text("The token is wrong.")
        assert page.reload().status == 200
        page.wait_for_selector("#live[data-live=live]")


def test_a_changed_password_is_named_and_the_browser_is_not_asked_again(browser):
    with guarded() as sidecar, browser.new_context() as context:
        page, challenges = context.new_page(), []
        page.goto(sidecar.url.replace("://", "://ann:hush@"))
        page.goto(sidecar.url)
        page.wait_for_selector("#live[data-live=live]")
        page.on("response", lambda response: response.status == 401 and challenges.append(response.url))
        sidecar.access.take(
            Secret(TOKEN), WebSettings(users={"ann": bcrypt.hashpw(b"new", bcrypt.gensalt(4))})
        )
        expect(page.locator("#stale")).to_contain_text("the password has changed. Reload the status page")
        refused = sidecar.refused.total()
        expect(page.locator("#stale")).to_contain_text("is 10s old")
        assert (challenges, sidecar.refused.total()) == ([], refused)


def test_a_stranger_gets_a_readable_page_with_the_ways_out(browser, monkeypatch):
    monkeypatch.setattr(BaseRequest, "remote", "10.9.9.9")
    sidecar = FakeSidecar()
    sidecar.access.members = MemberHosts(dict, lambda _: False)
    with sidecar, browser.new_context() as context:
        page = context.new_page()
        assert page.goto(sidecar.url).status == 403
        for way in (f"kubectl port-forward POD {sidecar.port}", "setup --tls", f"0.0.0.0:{sidecar.port}"):
            expect(page.locator("main")).to_contain_text(way)
        assert appearance_faults(page) == []
        page.get_by_role("link", name="TLS and a password").click()
        expect(page.locator("#tls-and-passwords")).to_be_visible()
