"""A small stand-in for Flask: routes, blueprints, requests, responses, sessions, JSON, templates and static files."""
import hmac
import json
import logging
import os
import signal
import sys
import traceback
from base64 import b64decode, b64encode
from hashlib import sha256
from http import Headers, content_type, reason
from urllib.parse import parse_qs, quote, urlencode

from _wsgi import load, option, serve
from werkzeug import HTTPException, abort



class MultiDict:
    def __init__(self, query):
        self.lists = parse_qs(query)

    def get(self, name, default=None, type=str):
        try:
            return type(self.lists[name][0])
        except (KeyError, ValueError):
            return default

    def getlist(self, name):
        return self.lists.get(name, [])

    def to_dict(self):
        return {name: self[name] for name in self}

    def __getitem__(self, name):
        return self.get(name) if name in self.lists else abort(400)

    def __iter__(self):
        return iter(self.lists)


class Request:
    def begin(self, app, environ):
        self.app, self.environ, self.data = app, environ, environ["wsgi.input"].read()
        self.method, self.path, self.remote_addr = environ["REQUEST_METHOD"], environ["PATH_INFO"], environ["REMOTE_ADDR"]
        self.headers = Headers((key[5:].replace("_", "-").title(), environ[key]) for key in environ if key.startswith("HTTP_"))
        self.host, kind, query = self.headers.get("Host", ""), self.headers.get("Content-Type", ""), environ["QUERY_STRING"]
        self.url, self.is_json = "http://" + self.host + self.path + (query and "?" + query), "json" in kind
        self.args, self.form = MultiDict(query), MultiDict(self.data.decode() if "urlencoded" in kind else "")
        self.values = MultiDict(query + "&" + (self.data.decode() if "urlencoded" in kind else ""))
        self.cookies = dict(pair.strip().split("=", 1) for pair in self.headers.get("Cookie", "").split(";") if "=" in pair)

    def get_json(self, force=False, silent=False):
        try:
            return json.loads(self.data if self.is_json or force else "")
        except ValueError:
            return None if silent else abort(400 if self.is_json or force else 415)

    def get_data(self, as_text=False):
        return self.data.decode() if as_text else self.data

    json = property(get_json)


class Globals:
    def get(self, name, default=None):
        return getattr(self, name, default)

    def __contains__(self, name):
        return hasattr(self, name)


class CurrentApp:
    def __getattr__(self, name):
        return getattr(request.app, name)


class Config(dict):
    def from_mapping(self, mapping=(), **more):
        self.update(mapping, **more)

    def from_object(self, source):
        if isinstance(source, str):
            module, _, name = source.partition(".")
            source = getattr(__import__(module), name) if name else __import__(module)
        self.update({name: getattr(source, name) for name in dir(source) if name.isupper()})


# One request is served at a time.
request, g, session, current_app = Request(), Globals(), {}, CurrentApp()


def flash(message, category="message"):
    session["_flashes"] = session.get("_flashes", []) + [[category, message]]


def get_flashed_messages(with_categories=False):
    return [tuple(pair) if with_categories else pair[1] for pair in session.pop("_flashes", [])]


class Response:
    def __init__(self, response="", status=200, headers=(), mimetype="text/html", content_type=None):
        self.data, self.status_code = response if isinstance(response, bytes) else str(response).encode(), status
        charset = "; charset=utf-8" if mimetype.startswith("text/") else ""
        self.headers = Headers({"Content-Type": content_type or mimetype + charset})
        self.headers.update(headers)

    def set_cookie(self, key, value="", max_age=None, path="/", **_):
        self.headers.add("Set-Cookie", "%s=%s; %sPath=%s" % (key, value, "" if max_age is None else "Max-Age=%d; " % max_age, path))


def _plain(value):
    if hasattr(value, "__dataclass_fields__"):
        return __import__("dataclasses").asdict(value)
    if hasattr(value, "strftime"):
        return value.strftime("%a, %d %b %Y %H:%M:%S GMT")
    if type(value).__name__ == "UUID":
        return str(value)
    raise TypeError("Object of type %s is not JSON serializable" % type(value).__name__)


