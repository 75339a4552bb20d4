"""The story that scripts/demo tells, with real agents on loopback. Exits non-zero if any part of it goes wrong."""
import atexit
import itertools
import os
import random
import signal
import socket
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "tests", "e2e", "helpers"))
import internet  # noqa: E402
import networks  # noqa: E402
from agents import Place, wait  # noqa: E402

QUORUMOR = os.path.abspath(sys.argv[1])
SIMULATOR = os.path.join(os.path.dirname(QUORUMOR), "quorumor-sim")
PLACE = Place(QUORUMOR, prefix="quorumor-demo-")
STARTED = time.monotonic()
STOLEN = "n4"
# An agent with these settings exceeds the others' rate limits, and accuses them when they stop answering it.
HOSTILE_SETTINGS = """
probe_interval = "20ms"
probe_timeout = "5ms"
probe_timeout_min = "1ms"
gossip_interval = "20ms"
stream_probe = false
"""

atexit.register(PLACE.close)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))


def say(text):
    print(f"\n\033[1m==> {text}\033[0m" if sys.stdout.isatty() else f"\n==> {text}", flush=True)


def fail(text):
    print(f"quorumor demo: {text}", file=sys.stderr)
    sys.exit(1)


def wait_for(what, condition, seconds):
    try:
        return wait(condition, seconds)
    except AssertionError as late:
        fail(f"{what}: {late}")


def table(reader):
    print(PLACE.run("members", "--dir", PLACE.path(reader)).rstrip())


def form_cluster(names):
    say("An authority, and five nodes that it admits: each has its own identity, none is given a cluster key")
    PLACE.authority(label="demo")
    for name in names:
        PLACE.node(name, roles=["keymaster"] if name == "n1" else [])
    print(PLACE.run("authority", "show", "--authority", PLACE.path("authority")).rstrip())

    say("Five agents, five processes; the first starts the cluster, the others join by its address")
    # A minute must pass between two rotations unless the first node says otherwise; nobody wants to watch that.
    with open(PLACE.path("agent.toml"), "w", encoding="utf-8") as settings:
        settings.write("[bootstrap]\nepoch_interval_min = '1s'\n")
    PLACE.start("n1", bootstrap=True, more=["--config", PLACE.path("agent.toml")])
    wait_for("n1 answers", lambda: PLACE.ask("n1", "status"), 10)
    for name in names[1:]:
        PLACE.start(name, join=["n1"])
    last = time.monotonic()
    wait_for("all see all", lambda: PLACE.all_alive(names), 20)
    print(f"every agent sees all {len(names)} alive {time.monotonic() - last:.2f} s after the last start; n3's table:")
    table("n3")


def kill_one(names):
    victim = names[-1]
    survivors = names[:-1]
    say(f"kill -9 {victim}: how long until every survivor has noticed?")
    # Members wait longer for a process in its first five seconds, and use the longest probe timeout until they have
    # measured its round trips. Show the ordinary case instead.
    print("(first waiting until the cluster has settled)", flush=True)
    wait_for("the cluster to settle", lambda: (PLACE.ask(victim, "status") or {}).get("uptime_ms", 0) > 6000 and all(
        PLACE.states(n)[victim]["round_trip_us"] is not None for n in survivors), 60)
    PLACE.agents[victim].send_signal(signal.SIGKILL)
    PLACE.agents[victim].wait()
    killed = time.monotonic()
    noticed = set()
    while len(noticed) < len(survivors):
        for n in survivors:
            if n not in noticed and PLACE.states(n).get(victim, {}).get("failed"):
                noticed.add(n)
                print(f"  {n}: {victim} has failed, after {time.monotonic() - killed:.1f} s", flush=True)
        if time.monotonic() - killed > 20:
            fail(f"{victim} was not reported as failed by all within 20 s")
        time.sleep(0.02)
    print("Applications act on that flag. The state `dead` also needs a quorum of observers, and time to refute them.",
          flush=True)
    wait_for(f"{victim} to be declared dead", lambda: all(
        PLACE.states(n).get(victim, {}).get("state") == "dead" for n in survivors), 20)
    print(f"All have declared {victim} dead after {time.monotonic() - killed:.1f} s.")
    say(f"Why? n1 says who accused {victim}, and what its own last probe found")
    print(PLACE.run("why", victim, "--dir", PLACE.path("n1")).rstrip())
    return victim


def tell(names):
    say("A signed event, sent at n3: who has been told?")
    before = {n: int(PLACE.ask(n, "status")["counters"]["events_delivered"]) for n in names}
    PLACE.run("event", "deploy", "v1.2 is out", "--dir", PLACE.path("n3"))
    sent = time.monotonic()
    told = lambda n: int(PLACE.ask(n, "status")["counters"]["events_delivered"]) > before[n]
    wait_for("the event everywhere", lambda: all(told(n) for n in names), 5)
    print(f"all {len(names)}, within {time.monotonic() - sent:.1f} s")


