#!/usr/bin/env python3
"""What docs/guide/serf.md promises to people who come from Serf.

    from_serf.py PATH_TO_QUORUMOR

* Every verb, flag and configuration key of the Serf that is installed has a row in the page's tables. Serf's own --help
  lists verbs and flags; the keys are read out of its program.
* Every command, flag and key of ours in those rows is used here, at one cluster of four.
* One script, run by both agents, gets the same environment and the same input.
* Each of Serf's rough edges is looked for.
"""
import base64
import os
import pwd
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys
import time

from agents import Place, die_with_parent, end_well_on_signals, free_port, wait
from documents import read

PAGE = "docs/guide/serf.md"
NAMES = ("n1", "n2", "n3", "n4")
SCRIPT = r"""#!/bin/sh
to=OUT/$SERF_EVENT$SERF_USER_EVENT$SERF_QUERY_NAME
env | grep ^SERF_ | sort > $to.env
cat > $to.part && mv $to.part $to.input
"""
# What the rows name as settings of the file; n1 gets its settings as flags.
CONFIGURATION = """
dir = "{dir}"
bind = "{address}"
advertise = "{address}"
join = ["{seed}"]
preset = "local"
log_level = "info"
reap_after = "72h"
reap_left_after = "24h"
coordinates = true
serf_rpc = ""
serf_rpc_auth_file = ""

[tags]
role = "web"
old = "yes"

[[handler]]
on = "*"
shell = "{out}/handler.sh"
"""
# What the rows name as commands, in an order in which each can do its work. NAME@ is that node's directory.
COMMANDS = """
version
config example
tags --set rack=7 --delete old --dir n2@
node init --dir s1@ --shared-secret-file secret.txt --name s1
event deploy v1.2 --dir n1@
event deploy v1.3 --ttl 5s --dir n1@
query uptime --node n2 --tag role=web --timeout 5s --no-ack --dir n1@
query uptime hello --dir n1@
join ADDRESS --dir n1@
members --state alive --name n2 --tag role=web --detailed --dir n1@
members --json --dir n1@
status --dir n1@
metrics --dir n1@
reachability --dir n1@
rtt n2 --dir n1@
rtt n2 n3 --dir n1@
keys rotate --dir n1@
keys list --dir n1@
"""


# --- the page --------------------------------------------------------------------------------------------------------

def rows():
    """Each row of both tables: what it is about, and the spans of code in its first two cells."""
    about = None
    for line in read(PAGE).splitlines():
        cells = line.split(" | ")
        if line.startswith("| Serf"):
            about = "agent" if "flag" in line else "a verb"
        elif line.startswith("| ") and "`" in line:
            yield "all" if line.startswith("| every") else about, *(re.findall("`([^`]+)`", cell) for cell in cells[:2])


def words_of_serf_in_the_page():
    """{verb: flags}, what is said for every verb, and keys."""
    verbs, everywhere, keys, verb = {}, set(), set(), None
    for about, theirs, _ in rows():
        for span in theirs:
            words = span.split()
            if words[0] == "serf":
                verb = words[1]
                verbs.setdefault(verb, set())
            elif not words[0].startswith("-"):
                keys.add(span)
            flags = {word for word in words if word.startswith("-")}
            (everywhere if about == "all" else verbs["agent" if about == "agent" else verb]).update(flags)
    return verbs, everywhere, keys


def check_every_word_has_a_row(serf):
    def told(*words):
        done = subprocess.run([serf, *words, "--help"], capture_output=True, text=True, timeout=20, check=False)
        return done.stdout + done.stderr

    verbs, everywhere, keys = words_of_serf_in_the_page()
    with open(serf, "rb") as program:
        known = {key.decode() for key in re.findall(rb'mapstructure:"([a-z_0-9]+)', program.read())}
    of_serf = re.findall(r"^    ([a-z-]+)  ", told(), re.M)
    assert len(of_serf) > 10 and len(known) > 20, (of_serf, known)
    missing = [f"serf {verb}" for verb in of_serf if verb not in verbs]
    checked = 0
    for verb in of_serf:
        flags = set(re.findall(r"^  (-[a-z0-9-]+)", told(verb), re.M))
        missing += [f"serf {verb} {flag}" for flag in sorted(flags - verbs.get(verb, set()) - everywhere)]
        checked += len(flags)
    missing += [f"key {key}" for key in sorted(known - keys)]
    assert checked > 50, checked
    assert not missing, f"{PAGE} has no row for: {', '.join(missing)}"
    print(f"ok    {len(of_serf)} verbs, {checked} flags and {len(known)} keys of Serf have a row each")


