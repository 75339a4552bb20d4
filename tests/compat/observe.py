"""Lists the public surface of a program by using it, one fact a line.

  command WORDS, flag WORDS FLAG   from the help texts
  setting TABLE.KEY                from `config example`
  exit USE CODE                    the exit code of one use of a command
  json SOURCE PATH [TYPE]          a field in the output of a command or route; null has no type
  route METHOD PATH                the admin API answers it
  metric NAME TYPE, series NAME{LABELS}
  variable EVENT NAME              a handler gets it, or the command of `lead` or `render`
  template NAME LINE               `render` prints this line
"""
import json
import pathlib
import re
import subprocess

from release import CONFIG, PATIENCE, Cluster, agents, wait

TYPES = {bool: "boolean", int: "number", float: "number", str: "string", list: "array", dict: "object"}
# What these report varies from run to run.
UNSTABLE = re.compile(r"^json (\S*why\S*|audit\S*) \.(accusers|silent_observers|muted|history)\[\]\.|"
                      r"^json \S*(peers|sync)\S* \S*\[\]\.(refused|used|channels)\.|^json /v1/lease \.in_use")
VOTER_CONFIG = CONFIG + '[tags]\nrole = "web"\n[[health_check]]\nname = "web"\nshell = "true"\n'
CALL_CONFIG = """[[handler]]
on = "call:env"
shell = "env"
[[handler]]
on = "call:echo"
shell = "cat"
[[handler]]
on = "call:fail"
shell = "exit 3"
[[allow]]
on = "user:pair"
from = ["role:voter"]
signers = 2
"""
# Every name that a template can use.
TEMPLATE = """options {{service}} {{port}} {{domain}}
leader {{#leader}}{{name}}{{/leader}}
{{#members}}
texts {{name}} {{id}} {{zone}} {{tags.role}} {{state.home}}
addresses {{address}} {{target}} {{host}}
conditions {{#checks.web}}check{{/checks.web}} {{#roles.voter}}role{{/roles.voter}} {{#usable}}usable{{/usable}}
places {{#is_leader}}leader{{/is_leader}} {{#last}}last{{/last}}
missing {{^tags.none}}tag{{/tags.none}} {{^checks.none}}check{{/checks.none}}
{{/members}}
"""


def commands(program, words=()):
    text = subprocess.run([program, *words, "--help"], capture_output=True, text=True).stdout
    name = " ".join([pathlib.Path(program).name, *words])
    if f"Usage: {name} " not in text:  # not a command, but a word of some other list in the help
        return set()
    out = {f"command {name}"}
    for title, body in re.findall(r"^(\w[^\n]*):\n((?:  [^\n]*\n)+)", text, re.MULTILINE):
        for first in re.findall(r"^  ([-a-z][-\w,]*)(?= |$)", body, re.MULTILINE):
            if first.startswith("-"):
                out |= {f"flag {name} {flag}" for flag in first.split(",")}
            elif first != name.split()[0] and not title.startswith(("Positionals", "Example")):
                out |= commands(program, (*words, first))
    return out


def simulator(program):
    def lines(word):
        return subprocess.run([program, word], capture_output=True, text=True, check=True).stdout.splitlines()

    out = commands(program) | {f"scenario {line.split()[0]}" for line in lines("list")[1:] if line}
    table = ""
    for line in lines("keys"):
        table = line.split()[0] + "." if line.startswith("[") else table
        out |= {f"scenario-key {table}{key}" for key in re.findall(r"^  ([a-z_]+)  ", line)}
    return out


def fields(source, value, path=""):
    out = {f"json {source} {path}"} if path else set()
    if path and value is not None:
        out.add(f"json {source} {path} {TYPES[type(value)]}")
    if isinstance(value, dict):
        out = out.union(*(fields(source, item, f"{path}.{key}") for key, item in value.items()))
    elif isinstance(value, list):
        out = out.union(*(fields(source, item, f"{path}[]") for item in value))
    return out


