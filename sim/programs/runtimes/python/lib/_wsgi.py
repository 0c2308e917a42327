"""The WSGI server behind the stand-ins for Flask and gunicorn."""
import io
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import unquote


def option(*names):
    """The value of an option of the command line."""
    words = [part for word in sys.argv for part in word.replace("=", " ", 1).split(" ", 1)]
    return ([value for name, value in zip(words, words[1:]) if name in names] + [None])[0]


def load(spec):
    """The application of "module:name", "module:factory()" or "file.py"."""
    module, _, name = spec.partition(":")
    sys.path.insert(0, os.path.abspath(os.path.dirname(module)))
    scope = __import__(os.path.basename(module).removesuffix(".py"), None, None, ["app"]).__dict__
    found = [one for one in ("app", "application") if one in scope] + [one for one in scope if type(scope[one]).__name__ == "Flask"]
    return eval(name or (found + ["create_app()"])[0], scope)


def serve(application, host, port, logs=True):
    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_other(self):
            path, _, query = self.path.partition("?")
            environ = {"HTTP_" + name.upper().replace("-", "_"): value for name, value in self.headers}
            environ.update(REQUEST_METHOD=self.command, PATH_INFO=unquote(path), QUERY_STRING=query)
            environ.update(REMOTE_ADDR=self.address_string(), CONTENT_LENGTH=self.headers.get("Content-Length", "0"))
            environ["wsgi.input"] = io.BytesIO(self.rfile.read(int(environ["CONTENT_LENGTH"])))
            started = []
            body = b"".join(application(environ, lambda *args: started.extend(args)))
            self._respond(int(started[0][:3]), [pair for pair in started[1] if pair[0].lower() != "content-length"], body)

    if not logs:
        Handler.log_message = lambda *_: None
    HTTPServer((host, int(port)), Handler).serve_forever()
