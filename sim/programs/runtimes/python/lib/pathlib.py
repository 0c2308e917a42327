"""MicroPython's own, whose mkdir would make the parents of a relative path in the root folder."""
import os
import sys

_own, _folders = sys.modules.pop("pathlib"), sys.path[:]
sys.path[:] = [".frozen"]
from pathlib import Path

sys.modules["pathlib"], sys.path[:] = _own, _folders
_mkdir = Path.mkdir
Path.mkdir = lambda self, parents=False, exist_ok=False: os.makedirs(str(self), exist_ok=exist_ok) if parents else _mkdir(self, False, exist_ok)