def jsonify(*args, **fields):
    layout = dict(indent=2) if request.app.debug else dict(separators=(",", ":"))
    text = json.dumps(args[0] if len(args) == 1 else args or fields, sort_keys=True, default=_plain, **layout)
    return Response(text + "\n", mimetype="application/json")


def make_response(body="", *more):
    if isinstance(body, tuple):
        return make_response(*body)
    if body is None or isinstance(body, (int, float)):
        raise TypeError("The view function did not return a valid response.")
    response = body if isinstance(body, Response) else jsonify(body) if isinstance(body, (dict, list)) else Response(body)
    for part in more:
        if isinstance(part, int):
            response.status_code = part
        else:
            response.headers.update(part)
    return response


def redirect(location, code=302):
    return Response("<h1>Redirecting...</h1>\n", code, {"Location": location})


def send_from_directory(folder, name):
    path = os.path.join(request.app.root_path, folder) + os.path.abspath("/" + name)
    return Response(open(path, "rb").read(), mimetype=content_type(path)) if os.path.isfile(path) else abort(404)


def send_file(path, mimetype=None):
    path = os.path.join(request.app.root_path, path)
    return Response(open(path, "rb").read(), mimetype=mimetype or content_type(path))


def url_for(endpoint, **values):
    parts = {name: rule for rule, _, name, _ in request.app.rules}[endpoint].split("/")
    path = "/".join(quote(values.pop(part[1:-1].split(":")[-1])) if part[:1] == "<" else part for part in parts)
    return path + ("?" + urlencode(values) if values else "")


def _template(source):
    return __import__("jinja2").Template(source, True, lambda name: _template(_source(name)))


def _source(name):
    return open(os.path.join(request.app.root_path, request.app.template_folder, name)).read()


def render_template_string(_text, **values):
    scope = dict(url_for=url_for, request=request, g=g, config=request.app.config, session=session)
    for processor in request.app._processors:
        scope.update(processor())
    return _template(_text).render(**dict(scope, get_flashed_messages=get_flashed_messages, **values))


def render_template(_name, **values):
    return render_template_string(_source(_name), **values)


def _match(rule, path):
    """The values of a rule's variables, or None."""
    wanted, values = rule.split("/"), {}
    given = path.split("/", len(wanted) - 1 if "<path:" in rule else -1)
    for part, text in zip(wanted, given):
        kind, _, name = part[1:-1].rpartition(":")
        if part[:1] == "<" and text and (kind != "int" or text.isdigit()):
            values[name] = dict(int=int, float=float).get(kind, str)(text)
        elif part != text:
            return None
    return values if len(wanted) == len(given) else None


class Blueprint:
    def __init__(self, name, import_name=None, url_prefix=""):
        self.name, self.url_prefix, self.rules = name, url_prefix, []

    def add_url_rule(self, rule, endpoint=None, view_func=None, methods=("GET",)):
        self.rules.append((rule, [one.upper() for one in methods], endpoint or view_func.__name__, view_func))
        return view_func

    def route(self, rule, methods=("GET",), endpoint=None):
        return lambda view: self.add_url_rule(rule, endpoint, view, methods)

    get, post, put, patch, delete = [
        lambda self, rule, method=method: self.route(rule, [method]) for method in "GET POST PUT PATCH DELETE".split()
    ]