class Observer:
    def __init__(self, program):
        self.c = Cluster(program)
        self.facts = commands(self.c.program)

    def use(self, label, *words):
        """Runs a command. @NAME is a path in the cluster's directory."""
        done = self.c.call(*[self.c.path(word[1:]) if word.startswith("@") else word for word in words])
        self.facts.add(f"exit {label} {done.returncode}")
        if "--json" not in words or not done.stdout:
            return done.stdout
        # `query` prints a value for each answer.
        values = [json.loads(text) for text in (done.stdout.splitlines() if label == "query" else [done.stdout])]
        self.facts = self.facts.union(*(fields(label, value) for value in values))
        return values[0]

    def settings(self):
        table = ""
        for line in self.use("config-example", "config", "example").splitlines():
            table = line.strip("[]") + "." if line.startswith("[") else table
            self.facts |= {f"setting {table}{key}" for key in re.findall(r"^(\w+) =", line)}
        self.c.write("wrong.toml", "no_such_key = 1\n")
        self.use("config-check-wrong", "config", "check", "@wrong.toml")
        self.use("unknown-flag", "members", "--no-such-flag")
        self.use("agent-wrong-config", "agent", "--config", "@wrong.toml")
        self.use("agent-no-directory", "agent", "--dir", "@missing", "--bind", "127.0.0.1:0", "--bootstrap")

    def offline(self):
        by = ["--authority", "@authority", "--json"]
        self.use("authority-init", "authority", "init", "--label", "compat", "--out", "@authority", "--json")
        for name in ("n1", "n2", "n3", "n4"):
            request = self.use("node-init", "node", "init", "--dir", f"@{name}", "--json")["request"]
            if name != "n4":
                self.use("admit-dir", "authority", "admit", "--name", name, "--role", "keymaster", "--zone", "a",
                         "--dir", f"@{name}", *by)
        self.use("admit-request", "authority", "admit", "--name", "n4", "--request", request, "--out", "@b4", *by)
        self.use("admit-taken-name", "authority", "admit", "--name", "n1", "--request", request, "--out", "@b", *by)
        self.use("node-install", "node", "install", "@b4", "--dir", "@n4", "--json")
        self.use("node-public-key", "node", "public-key", "--dir", "@n4", "--json")
        self.use("node-seal", "node", "seal", "--dir", "@n4", "--passphrase-file", "@passphrase", "--json")
        self.use("node-unseal", "node", "unseal", "--dir", "@n4", "--passphrase-file", "@passphrase", "--json")
        self.use("admit-renew", "authority", "admit", "--renew", "n2", "--out", "@b2", *by)
        self.use("authority-revoke", "authority", "revoke", "n4", "--reason", "test", "--out", "@revoked", *by)
        self.use("authority-backup", "authority", "backup", "--out", "@backup", *by)
        self.use("authority-restore", "authority", "restore", "--from", "@backup", "--out", "@restored", "--json")
        self.use("authority-endorse", "authority", "endorse", "--out", "@standby", *by)
        for view in ("show", "list", "log"):
            self.use(f"authority-{view}", "authority", view, *by)
        self.use("decode-bundle", "decode", "@b4", "--json")
        self.use("decode-order", "decode", "@revoked", "--json")
        self.use("members-no-agent", "members", "--dir", "@n4")

    def start(self):
        c = self.c
        script = f'env > {c.root}/env.tmp && mv {c.root}/env.tmp {c.root}/env.$SERF_EVENT'
        c.write("agent.toml", CONFIG + '[tags]\nrole = "web"\n[[handler]]\non = ["member-join", "user", "query"]\n'
                f'command = ["/bin/sh", "-c", "{script}"]\n')
        c.up("n1", bootstrap=True)
        c.write("agent.toml", 'log = "json"\n' + CONFIG)
        c.up("n2", join=["n1"])
        c.up("n3", join=["n1"])
        c.formed(["n1", "n2", "n3"])

    def routes(self, candidates):
        for method, path in candidates:
            connection = agents.AdminConnection(self.c.path("n1/agent.sock"), PATIENCE)
            connection.request("GET" if method == "POST" else "POST", path)  # the wrong method changes nothing
            answer = connection.getresponse()
            if answer.status == 405 and method in answer.read().decode():
                self.facts.add(f"route {method} {path}")
            connection.close()
        for route in ("members", "status", "keys"):
            self.facts |= fields(f"/v1/{route}", self.c.ask("n1", route))

    def metrics(self):
        text = self.use("metrics", "metrics", "--dir", "@n1")
        self.facts |= {f"metric {name} {kind}" for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.M)}
        for name, labels in re.findall(r"^(\w+)\{(.*)\} ", text, re.MULTILINE):
            is_data = name.endswith("_info")  # the values of its labels are names and versions
            self.facts.add(f"series {name}{{{labels}}}" if not is_data else f"series {name}")

    def online(self):
        c = self.c
        at = ["--dir", "@n1", "--json"]
        self.use("event", "event", "deploy", "v1", *at)
        self.use("query", "query", "load", "--node", "n1", "--timeout", "30s", *at)
        self.use("join", "join", c.address("n2"), *at)
        self.use("apply-bundle", "apply", "@b2", "--dir", "@n2", "--json")
        self.use("apply-revocation", "apply", "@revoked", *at)
        c.may_rotate("n1")
        self.use("keys-rotate", "keys", "rotate", "--keep", *at)
        self.use("keys-list", "keys", "list", *at)
        self.use("keys-retire", "keys", "retire", "1", *at)
        self.use("keys-retire-newest", "keys", "retire", "2", *at)
        for word in ("members", "status", "tags", "wait", "reachability", "peers"):
            self.use(word, word, *at)
        self.use("why", "why", "n2", *at)
        self.use("why-unknown", "why", "nobody", *at)
        self.use("node-show", "node", "show", *at)
        self.metrics()

    def ends(self):
        c = self.c
        followed = agents.Followed(c.path("n1/agent.sock"))
        c.may_rotate("n1")
        self.use("evict", "evict", "n3", "--reason", "test", "--authority", "@authority", "--dir", "@n1", "--json")
        self.facts.add(f"exit agent-revoked {c.agents['n3'].wait(PATIENCE)}")
        self.use("audit", "audit", "n3", "--out", "@certificate", "--dir", "@n1", "--json")
        self.use("verify", "verify", "@certificate", "--authority", "@authority", "--json")
        self.use("leave", "leave", "--dir", "@n2", "--json")
        self.facts.add(f"exit agent-left {c.agents['n2'].wait(PATIENCE)}")
        kinds = {"joined", "alive", "user_event", "epoch_began", "evicted", "left"}
        wait(lambda: any(event["event"] == "left" for _, event in followed.events), PATIENCE)
        for _, event in list(followed.events):
            if event["event"] in kinds:
                self.facts |= fields(f"event:{event['event']}", event)
        for line in map(json.loads, c.log("n2").splitlines()):
            if line.get("event") in kinds:
                self.facts |= fields(f"log:{line['event']}", line)

    def variables(self):
        for event in ("member-join", "user", "query"):
            file = pathlib.Path(self.c.path(f"env.{event}"))
            wait(file.exists, PATIENCE)
            self.environment(event, file.read_text())

    def environment(self, event: str, text: str) -> None:
        self.facts |= {f"variable {event} {name}" for name in re.findall(r"^((?:SERF|QUORUMOR)_\w+)=", text, re.M)}

    def start_voter(self) -> None:
        """A second cluster, with views. It has one member, so its output is the same in every run."""
        c = self.c
        c.authority("first")
        c.at("v1", "node", "init")
        c.by("first", "admit", "--name", "v1", "--role", "keymaster", "--role", "voter", "--zone", "a",
             "--dir", c.path("v1"))
        c.write("agent.toml", VOTER_CONFIG + CALL_CONFIG)
        c.up("v1", bootstrap=True, more=["--views", "--voters"])
        c.agreed(["v1"])
        wait(lambda: c.ask("v1", "members?healthy=web"), PATIENCE)

    def views(self) -> None:
        at = ["--dir", "@v1", "--json"]
        self.use("state-set", "state", "set", "home", "here", *at)
        self.use("state-get", "state", "get", "v1", "home", *at)
        self.use("state-get-missing", "state", "get", "v1", "none", "--dir", "@v1")
        self.use("members-healthy", "members", "--healthy", "web", *at)
        self.use("view", "view", *at)
        self.use("leader", "leader", *at)
        self.use("owners", "owners", "key", *at)
        self.use("status-voter", "status", *at)

    def post_as_holder(self, route: str) -> dict:
        connection = agents.AdminConnection(self.c.path("v1/agent.sock"), PATIENCE)
        connection.request("POST", route, '{"holder": "compat"}')
        answer = json.loads(connection.getresponse().read())
        connection.close()
        self.facts |= fields(route, answer)
        return answer

    def lease(self) -> None:
        lead = ["lead", "--dir", "@v1", "--"]
        self.environment("lead", self.use("lead", *lead, "env"))
        self.use("lead-failing-job", *lead, "sh", "-c", "exit 7")
        self.use("lead-missing-job", *lead, "@missing")
        wait(lambda: self.post_as_holder("/v1/lease/acquire").get("held"), PATIENCE)
        self.post_as_holder("/v1/lease/release")
        wait(lambda: not self.c.ask("v1", "lease")["held"], PATIENCE)
        self.facts |= fields("/v1/lease", self.c.ask("v1", "lease"))
        take = ["leader", "--self", "--lease", "--dir", "@v1"]
        wait(lambda: self.use("leader-lease", *take, "--json") and "exit leader-lease 0" in self.facts, PATIENCE)
        self.use("leader-lease-other-role", *take, "--role", "db")

    def templates(self) -> None:
        c = self.c
        c.write("names.mustache", TEMPLATE)
        options = ["--service", "web", "--port", "8080", "--healthy", "web", "--dir", "@v1"]
        for name in ("nginx", "haproxy", "hosts", "prometheus", "@names.mustache"):
            text = self.use(f"render-{name}", "render", name, *options).replace(c.ask("v1", "status")["id"], "ID")
            self.facts |= {f"template {name} {line.strip()}" for line in text.splitlines() if line.strip()}
        once = ["render", "hosts", "--once", "--dir", "@v1", "--out"]
        self.use("render-once", *once, "@hosts", "--test", f"env > {c.root}/env.render")
        self.environment("render", c.read("env.render").decode())
        self.use("render-failing-exec", *once, "@hosts2", "--exec", "false")
        self.use("render-missing-template", "render", "@missing", "--dir", "@v1")

    def rights(self) -> None:
        at, by = ["--dir", "@v1", "--json"], ["--authority", "@first", "--json"]
        self.use("access", "access", *at)
        self.use("access-member", "access", "v1", *at)
        self.use("access-unknown", "access", "nobody", "--dir", "@v1")
        self.facts |= fields("/v1/addresses", self.c.ask("v1", "addresses"))
        self.use("export", "export", "--out", "@export", *at)
        self.use("authority-learn", "authority", "learn", "--from", "@export", *by)
        self.use("authority-renew", "authority", "renew", "--all", "--from", "@export", "--out", "@renewals", *by)
        self.use("apply-renewals", "apply", "@renewals", *at)
        self.use("apply-no-order", "apply", "@export", "--dir", "@v1")

    def calls(self) -> None:
        c = self.c
        at = ["--dir", "@v1", "--json"]
        self.environment("call", self.use("call-text", "call", "v1", "env", "--timeout", "30s", "--dir", "@v1"))
        for name in ("echo", "fail", "unhandled"):
            self.use(f"call-{name}", "call", "v1", name, "text", "--timeout", "30s", *at)
        self.use("call-unknown", "call", "nobody", "echo", "--dir", "@v1")
        self.use("event-of-two", "event", "pair", "text", "--ttl", "10m", *at)
        wait(lambda: "pair" in c.at("v1", "signers"), PATIENCE)
        self.use("signers", "signers", *at)
        self.facts |= fields("/v1/access/own", c.ask("v1", "access/own?kind=user&name=deploy"))

    def root(self) -> None:
        at, by = ["--dir", "@v1", "--json"], ["--authority", "@first", "--json"]
        self.use("root-keygen", "root", "keygen", "--key", "@key", "--json")
        self.use("root-fingerprint", "root", "fingerprint", "--threshold", "1", "@key.pub", "--json")
        self.use("authority-root", "authority", "root", "--threshold", "1", "@key.pub", "--out", "@root", *by)
        self.use("apply-root", "apply", "@root", *at)
        self.use("authority-invite", "authority", "invite", "--introduce", self.c.address("v1"), "--out", "@i", *by)
        self.use("authority-invitations", "authority", "invitations", *by)
        self.use("root-propose", "root", "propose", "--planned", "--from", "@v1", "--new-authority", "@second",
                 "--out", "@term", *by)
        self.use("apply-unsigned-succession", "apply", "@term", "--dir", "@v1")
        self.use("root-sign", "root", "sign", "@term", "--key", "@key", "--json")
        self.use("root-show", "root", "show", "@term", "--json")
        self.use("apply-succession", "apply", "@term", *at)
        for file in ("root", "term"):
            self.use(f"decode-{file}", "decode", f"@{file}", "--json")


def observe(program, routes):
    """`routes`: the (method, path) pairs to try."""
    observer = Observer(program)
    try:
        observer.settings()
        observer.start_voter()  # early, because a new leader waits for a whole lease
        observer.offline()
        observer.start()
        observer.online()
        observer.routes(routes)
        observer.variables()
        observer.ends()
        observer.views()
        observer.templates()
        observer.lease()
        observer.rights()
        observer.root()
        observer.calls()
    finally:
        observer.c.close()
    return {fact for fact in observer.facts if not UNSTABLE.search(fact)}