# --- ours, row by row ------------------------------------------------------------------------------------------------

def start(place, out):
    place.authority()
    for name in NAMES:
        place.node(name, roles=["keymaster"] if name == "n1" else [])
    with open(place.path("epochs.toml"), "w", encoding="utf-8") as file:
        file.write("[bootstrap]\nepoch_interval_min = '1s'\n")
    flags = ["--advertise", place.bind_words("n1")[1], "--preset", "local", "--log-level", "info", "--config",
             place.path("epochs.toml"), "--serf-rpc", "127.0.0.1:0"]
    place.start("n1", bootstrap=True, more=flags)
    wait(lambda: place.ask("n1", "status"), 10)
    file = place.path("n2.toml")
    place.bind_words("n2")
    with open(file, "w", encoding="utf-8") as to:
        to.write(CONFIGURATION.format(dir=place.path("n2"), address=place.address("n2"), seed=place.address("n1"), out=out))
    place.agent_words, plain = lambda *_, **__: [place.program, "agent", "--config", file], place.agent_words
    place.start("n2")
    place.agent_words = plain
    for name in NAMES[2:]:
        place.start(name, join=["n1"], more=["--preset", "local"])
    wait(lambda: place.all_alive(NAMES), 20)
    return place.agent_words("n1", join=["n2"], more=flags)[1:]


class Used:
    """Commands that were run, to hold the rows against."""

    def __init__(self, place):
        self.place, self.commands = place, []

    def run(self, *words):
        self.commands.append([word if word.startswith("-") or "/" not in word else "FILE" for word in words])
        return self.place.run(*words)

    def has(self, words):
        def same(shown, used):
            return not used.startswith("-") and re.fullmatch(re.sub("[A-Z]+", ".+", re.escape(shown)), used)

        def fits(command):
            rest = iter(command)  # words in their order, flags anywhere
            return (all(any(same(word, used) for used in rest) for word in words if not word.startswith("-"))
                    and all(word in command for word in words if word.startswith("-")))
        return any(map(fits, self.commands))


def check_rows(place, agent_words):
    used = Used(place)
    with open(place.path("secret.txt"), "w", encoding="ascii", opener=lambda f, flags: os.open(f, flags, 0o600)) as out:
        out.write(base64.b64encode(os.urandom(32)).decode() + "\n")
    wait(lambda: all(place.call("rtt", other, "--measure", "--dir", place.path(one)).returncode == 0
                     for one, other in (("n1", "n2"), ("n2", "n3"))), 20)
    wait(lambda: place.call("reachability", "--dir", place.path("n1")).returncode == 0, 20)
    wait(lambda: place.ask("n1", "keys")["rotation_allowed_in_ms"] == 0, 20)
    for line in COMMANDS.strip().splitlines():
        used.run(*(place.path(word.rstrip("@")) if word.endswith(("@", ".txt")) else place.address("n2") if word == "ADDRESS"
                   else word for word in line.split()))
    used.commands.append(agent_words)  # n1 runs by them
    for words in (["monitor", "--level", "debug"], ["events"]):
        follow(place, words)
        used.commands.append(words)
    check_a_member_that_crashed(place, used)
    used.run("leave", "--dir", place.path("n3"))
    assert place.agents["n3"].wait(20) == 0

    settings, missing, checked, verb = CONFIGURATION, [], 0, []
    for about, _, ours in rows():
        verb = ["agent"] if about == "agent" else verb
        for span in ours:
            words = shlex.split(span)
            if words[0] == "quorumor":
                words = words[1:]
                verb = words[:1]
            elif words[0].startswith("-"):
                words = ([] if about == "all" else verb) + words
            elif re.search(rf"^{re.escape(span)}( =|$)", settings, re.M):
                words = None
            checked += 1
            if words and not used.has(words):
                missing.append(span)
    assert checked > 50, checked
    assert not missing, f"rows of {PAGE} name what no command here has used: {missing}"
    print(f"ok    {checked} commands, flags and keys of ours do what their rows say")