def bring_back(victim, names):
    before = int(PLACE.states("n1")[victim]["generation"])
    say(f"{victim} again, from its directory: nothing is typed, no key is copied")
    PLACE.start(victim, join=["n1"])
    took = wait_for("alive again", lambda: all(
        PLACE.states(n).get(victim, {}).get("state") == "alive" for n in names), 20)
    after = int(PLACE.states("n1")[victim]["generation"])
    if after <= before:
        fail("the generation did not grow")
    print(f"alive at every agent after {took:.2f} s; its generation went from {before} to {after}")


def refusals():
    say("Three who should not get in")
    PLACE.authority("foreign", label="demo")
    PLACE.node("stranger", authority="foreign")
    PLACE.run("node", "init", "--dir", PLACE.path("nobody"))
    PLACE.node("bygone", not_after=int(time.time()) - 3 * 3600)
    for name, who in (("stranger", "a node of another authority"), ("nobody", "a node without a credential"),
                      ("bygone", "a node whose credential has expired")):
        agent = PLACE.start(name, join=["n1"])
        told = lambda: [line for line in PLACE.log(name).splitlines() if "refused by" in line]
        wait_for(f"{name} to be refused", lambda: told() or agent.poll() is not None, 15)
        lines = told() or PLACE.log(name).strip().splitlines()
        if agent.poll() == 0 or not lines:
            fail(f"{name} ended with {agent.poll()} and said nothing")
        end = "goes on trying" if agent.poll() is None else f"exit {agent.poll()}"
        print(f"  {who} ({end}):\n    {lines[0].replace(PLACE.root, '...')}")
        if agent.poll() is None:
            agent.kill()
            agent.wait()


def flood(names):
    say("10,000 garbage datagrams at every agent")
    before = {n: PLACE.ask(n, "status") for n in names}
    draw = random.Random(7)
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        for i in range(10000):
            garbage = draw.randbytes(draw.randrange(0, 1300))
            if i % 2:  # half of them look like ours as far as anybody can see
                garbage = b"\x51" + garbage[1:]
            for n in names:
                udp.sendto(garbage, ("127.0.0.1", PLACE.ports[n]))
            if i % 50 == 0:
                time.sleep(0.005)
    time.sleep(2)
    for n in names:
        status = PLACE.ask(n, "status")
        if status is None:
            fail(f"{n} no longer answers")
        dropped = sum(int(v) for v in status["counters"]["dropped"].values())
        dropped -= sum(int(v) for v in before[n]["counters"]["dropped"].values())
        alive = int(status["counts"]["alive"])
        print(f"  {n}: {dropped} dropped and counted; sees {alive} alive, health {status['health']}")
        if alive != len(names) or dropped < 5000:
            fail(f"{n} flinched")


def rotate(names):
    say("The cluster's key is replaced, while everything goes on; the old one retires by itself")
    print(PLACE.run("keys", "rotate", "--dir", PLACE.path("n1"), "--timeout", "60s").rstrip())
    for n in names:
        status = PLACE.ask(n, "status")
        if int(status["epoch"]) != 2:
            fail(f"{n} still speaks under epoch {status['epoch']}")
        lost = int(status["counters"]["dropped"].get("unknown_epoch", 0))
        print(f"  {n}: epoch 2; datagrams that it could not read for want of a key: {lost}")


def leave(names: list[str]) -> list[str]:
    say("n2 leaves, politely")
    PLACE.run("leave", "--dir", PLACE.path("n2"))
    PLACE.agents["n2"].wait(timeout=15)
    rest = [n for n in names if n != "n2"]
    wait_for("left everywhere", lambda: all(PLACE.states(n)["n2"]["state"] == "left" for n in rest), 15)
    print(f"{', '.join(rest)} list it as left")
    return rest


def misbehave(names: list[str]) -> None:
    """Needs a cluster of four, in which each member observes all others."""
    say(f"{STOLEN} is stolen. With its valid credential, it floods the others and accuses them of having crashed")
    print("(it probes 50 times too often; this takes half a minute)", flush=True)
    PLACE.agents[STOLEN].terminate()
    PLACE.agents[STOLEN].wait(timeout=15)
    with open(PLACE.path("hostile.toml"), "w", encoding="utf-8") as settings:
        settings.write(HOSTILE_SETTINGS)
    PLACE.start(STOLEN, join=["n1"], more=["--config", PLACE.path("hostile.toml")])
    honest = [n for n in names if n != STOLEN]

    def require_no_failure() -> None:
        for reader in honest:
            for name, member in PLACE.states(reader).items():
                if name in honest and member["failed"]:
                    fail(f"{reader} reports the running member {name} as failed")

    def shows_accusation() -> bool:
        require_no_failure()
        for reader, subject in itertools.permutations(honest, 2):
            answer = PLACE.run("why", subject, "--dir", PLACE.path(reader))
            if "Accusations that count: 1 of 1" in answer:
                print(f"\n`quorumor why {subject}` at {reader}: one accuser is no quorum.\n\n{answer}", flush=True)
                return True
        return False

    def is_named() -> bool:
        require_no_failure()
        return all("offenders" in (PLACE.ask(n, "status") or {}) for n in honest)

    wait_for(f"an accusation by {STOLEN}", shows_accusation, 90)
    wait_for(f"{STOLEN} to be named", is_named, 90)
    print("No honest member has failed. `quorumor status` names the offender:")
    for n in honest:
        if [member["name"] for member in PLACE.ask(n, "status")["offenders"]["members"]] != [STOLEN]:
            fail(f"{n} names an honest member")
        lines = PLACE.run("status", "--dir", PLACE.path(n)).splitlines()
        print(f"  {n}:", next(line for line in lines if line.startswith("offenders")))