class Flask(Blueprint):
    def __init__(self, name, static_folder="static", template_folder="templates", static_url_path="/static"):
        super().__init__(name)
        self.root_path = os.path.dirname(os.path.abspath(sys.argv[0] if name == "__main__" or name not in sys.modules else sys.modules[name].__file__))
        self.template_folder, self.config, self.debug = template_folder, Config(), os.getenv("FLASK_DEBUG") in ("1", "true")
        self.logger, self._before, self._after, self._handlers = logging.getLogger(name), [], [], {}
        self.secret_key, self._teardowns, self._processors, request.app = None, [], [], self
        self.send_static_file = lambda filename: send_from_directory(static_folder, filename)
        self.add_url_rule(static_url_path + "/<path:filename>", "static", self.send_static_file)

    def register_blueprint(self, other, url_prefix=None):
        for rule, methods, name, view in other.rules:
            self.add_url_rule((url_prefix or other.url_prefix) + rule, other.name + "." + name, view, methods)

    def before_request(self, hook):
        return self._before.append(hook) or hook

    def after_request(self, hook):
        return self._after.append(hook) or hook

    def teardown_request(self, hook):
        return self._teardowns.append(hook) or hook

    teardown_appcontext = teardown_request

    def context_processor(self, hook):
        return self._processors.append(hook) or hook

    def app_context(self):
        return __import__("contextlib").suppress()

    def _signed(self, data):
        key = self.secret_key or self.config.get("SECRET_KEY") or ""
        return key and data + "." + hmac.new(key if isinstance(key, bytes) else key.encode(), data.encode(), sha256).digest().hex()

    def _open_session(self):
        cookie = request.cookies.get("session", "")
        data = cookie.partition(".")[0]
        session.clear()
        if cookie and self._signed(data) == cookie:
            session.update(json.loads(b64decode(data)))
        return json.dumps(session)

    def _save_session(self, response):
        if not (cookie := self._signed(b64encode(json.dumps(session).encode()).decode())):
            raise RuntimeError("The session is unavailable because no secret key was set.")
        response.set_cookie("session", cookie)

    def errorhandler(self, key):
        return lambda handler: self._handlers.setdefault(key, handler)

    def _dispatch(self):
        for hook in self._before:
            if (result := hook()) is not None:
                return result
        status = 404
        for rule, methods, _, view in sorted(self.rules, key=lambda entry: entry[0].count("<")):
            if (values := _match(rule, request.path)) is not None:
                if request.method.replace("HEAD", "GET") in methods:
                    return view(**values)
                if request.method == "OPTIONS":
                    return "", {"Allow": ", ".join(methods + ["OPTIONS"])}
                status = 405
            elif rule == request.path + "/":
                return redirect(rule, 308)
        abort(status)

    def _handle(self, error):
        code = error.code if isinstance(error, HTTPException) else 500
        for key, handler in self._handlers.items():
            if key == code or isinstance(key, type) and isinstance(error, key):
                return handler(error)
        if not isinstance(error, HTTPException):
            self.logger.error("Exception on %s [%s]", request.path, request.method)
            traceback.print_exception(error)
        return "<!doctype html>\n<html lang=en>\n<title>{0} {1}</title>\n<h1>{1}</h1>\n".format(code, reason(code)), code

    def __call__(self, environ, start_response):
        request.begin(self, environ)
        for name in list(g.__dict__):
            delattr(g, name)
        before = self._open_session()
        try:
            response = make_response(self._dispatch())
            if json.dumps(session) != before:
                self._save_session(response)
        except Exception as error:
            response = make_response(self._handle(error))
        for hook in self._after:
            response = hook(response)
        for hook in self._teardowns:
            hook(None)
        start_response("%d %s" % (response.status_code, reason(response.status_code)), response.headers.pairs)
        return [response.data]

    def run(self, host=None, port=None, debug=False, **_):
        host, port, self.debug = host or "127.0.0.1", port or 5000, debug or self.debug
        if self.debug:
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
        print(" * Serving Flask app %r\n * Debug mode: %s" % (self.name, "on" if self.debug else "off"), flush=True)
        print(" * Running on http://%s:%s" % (host, port), file=sys.stderr)
        try:
            serve(self, host, port)
        except KeyboardInterrupt:
            pass


def main():
    if "run" not in sys.argv:
        sys.exit("flask: only the command run is simulated")
    app = load(option("-A", "--app") or os.getenv("FLASK_APP") or ("wsgi" if os.path.isfile("wsgi.py") else "app"))
    host, port = option("-h", "--host") or os.getenv("FLASK_RUN_HOST"), option("-p", "--port") or os.getenv("FLASK_RUN_PORT")
    app.run(host, port, "--debug" in sys.argv)


if __name__ == "__main__":
    main()