def follow(place, words):
    """Commands that run until Ctrl-C: each shows what happens at n1."""
    with subprocess.Popen([place.program, *words, "--dir", place.path("n1")], stdout=subprocess.PIPE,
                          preexec_fn=die_with_parent) as process:
        def has_printed():
            place.run("event", "look", "--dir", place.path("n1"))
            place.agents["n1"].send_signal(signal.SIGHUP)
            return select.select([process.stdout], [], [], 0.1)[0]

        try:
            wait(has_printed, 20)
            process.send_signal(signal.SIGINT)
        except BaseException:
            process.kill()  # else `with` waits for it
            raise
        process.communicate(timeout=60)
        assert process.returncode in (0, 130, -signal.SIGINT), process.returncode


def check_a_member_that_crashed(place, used):
    """Serf's force-leave says nothing, and a rotation cuts off whoever is down."""
    n1 = ["--dir", place.path("n1")]
    crashed = place.agents["n4"]
    crashed.kill()
    crashed.wait()
    wait(lambda: place.states("n1")["n4"]["state"] == "dead", 30)
    generation = place.states("n1")["n4"]["generation"]
    wait(lambda: place.ask("n1", "keys")["rotation_allowed_in_ms"] == 0, 20)
    rotated = place.run("keys", "rotate", *n1)
    assert "every alive member (3)" in rotated, rotated
    used.run("authority", "force-leave", "n4", "--generation", generation, "--authority", place.path("authority"), "--out",
             place.path("n4.left"))
    said = used.run("apply", place.path("n4.left"), *n1)
    assert "n4" in said, said
    wait(lambda: place.states("n2")["n4"]["state"] == "left", 20)
    used.run("forget", "n4", *n1)
    assert "n4" not in place.states("n1")
    place.start("n4", join=["n1"], more=["--preset", "local"])
    wait(lambda: place.all_alive(NAMES), 30)
    newest = place.ask("n1", "status")["epoch"]
    wait(lambda: place.ask("n4", "status")["epoch"] == newest, 20)
    print("ok    a member that was down during a rotation comes back with the new key; a forced leave says what it did")


# --- handlers --------------------------------------------------------------------------------------------------------

def written(out, name):
    """Environment and input that the script got on one event; None as long as it has not."""
    try:
        with open(os.path.join(out, name + ".env"), encoding="utf-8") as env, \
             open(os.path.join(out, name + ".input"), encoding="utf-8") as given:
            return dict(line.rstrip("\n").split("=", 1) for line in env), given.read()
    except FileNotFoundError:
        return None


def make_script(out):
    os.mkdir(out)
    path = os.path.join(out, "handler.sh")
    with open(path, "w", encoding="utf-8") as to:
        to.write(SCRIPT.replace("OUT", out))
    os.chmod(path, 0o755)
    return path


