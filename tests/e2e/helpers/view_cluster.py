"""Real agents with agreed views."""
import json

import networks
from agents import TOLERATE_STALLS, Place, wait


class ViewCluster(Place):
    def __init__(self, program, preset="local", network=None):
        super().__init__(program, prefix="quorumor-views-")
        self.preset = preset
        self.network = network
        self.digests = {}  # by view number, of every view that any agent has shown
        if isinstance(network, networks.Proxy):
            network.pids = lambda: {name: agent.pid for name, agent in self.agents.items()}
        self.authority()
        with open(self.path("views.toml"), "w", encoding="utf-8") as file:
            file.write('view_quarantine = "1s"\n')
            if preset == "local":
                file.write(TOLERATE_STALLS)

    def address(self, name):
        return self.network.address(name) if self.network else super().address(name)

    def bind_words(self, name):
        return self.network.bind_words(name) if self.network else super().bind_words(name)

    def at(self, name, *words):
        return self.run(*words, "--dir", self.path(name))

    def json_at(self, name, *words):
        return json.loads(self.at(name, *words, "--json"))

    def admit(self, name, *options):
        self.at(name, "node", "init")
        self.at(name, "authority", "admit", "--authority", self.path("authority"), "--name", name, *options)

    def launch(self, name, join=(), more=()):
        settings = ["--config", self.path("views.toml")]
        self.start(name, join=join, more=["--preset", self.preset, *([] if "--config" in more else settings), *more])
        wait(lambda: self.ask(name, "status"), 20, f"{name} to start")

    def add(self, name, *options, more=()):
        """The first agent bootstraps the cluster, and the others join through it."""
        first = next(iter(self.agents), None)
        self.admit(name, *options, *([] if first else ["--role", "keymaster"]))
        self.launch(name, [first] if first else [], [*more, *([] if first else ["--bootstrap"])])

    def form(self, count):
        """Starts n1, n2 ... one view after the other, so they lead in this order."""
        names = [f"n{i}" for i in range(1, count + 1)]
        for i, name in enumerate(names):
            self.add(name, more=[] if i else ["--views"])
            self.agree(names[:i + 1])
        return names

    def kill(self, *names):
        for name in names:
            self.agents[name].kill()
        for name in names:
            self.agents[name].wait()

    def view(self, name):
        """Empty if the agent has none. Fails if another agent has shown a different view under this number."""
        view = self.ask(name, "view") or {}
        if "view" not in view:
            return {}
        assert self.digests.setdefault(view["view"], view["digest"]) == view["digest"], f"two views {view['view']}"
        return view

    def agree(self, names, era=None, seconds=40):
        """Waits until these agents hold one view of exactly themselves and are in touch, and returns the view."""
        views = []

        def has_agreed():
            views[:] = [self.view(name) for name in names]
            return (all(view.get("in_touch") and view["view"] == views[0]["view"] for view in views)
                    and members_of(views[0]) == set(names) and era in (None, views[0]["era"]))

        try:
            wait(has_agreed, seconds)
        except AssertionError as late:
            held = [f"{name}: {self.ask(name, 'status') and self.ask(name, 'status').get('views')}" for name in names]
            raise AssertionError("\n".join([str(late), *held, self.log(names[0])[-3000:]])) from late
        return views[0]


def members_of(view):
    return {member["name"] for member in view.get("members", [])}
