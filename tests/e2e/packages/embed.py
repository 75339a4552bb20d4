#!/usr/bin/env python3
"""Runs examples/embed as two real nodes: embed.py QUORUMOR EMBED"""
import sys
import tempfile
from pathlib import Path

from install_test import check_cluster

with tempfile.TemporaryDirectory(prefix="quorumor-embed-") as folder:
    check_cluster(Path(sys.argv[2]), Path(sys.argv[1]), Path(folder))