def check_one_script_at_both(place, serf, ours):
    theirs = place.path("theirs")
    script = make_script(theirs)
    rpc = f"-rpc-addr=127.0.0.1:{free_port()}"
    with subprocess.Popen([serf, "agent", "-node=n2", f"-bind=127.0.0.1:{free_port()}", rpc, "-tag=role=web", "-tag=rack=7",
                           f"-event-handler={script}"], stdout=subprocess.DEVNULL, preexec_fn=die_with_parent) as agent:
        events = ("member-join", "userdeploy", "queryuptime")
        try:
            wait(lambda: subprocess.run([serf, "info", rpc], capture_output=True, check=False).returncode == 0, 20)
            subprocess.run([serf, "event", rpc, "deploy", "v1.3"], check=True, capture_output=True)
            subprocess.run([serf, "query", rpc, "-timeout=100ms", "uptime", "hello"], check=True, capture_output=True)
            wait(lambda: all(written(theirs, event) for event in events), 20)
        finally:
            agent.kill()
    # Only the run for n4's return has the tag that n2 got after the first joins.
    wait(lambda: (join := written(ours, "member-join")) and "SERF_TAG_RACK" in join[0], 20)
    time_of_event = re.compile("SERF_(USER|QUERY)_LTIME")
    for event in events:
        (env, given), (our_env, our_given) = written(theirs, event), written(ours, event)
        differ = {key for key in env if our_env.get(key) != env[key] and not time_of_event.fullmatch(key)}
        assert not differ and set(env) <= set(our_env), (event, env, our_env)
        same = given.splitlines()[0].split("\t")[1:2] == our_given.splitlines()[0].split("\t")[1:2] if event == "member-join" \
            else given == our_given
        assert same, (event, given, our_given)
    print("ok    one script gets the same from both agents")


# --- rough edges -----------------------------------------------------------------------------------------------------

def check_rough_edges(place):
    n1 = ["--dir", place.path("n1")]
    told = "".join(place.run(*words, "--help") for words in (["agent"], ["node", "init"], ["authority", "init"]))
    secrets = set(re.findall("--[a-z-]*(?:pass|secret|key|pem)[a-z-]*", told))
    secrets -= set(re.findall(r"^ +(--[a-z-]+)  ", told, re.M))  # switches take no value
    secrets.remove("--key")  # a PKCS#11 URI, in which a PIN is refused (hardware_keys.py)
    assert len(secrets) > 4 and all(re.search("-(file|credential|pem)$", s) for s in secrets), secrets  # names of files

    socket = os.path.join(place.path("n1"), "agent.sock")
    assert os.stat(socket).st_mode & 0o077 == 0 and os.stat(place.path("n1")).st_mode & 0o077 == 0
    if os.getuid() == 0:  # as somebody else of this machine
        os.chmod(place.root, 0o755)
        nobody = pwd.getpwnam("nobody").pw_uid
        done = subprocess.run([place.program, "members", *n1], user=nobody, capture_output=True, text=True, check=False)
        assert done.returncode != 0 and not done.stdout and done.stderr.count("\n") == 1, done

    place.run("node", "init", "--dir", place.path("twin"))
    done = place.call("authority", "admit", "--authority", place.path("authority"), "--name", "n2", "--dir", place.path("twin"))
    assert done.returncode == 1 and "belongs to another key" in done.stderr, done

    began = time.monotonic()
    place.run("query", "uptime", "--timeout", "60s", *n1)
    assert time.monotonic() - began < 30  # it ends with the last answer

    done = place.call("membres", *n1)
    assert (done.returncode, done.stderr.count("\n")) == (2, 1) and "'membres'" in done.stderr, done
    version = re.search(r"project\(quorumor VERSION ([\d.]+)", read("CMakeLists.txt")).group(1)
    assert place.run("version").splitlines(keepends=True)[0] == place.run("--version") == f"quorumor {version}\n"

    tags = place.run("tags", "--dir", place.path("n2"))
    place.agents["n2"].send_signal(signal.SIGHUP)
    wait(lambda: "reads" in place.log("n2") or "read again" in place.log("n2"), 10)
    assert place.run("tags", "--dir", place.path("n2")) == tags and "rack" in tags, tags
    place.agents["n2"].send_signal(signal.SIGTERM)
    assert place.agents["n2"].wait(20) == 0
    wait(lambda: place.states("n1")["n2"]["state"] == "left", 10)
    print("ok    Serf's rough edges are not here")


def main():
    serf = shutil.which("serf")
    if serf:
        check_every_word_has_a_row(serf)
    else:
        print("skip  what needs Serf, which is not installed: scripts/prepare --with-serf")
    place = Place(os.path.abspath(sys.argv[1]))
    try:
        out = place.path("ours")
        make_script(out)
        check_rows(place, start(place, out))
        if serf:
            check_one_script_at_both(place, serf, out)
        check_rough_edges(place)
    finally:
        place.close()


if __name__ == "__main__":
    end_well_on_signals()
    main()