def evict(names):
    victim = STOLEN
    say(f"The operator evicts {victim}: revoked and locked out in one step. It still has its disk, its keys and all it knew")
    print(PLACE.run("evict", victim, "--dir", PLACE.path("n1"), "--authority", PLACE.path("authority"),
                    "--reason", "stolen").rstrip())
    rest = [n for n in names if n != victim]
    wait_for("evicted everywhere", lambda: all(
        PLACE.states(n).get(victim, {}).get("state") == "evicted" for n in rest), 10)
    try:
        code = PLACE.agents[victim].wait(timeout=15)
    except subprocess.TimeoutExpired:
        fail(f"{victim} still runs")
    last = [line for line in PLACE.log(victim).strip().splitlines() if "left out" not in line][-1]
    print(f"  {victim} itself (exit {code}):\n    {last.replace(PLACE.root, '...')}")


def simulate():
    say("The same nodes in virtual time: an accuser that lies, with the defense off and on")
    scenario = ("run", "attacks/victim-accuser", "--quiet")
    for protocol in ("swim+lifeguard", "quorumor"):
        run = subprocess.run([SIMULATOR, *scenario, "--set", f"cluster.protocol={protocol}"],
                             capture_output=True, text=True, timeout=120)
        if run.returncode != 0:
            fail(f"the simulated attack under {protocol}: {run.stdout}{run.stderr}")
        figures = [line.split() for line in run.stdout.splitlines()]
        value = {f[0]: f[1] for f in figures if len(f) > 1}
        print(f"  {protocol:15} suspicions of living members: {value['suspicions']}, "
              f"declared dead: {value['false_deaths']}")


def hide():
    """Must come last: this process then stays in a network namespace of its own."""
    say("Another cluster, in network namespaces: a laptop behind a home router joins with --join alone")
    try:
        network = internet.Internet()
        network.add_router("router", internet.BY_PORT)
        network.add_behind("router", "laptop")
    except networks.Refused as why:
        print(f"Skipped: this needs root or user namespaces, iproute2 and nftables ({why}).")
        return
    cluster = internet.Cluster(QUORUMOR, network)
    for name in ("server1", "server2", "server3", "laptop"):
        cluster.launch(name)
    words = ("reachability", "--any-path", "--dir", cluster.path("server2"))
    wait_for("a path to each member", lambda: not cluster.unreached() and cluster.call(*words).returncode == 0, 30)
    print(f"The laptop has {network.host('laptop')}, and its router {network.host('router')}. server2's paths:")
    print(cluster.call(*words).stdout.rstrip())
    network.move("router")
    try:
        took = cluster.seconds_until_reached("laptop", ["server2"])
    except AssertionError as late:
        fail(str(late))
    print(f"The router's address changes to {network.host('router')}. The laptop answers a query {took:.1f} s later.")
    cluster.close()


def main():
    names = ["n1", "n2", "n3", "n4", "n5"]
    form_cluster(names)
    victim = kill_one(names)
    bring_back(victim, names)
    tell(names)
    rotate(names)
    refusals()
    flood(names)
    names = leave(names)
    misbehave(names)
    evict(names)
    table("n1")
    has_simulator = os.path.exists(SIMULATOR)
    if has_simulator:
        simulate()
    hide()
    say(f"Done in {time.monotonic() - STARTED:.0f} s; everything is stopped and removed.")
    binary = os.path.relpath(QUORUMOR)
    print(f"""Try next:
  {binary} dev --nodes 5      a cluster to play with; it prints the commands to talk to it
  {binary} --help             everything else
  scripts/test                the tests""")
    if has_simulator:
        print(f"  {os.path.relpath(SIMULATOR)} list   scenarios to run in virtual time; `swarm --seeds 20` draws its own")
    else:
        print("scripts/test also builds the simulator. After that, this demo shows a simulated attack too.")


try:
    main()
except KeyboardInterrupt:
    sys.exit(130)
