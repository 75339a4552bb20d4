"""A periodic job that only the cluster's leader starts, and that another member takes over when the leader fails.

    python3 scheduler.py DIRECTORY BIND JOIN [PRESET]

The cluster needs agreed views. Once a second, the leading member with the role `scheduler` asks all members for their
free disk space, and publishes the fullest one in its state. SIGTERM makes the program leave the cluster.
"""
import asyncio
import logging
import shutil
import signal
import sys

import quorumor


async def answer_queries(node: quorumor.AsyncNode, directory: str) -> None:
    async for item in node:
        if isinstance(item, quorumor.Query):
            if item.name == "disk-free":
                item.answer(str(shutil.disk_usage(directory).free))
            else:
                item.decline()
        elif isinstance(item, quorumor.Notice) and item.kind in ("revoked", "clone_alarm"):
            return  # this node sends nothing any more


async def survey(node: quorumor.AsyncNode, token: int) -> None:
    result = await node.query("disk-free", timeout=2)
    # Other members' answers are untrusted.
    free = {answer.member: int(answer.payload) for answer in result.answers
            if answer.payload and answer.payload.isdigit() and not answer.failed}
    if free:
        fullest = min(free, key=free.__getitem__)
        await node.change_state({"disk/fullest": fullest, "disk/token": str(token)})
        print("surveyed", *sorted(free), flush=True)


async def schedule(node: quorumor.AsyncNode) -> None:
    while True:
        leader = await node.leader(role="scheduler")
        if leader and leader.members[0].is_self:
            try:
                await survey(node, leader.token)
            except quorumor.Error as error:
                logging.warning("the survey has failed: %s", error)
        await asyncio.sleep(1)


async def run(options: quorumor.Options) -> None:
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    async with quorumor.AsyncNode(options) as node:
        tasks = [asyncio.create_task(answer_queries(node, str(options.directory))), asyncio.create_task(schedule(node)),
                 asyncio.create_task(stop.wait())]
        done, pending = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in pending:
            task.cancel()
        for task in done:
            task.result()


def main() -> None:
    if len(sys.argv) not in (4, 5):
        sys.exit("usage: scheduler.py DIRECTORY BIND JOIN [PRESET]")
    logging.basicConfig(level=logging.WARNING)
    directory, bind, join, *preset = sys.argv[1:]
    try:
        asyncio.run(run(quorumor.Options(directory, bind=[bind], join=[join], queries=True, logger=logging.getLogger(),
                                         settings={"preset": preset[0]} if preset else {})))
    except quorumor.Error as error:
        sys.exit(f"scheduler: {error}")


if __name__ == "__main__":
    main()
