"""A small stand-in for gunicorn: one worker, in the same process."""
import os
import signal
import sys

from _wsgi import load, option, serve


def main():
    os.chdir(option("--chdir") or ".")
    settings = dict(bind="0.0.0.0:" + os.environ["PORT"] if "PORT" in os.environ else "127.0.0.1:8000")
    if os.path.isfile(path := option("-c", "--config") or "gunicorn.conf.py"):
        exec(open(path).read(), settings)
    host, _, port = (option("-b", "--bind") or settings["bind"]).partition(":")
    specs = [word for word in sys.argv[1:] if word[0].isalpha() and word.partition(":")[2][:1].isalpha()]
    application = load((specs or sys.argv)[-1])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    print("[INFO] Listening at: http://%s:%s (%d)" % (host or "0.0.0.0", port or 8000, os.getpid()), file=sys.stderr)
    serve(application, host, port or 8000, option("--access-logfile"))


if __name__ == "__main__":
    main()
