"""What the dashboard's tests and figures share: its process, a simulated agent, and headless Chromium."""
import contextlib
import http.client
import http.server
import importlib.util
import json
import os
import re
import shutil
import socketserver
import subprocess
import sys
import threading
import urllib.parse

from agents import die_with_parent, wait

SYSTEM_PYTHON = "/usr/bin/python3"
CHROMIUM_FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                  "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--no-proxy-server",
                  "--hide-scrollbars", "--disable-lcd-text",
                  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


class Dashboard:
    """Runs a command that prints a dashboard's address. `place.close` ends it."""

    def __init__(self, place, *words):
        name = f"dashboard-{len(place.agents)}"
        self.output = lambda: place.log(name)
        with open(place.path(name) + ".log", "wb") as log:
            self.process = place.agents[name] = subprocess.Popen(
                [place.program, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_parent)
        wait(lambda: "Dashboard: " in self.output() or self.process.poll() is not None, 20)
        found = re.search(r"Dashboard: (\S+)", self.output())
        assert found, self.output()
        self.url = found[1]
        parts = urllib.parse.urlsplit(self.url)
        self.port, self.token = parts.port, dict(urllib.parse.parse_qsl(parts.query)).get("token")

    @classmethod
    def of(cls, place, node, *more):
        return cls(place, "dashboard", "--dir", place.path(node), "--listen", "127.0.0.1:0", *more)

    def request(self, target, method="GET", body=None, **headers):
        headers.setdefault("Authorization", f"Bearer {self.token}")
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=20)) as connection:
            connection.request(method, target, body, headers)
            response = connection.getresponse()
            response.body = response.read()
            return response

    def json(self, route):
        """None if the request fails."""
        response = self.request(f"/api/{route}")
        return json.loads(response.body) if response.status == 200 else None


class SimulatedAgent:
    """Serves `answers` on the admin socket of the directory `name`, and records the requests. The answers start as
    those of the real agent `model`. An answer that is a number is an HTTP status."""

    def __init__(self, place, name, model):
        self.answers = answers = {route: place.ask(model, route) for route in ("status", "members", "keys", "peers")}
        answers["sites"] = place.ask(model, "sites")
        self.requests = requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                answer = answers.get(self.path.removeprefix("/v1/"), {})
                body = json.dumps(answer).encode()
                self.send_response(answer if isinstance(answer, int) else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                requests.append(self.requestline.removesuffix(" HTTP/1.1") + self.headers.get("Cookie", ""))

        os.mkdir(place.path(name), 0o700)
        server = socketserver.ThreadingUnixStreamServer(os.path.join(place.path(name), "agent.sock"), Handler)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def fill(self, count):
        """Lists web-1 to web-COUNT in five zones. The last one is dead."""
        model = self.answers["members"][0]
        self.answers["members"] = [
            {**model, "id": f"{i:032x}", "name": f"web-{i}", "zone": f"zone-{i % 5}", "self": False, "roles": [],
             "state": "dead" if i == count else "alive", "failed": i == count, "path": "direct",
             "endpoints": [f"10.0.{i // 250}.{i % 250}:7947"], "tags": {"rack": f"r{i % 40}", "version": "2.4.1"}}
            for i in range(1, count + 1)]


def require_browser():
    """Exits with 77 without Chromium. Debian installs Selenium for its own Python only, so this may restart the script
    with that one."""
    if importlib.util.find_spec("selenium") is None:
        if sys.executable != SYSTEM_PYTHON and os.path.exists(SYSTEM_PYTHON):
            os.execv(SYSTEM_PYTHON, [SYSTEM_PYTHON, *sys.argv])
    elif shutil.which("chromium") and shutil.which("chromedriver"):
        return
    print("skipped: needs the packages chromium, chromium-driver and python3-selenium")
    sys.exit(77)


class Browser:
    def __init__(self):
        from selenium import webdriver
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in CHROMIUM_FLAGS + (["--no-sandbox"] if os.geteuid() == 0 else []):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        service = webdriver.ChromeService if hasattr(webdriver, "ChromeService") else webdriver.chrome.service.Service
        self.driver = webdriver.Chrome(service=service(shutil.which("chromedriver")), options=options)
        self.run = self.driver.execute_script
        self.close = self.driver.quit
        self.emulate(1280, 900)

    def emulate(self, width, height, theme="light"):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
        self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia",
                                    {"features": [{"name": "prefers-color-scheme", "value": theme}]})

    def open(self, url):
        """Forgets the console's earlier messages."""
        self.driver.get("about:blank")
        self.console()
        self.driver.get(url)

    def texts(self, selector):
        """The text of each visible match, with single spaces."""
        script = "return [...document.querySelectorAll(arguments[0])].filter(e => e.checkVisibility())" \
                 ".map(e => e.innerText)"
        return [" ".join(text.split()) for text in self.run(script, selector)]

    def text(self, selector):
        return " ".join(self.texts(selector))

    def wait_for(self, selector, words, seconds=20):
        """`words` is a text, or a function that returns the text that is expected now."""
        expected = words if callable(words) else lambda: words
        try:
            wait(lambda: expected() in self.text(selector), seconds)
        except AssertionError:
            found = self.text(selector)
            raise AssertionError(f"{selector} lacks {expected()!r}: {found!r}\n{self.console()}") from None

    def chart_points(self):
        return self.run("return document.querySelector('.chart .sent').getAttribute('d').split('L').length")

    def press(self, *keys):
        from selenium.webdriver import ActionChains
        ActionChains(self.driver).send_keys(*keys).perform()

    def focused(self):
        """The id or the text of the focused element."""
        return self.run("return document.activeElement.id || document.activeElement.innerText.trim()")

    def console(self):
        return [entry["message"] for entry in self.driver.get_log("browser")]
