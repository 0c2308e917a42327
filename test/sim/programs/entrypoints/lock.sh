#!/bin/sh
lock() { mkdir lock.d 2>/dev/null; }
lock && echo "first has it"
lock || echo "second has not"
rmdir lock.d; lock && echo "third has it"; ls -d lock.d
